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

/** Renames a file, and replaces `to` even if it is open. */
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

/**
 * Windows cannot replace an open file, such as a log that a backup reads, but it can rename one. This takes two steps,
 * so the old file gets a name that no cleanup deletes after a crash.
 */
function replaceOpenFile(from: string, to: string): void {
  if (fs.statSync(to, { throwIfNoEntry: false })?.isFile() !== true) return fs.renameSync(from, to);
  const old = join(dirname(to), `replaced-${basename(to)}.${randomUUID()}`);
  fs.renameSync(to, old);
  try {
    fs.renameSync(from, to);
  } catch (error) {
    fs.renameSync(old, to);
    throw error;
  }
  try {
    fs.unlinkSync(old);
  } catch (error) {
    if (!isInUse(error)) throw error;
  }
}
