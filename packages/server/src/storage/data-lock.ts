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
import { errorCode, temporaryName } from './node-files.ts';

const prefix = 'corral-lock.';
const tries = 5;
/** Maximum random delay before retrying the lock. It exceeds the time that one attempt to lock takes. */
const backoffMsMax = 200;
/** Timeout for reading the holder's pid. A busy or suspended server does not reply, but still holds the lock. */
const queryTimeoutMs = 1000;
/** Maximum length of a Unix socket path. */
const pathBytesMax = 103;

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
    const lockDir = openLockDir(dir);
    if (lockDir === undefined) return undefined;
    try {
      if (await isAnyHeld(lockDir)) throw new DataDirInUse(dir);
      const own = await createLockSocket(lockDir);
      if (own === undefined) return undefined;
      const release = (): void => {
        fs.rmSync(path.join(dir, own.name), { force: true });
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

/** Locks all directories or none. Calls `unlocked` for each one that does not support locking. */
export async function lockDataDirs(
  dirs: readonly string[],
  unlocked: (dir: string) => void = () => undefined,
): Promise<() => void> {
  const releases: (() => void)[] = [];
  const releaseAll = (): void => releases.forEach((release) => release());
  try {
    for (const dir of new Set(dirs.map((name) => fs.realpathSync(name)))) {
      const release = await lockDataDir(dir);
      if (release === undefined) unlocked(dir);
      else releases.push(release);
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
  const lockDir = openLockDir(dir);
  if (lockDir === undefined) return undefined;
  try {
    for (const name of fs.readdirSync(dir)) {
      const response = name.startsWith(prefix) ? await queryHolder(path.join(lockDir.short, name)) : undefined;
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
  return pid !== undefined && startOf(pid) === started ? Number(pid) : undefined;
}

/** Process start time in clock ticks since boot; empty without /proc. */
function startOf(pid: string): string {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch {
    return '';
  }
}

/** A directory to lock, and a path to it that fits the length limit of Unix socket paths. */
interface LockDir {
  readonly dir: string;
  readonly short: string;
  close(): void;
}

function openLockDir(dir: string): LockDir | undefined {
  if (process.platform === 'win32') return undefined;
  if (fs.existsSync('/proc/self/fd')) {
    const fd = fs.openSync(dir, 'r');
    return { dir, short: `/proc/self/fd/${fd}`, close: () => fs.closeSync(fd) };
  }
  const longest = path.join(dir, path.basename(temporaryName(`${prefix}0123456789abcdef`)));
  return Buffer.byteLength(longest) > pathBytesMax ? undefined : { dir, short: dir, close: () => undefined };
}

/** Creates the lock socket. It is renamed only once it listens, so one that refuses connections is stale. */
async function createLockSocket({ dir, short }: LockDir): Promise<{ socket: Server; name: string } | undefined> {
  const name = prefix + randomBytes(8).toString('hex');
  const temporary = path.basename(temporaryName(name));
  const self = `${process.pid} ${startOf('self')}\n`;
  const socket = createServer((connection) => {
    connection.on('error', () => undefined); // a process that only tests the lock disconnects at once
    connection.end(self);
  });
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject);
      socket.listen({ path: path.join(short, temporary), writableAll: true }, resolve);
    });
  } catch (error) {
    if (['EACCES', 'EROFS', 'ENOSPC', 'EDQUOT'].includes(errorCode(error) ?? '')) throw error;
    return undefined;
  }
  fs.renameSync(path.join(dir, temporary), path.join(dir, name));
  socket.on('error', () => undefined); // ignore errors: the lock holds as long as the socket exists
  socket.unref();
  return { socket, name };
}

async function isAnyHeld(lockDir: LockDir, except = ''): Promise<boolean> {
  for (const name of fs.readdirSync(lockDir.dir)) {
    if (!name.startsWith(prefix) || name === except) continue;
    if (await isListening(path.join(lockDir.short, name))) return true;
    try {
      fs.rmSync(path.join(lockDir.dir, name), { force: true });
    } catch {
      // Ignore the failure: another user's stale lock socket may not be removable, and it is harmless.
    }
  }
  return false;
}

function isListening(socketPath: string): Promise<boolean> {
  return new Promise((resolve) => {
    const connection = connect(socketPath);
    connection.once('connect', () => {
      connection.destroy();
      resolve(true);
    });
    connection.once('error', (error) => resolve(!['ECONNREFUSED', 'ENOENT'].includes(errorCode(error) ?? '')));
  });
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
    connection.once('error', (error) =>
      done(['ECONNREFUSED', 'ENOENT'].includes(errorCode(error) ?? '') ? undefined : response),
    );
  });
}
