// Protects a data directory against a second server, because two writers would destroy the log. The lock is a local
// socket in the directory itself, so it works for all users and versions of Node. The kernel closes the socket of a
// dead process, however it ended, and reused process ids do no harm. Containers of one machine that share a volume
// exclude each other too; machines that share a network file system do not.
//
// Each server creates a socket with a unique name, then connects to all others, and backs off if one accepts. If two
// start at the same time, the later one sees the other: at worst both retry, but they never both start.

import { randomBytes, randomInt } from 'node:crypto';
import * as fs from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Server } from 'node:net';
import * as path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isListening,
  isUnbound,
  openSocketDir,
  recoverReplacedFiles,
  removeSocket,
  startTicksOf,
} from '@corral/platform';
import type { SocketDir } from '@corral/platform';
import { errorCode, temporaryName } from './node-files.ts';

const prefix = 'corral-lock.';
const tries = 5;
/** Maximum random delay before retrying the lock. It exceeds the time that one attempt to lock takes. */
const backoffMsMax = 200;
/** Timeout for reading the holder's pid. A busy or suspended server does not reply, but still holds the lock. */
const queryTimeoutMs = 1000;

export class DataDirInUse extends Error {
  constructor(dir: string) {
    super(`${dir} is in use by another server; stop that one first, or choose another dataDir and dataLogDir`);
    this.name = 'DataDirInUse';
  }
}

/**
 * Locks a directory and returns the release function. Returns undefined, without locking, if the file system does not
 * support sockets. Throws DataDirInUse.
 */
export async function lockDataDir(dir: string): Promise<(() => void) | undefined> {
  for (let left = tries; left > 0; left--) {
    const lockDir = openSocketDir(dir);
    if (lockDir === undefined) return undefined;
    try {
      if (await isAnyHeld(lockDir)) throw new DataDirInUse(dir);
      const own = await createLockSocket(lockDir);
      if (own === undefined) return undefined;
      const release = (): void => {
        removeSocket(path.join(dir, own.name));
        own.socket.close();
      };
      if (!(await isAnyHeld(lockDir, own.name))) return release;
      release();
    } finally {
      lockDir.close();
    }
    await sleep(randomInt(backoffMsMax));
  }
  throw new DataDirInUse(dir);
}

interface LockOptions {
  /** Called for each directory that does not support locking. */
  readonly unlocked?: (dir: string) => void;
  /** Skips the recovery. */
  readonly dryRun?: boolean;
}

/** Locks all directories or none, and recovers the files that the last holder was replacing. */
export async function lockDataDirs(
  dirs: readonly string[],
  { unlocked, dryRun = false }: LockOptions = {},
): Promise<() => void> {
  const releases: (() => void)[] = [];
  const releaseAll = (): void => releases.forEach((release) => release());
  try {
    for (const dir of new Set(dirs.map((name) => fs.realpathSync(name)))) {
      const release = await lockDataDir(dir);
      if (release === undefined) unlocked?.(dir);
      else releases.push(release);
      if (!dryRun) recoverReplacedFiles(dir);
    }
    return releaseAll;
  } catch (error) {
    releaseAll();
    throw error;
  }
}

export interface DataDirHolder {
  /** The pid of the server that holds the lock; undefined if it is in another pid namespace or does not reply. */
  readonly pid: number | undefined;
}

/** The server that holds the lock. Null if there is none; undefined if locking is unsupported. */
export async function dataDirHolder(dir: string): Promise<DataDirHolder | null | undefined> {
  if (!fs.existsSync(dir)) return null;
  const lockDir = openSocketDir(dir);
  if (lockDir === undefined) return undefined;
  try {
    for (const name of fs.readdirSync(dir)) {
      const response = name.startsWith(prefix) ? await queryHolder(lockDir.addressOf(name)) : undefined;
      if (response !== undefined) return { pid: processOf(response) };
    }
    return null;
  } finally {
    lockDir.close();
  }
}

/** The lock holder's pid, if a local process with its start time exists: pids differ between containers. */
function processOf(response: string): number | undefined {
  const [, pid, started] = /^(\d+) (\d*)\n$/.exec(response) ?? [];
  return pid !== undefined && startTicksOf(Number(pid)) === started ? Number(pid) : undefined;
}

/** Undefined if the file system does not support sockets. */
async function createLockSocket(lockDir: SocketDir): Promise<{ socket: Server; name: string } | undefined> {
  const name = prefix + randomBytes(8).toString('hex');
  const self = `${process.pid} ${startTicksOf('self')}\n`;
  const socket = createServer((connection) => {
    connection.on('error', () => undefined); // a process that only tests the lock disconnects at once
    connection.end(self);
  });
  try {
    await lockDir.listen(socket, name, path.basename(temporaryName(name)));
  } catch (error) {
    const isSupported = socket.listening || ['EACCES', 'EROFS', 'ENOSPC', 'EDQUOT'].includes(errorCode(error) ?? '');
    socket.close();
    if (isSupported) throw error;
    return undefined;
  }
  socket.on('error', () => undefined); // ignore errors: the lock holds as long as the socket exists
  socket.unref();
  return { socket, name };
}

async function isAnyHeld(lockDir: SocketDir, except = ''): Promise<boolean> {
  for (const name of fs.readdirSync(lockDir.dir)) {
    if (!name.startsWith(prefix) || name === except) continue;
    if (await isListening(lockDir.addressOf(name))) return true;
    try {
      removeSocket(path.join(lockDir.dir, name));
    } catch {
      // Ignore the failure: another user's stale lock socket may not be removable, and it is harmless.
    }
  }
  return false;
}

/** Reads the holder's pid and start time; undefined if the lock is free. */
function queryHolder(socketPath: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const connection = connect(socketPath);
    let response = '';
    const done = (answer: string | undefined): void => {
      connection.destroy();
      resolve(answer);
    };
    connection.setTimeout(queryTimeoutMs, () => done(response));
    connection.setEncoding('utf8').on('data', (text: string) => (response += text));
    connection.once('end', () => done(response));
    connection.once('error', (error) => done(isUnbound(error) ? undefined : response));
  });
}
