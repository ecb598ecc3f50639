// Durable writes, directory syncs and renames.

import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { hasCode, isWindows } from './system.ts';

/**
 * The open flag that makes each write durable; 0 if each write must be followed by fdatasync instead. Windows lacks
 * O_DSYNC, and on macOS it leaves data in the drive's cache. libuv's fdatasync uses FlushFileBuffers and F_FULLFSYNC.
 */
export const durableWriteFlag = (): number => (process.platform === 'linux' ? fs.constants.O_DSYNC : 0);

/** How to open a file or directory for fsync. Windows requires write access. */
export const syncFlags = (): string => (isWindows() ? 'r+' : 'r');

/** Windows does not promise that a directory can be flushed, so a refusal is no error there. */
function unlessUnsupported(error: unknown): void {
  if (!isWindows() || hasCode(error, 'ENOENT', 'EIO', 'ENOSPC')) throw error;
}

export async function syncDirectory(dir: string): Promise<void> {
  try {
    const handle = await open(dir, syncFlags());
    // Yarn's Plug'n'Play replaces FileHandle with a class whose `sync` throws.
    await promisify(fs.fsync)(handle.fd).finally(() => handle.close());
  } catch (error) {
    unlessUnsupported(error);
  }
}

export function syncDirectorySync(dir: string): void {
  let fd: number | undefined;
  try {
    fd = fs.openSync(dir, syncFlags());
    fs.fsyncSync(fd);
  } catch (error) {
    unlessUnsupported(error);
  } finally {
    if (fd !== undefined) fs.closeSync(fd);
  }
}

/** Virus scanners and indexers open new files for a moment, and Windows refuses the rename meanwhile. */
const renameBackoffMs = [10, 20, 40, 80, 160, 320, 640];
const isInUse = (error: unknown): boolean => isWindows() && hasCode(error, 'EPERM', 'EACCES', 'EBUSY');

/** Renames a file. A data file at `to` is replaced even if it is open. */
export async function renameFile(from: string, to: string): Promise<void> {
  for (const ms of renameBackoffMs) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!isInUse(error)) throw error;
    }
    await sleep(ms);
  }
  replaceOpenFile(from, to);
}

export function renameFileSync(from: string, to: string): void {
  for (const ms of renameBackoffMs) {
    try {
      return fs.renameSync(from, to);
    } catch (error) {
      if (!isInUse(error)) throw error;
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  }
  replaceOpenFile(from, to);
}

/** Startup deletes the files with this prefix. */
export const temporaryPrefix = '.tmp-';

const versionDir = 'version-2';
const isDataFile = (file: string): boolean =>
  [dirname(file), dirname(dirname(file))].some((dir) => basename(dir) === versionDir) &&
  fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;

/**
 * Windows cannot replace an open file, such as a log that a backup reads, but it can rename one. That is not atomic, so
 * it is limited to the files that `recoverReplacedFiles` covers.
 */
function replaceOpenFile(from: string, to: string): void {
  if (!isDataFile(to)) return fs.renameSync(from, to);
  const old = join(dirname(to), `replaced-${basename(to)}.${randomUUID()}`);
  fs.renameSync(to, old);
  try {
    fs.renameSync(from, to);
  } catch (error) {
    fs.renameSync(old, to);
    throw error;
  }
  discard(old);
}

/** An open file may resist deletion. Under its present name, it would be restored once its successor is purged. */
function discard(old: string): void {
  const temporary = join(dirname(old), temporaryPrefix + basename(old));
  fs.renameSync(old, temporary);
  try {
    fs.unlinkSync(temporary);
  } catch (error) {
    if (!isInUse(error)) throw error;
  }
}

/** After a crash in `replaceOpenFile`, restores the old file unless the new one is in place. Needs the data lock. */
export function recoverReplacedFiles(dataDir: string): void {
  const top = join(dataDir, versionDir);
  const subdirs = entriesOf(top).filter((entry) => entry.isDirectory());
  for (const dir of [top, ...subdirs.map(({ name }) => join(top, name))])
    for (const { name } of entriesOf(dir)) {
      const original = /^replaced-(.+)\.[\da-f-]{36}$/.exec(name)?.[1];
      if (original === undefined) continue;
      if (fs.existsSync(join(dir, original))) discard(join(dir, name));
      else renameFileSync(join(dir, name), join(dir, original));
      syncDirectorySync(dir);
    }
}

function entriesOf(dir: string): fs.Dirent[] {
  try {
    return fs.readdirSync(dir, { withFileTypes: true });
  } catch (error) {
    if (hasCode(error, 'ENOENT', 'ENOTDIR', 'EACCES', 'EPERM')) return []; // lost+found, for example
    throw error;
  }
}
