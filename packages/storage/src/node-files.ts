// Synchronous file access for recovery, during which no client is served. Every directory change is followed by an
// fsync of the directory, so that it survives a power failure.

import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { isDiskFull } from '@corral/core/storage';
import type { Files } from '@corral/core';
import {
  errorCode,
  makePrivateDirectory,
  newFileModeSync,
  protectSecret,
  renameFileSync,
  syncDirectorySync,
  syncFlags,
  temporaryPrefix,
} from '@corral/platform';
import { snapshotChunks } from './snapshot-chunks.ts';
import { placeFor, takenOverUpToSync } from './takeover.ts';

const chunkBytes = 1 << 20;

export function unlessMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error;
  return undefined;
}

export class NodeFiles implements Files {
  list(dir: string): string[] {
    try {
      return fs
        .readdirSync(dir, { withFileTypes: true })
        .filter((entry) => !entry.isDirectory())
        .map((entry) => entry.name);
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return [];
      throw error;
    }
  }

  size(file: string): number {
    return fs.statSync(file).size;
  }

  read(file: string, offset: number, length: number): Uint8Array {
    return withFile(file, 'r', (fd) => {
      const bytes = new Uint8Array(Math.max(0, Math.min(length, fs.fstatSync(fd).size - offset)));
      return bytes.subarray(0, readFully(fd, bytes, offset));
    });
  }

  *readSnapshot(file: string): Iterable<Uint8Array> {
    const fd = fs.openSync(file, 'r');
    let buffer = new Uint8Array(0);
    let offset = 0;
    try {
      yield* snapshotChunks(path.extname(file).toLowerCase(), (length) => {
        if (buffer.length < length) buffer = new Uint8Array(length);
        const count = readFully(fd, buffer.subarray(0, length), offset);
        offset += count;
        return buffer.subarray(0, count);
      });
    } finally {
      fs.closeSync(fd);
    }
  }

  truncate(file: string, size: number): void {
    try {
      this.#replace(file, (fd) => {
        for (let at = 0; at < size; at += chunkBytes)
          writeFully(fd, this.read(file, at, Math.min(chunkBytes, size - at)), at);
      });
    } catch (error) {
      // No space for a copy, so truncate in place: a full disk often causes a torn log, and must not prevent startup.
      if (!isDiskFull(error)) throw error;
      // That would also cut the log in discarded-*, which may be the only copy of its tail.
      if (fs.statSync(file).nlink > 1) throw error;
      withFile(file, 'r+', (fd) => {
        fs.ftruncateSync(fd, size);
        fs.fsyncSync(fd);
      });
    }
  }

  rename(from: string, to: string): void {
    renameFileSync(from, to);
    this.syncDir(path.dirname(to));
    if (path.dirname(from) !== path.dirname(to)) this.syncDir(path.dirname(from));
  }

  /** Copies durably. Throws if `to` exists. */
  copy(from: string, to: string): void {
    fs.copyFileSync(from, to, fs.constants.COPYFILE_EXCL);
    protectSecret(to);
    this.sync(to);
    this.syncDir(path.dirname(to));
  }

  link(from: string, to: string): void {
    if (!this.hardLink(from, to)) this.copy(from, to);
  }

  hardLink(from: string, to: string): boolean {
    try {
      fs.linkSync(from, to);
    } catch {
      return false; // not every file system has hard links
    }
    this.syncDir(path.dirname(to));
    return true;
  }

  makeDir(dir: string): void {
    // Node's recursive mkdir loops forever under a directory that accepts no entries, such as /proc.
    for (const made of missingDirs(dir)) {
      makePrivateDirectory(made);
      this.syncDir(path.dirname(made));
    }
  }

  /** A file from before a takeover is moved instead. */
  remove(file: string): void {
    const place = placeFor(file, takenOverUpToSync(path.dirname(file)));
    if (place !== undefined) {
      this.makeDir(path.dirname(place));
      return this.rename(file, place);
    }
    fs.unlinkSync(file);
    this.syncDir(path.dirname(file));
  }

  /** The file gets the owner and mode of `model`, if that exists. */
  writeDurably(file: string, bytes: Uint8Array, model = file): void {
    this.#replace(file, (fd) => writeFully(fd, bytes), model);
  }

  #replace(file: string, fill: (fd: number) => void, model = file): void {
    const temporary = temporaryName(file);
    const write = (fd: number): void => {
      copyPermissions(model, fd);
      fill(fd);
      fs.fsyncSync(fd);
    };
    try {
      withFile(temporary, 'wx', write, fs.existsSync(model) ? 0o600 : newFileModeSync(file));
      renameFileSync(temporary, file);
    } catch (error) {
      fs.rmSync(temporary, { force: true });
      throw error;
    }
    this.syncDir(path.dirname(file));
  }

  rewrite(file: string, offset: number, content: Uint8Array | number): void {
    const bytes = typeof content === 'number' ? this.read(file, offset, content) : content;
    withFile(file, 'r+', (fd) => writeFully(fd, bytes, offset));
  }

  sync(file: string): void {
    withFile(file, syncFlags(), (fd) => fs.fsyncSync(fd));
  }

  syncDir(dir: string): void {
    syncDirectorySync(dir);
  }
}

/** A name in the directory of `file` that neither Corral nor Apache treats as a data file. */
export const temporaryName = (file: string): string =>
  path.join(path.dirname(file), `${temporaryPrefix}${path.basename(file)}.${randomBytes(4).toString('hex')}`);

export { errorCode, temporaryPrefix };

/** Undefined if there is no such file. */
export function statOf(file: string): Promise<fs.Stats | undefined> {
  return fs.promises.stat(file).catch(unlessMissing);
}

/** The directories that must be created for `dir` to exist, the outermost first. */
export function missingDirs(dir: string): string[] {
  const missing: string[] = [];
  for (let at = path.resolve(dir); !isDirectory(at) && at !== missing[0]; at = path.dirname(at)) missing.unshift(at);
  return missing;
}

/** Throws ENOTDIR if the path exists but is not a directory. */
function isDirectory(name: string): boolean {
  const found = fs.statSync(name, { throwIfNoEntry: false });
  if (found === undefined || found.isDirectory()) return found !== undefined;
  throw Object.assign(new Error(`${name} is not a directory`), { code: 'ENOTDIR', path: name });
}

/** Copies the owner and mode of the file being replaced, because configuration files contain secrets. */
export function copyPermissions(file: string, fd: number): void {
  const before = fs.statSync(file, { throwIfNoEntry: false });
  if (before === undefined) return;
  const made = fs.fstatSync(fd);
  if (before.uid !== made.uid || before.gid !== made.gid) {
    try {
      fs.fchownSync(fd, before.uid, before.gid);
    } catch (error) {
      if (errorCode(error) !== 'EPERM') throw error; // only root can change the owner
    }
  }
  fs.fchmodSync(fd, before.mode & 0o777);
}

function withFile<T>(file: string, flags: string, use: (fd: number) => T, mode?: number): T {
  const fd = fs.openSync(file, flags, mode);
  try {
    return use(fd);
  } finally {
    fs.closeSync(fd);
  }
}

export function readFully(fd: number, bytes: Uint8Array, offset: number): number {
  let done = 0;
  while (done < bytes.length) {
    const count = fs.readSync(fd, bytes, done, bytes.length - done, offset + done);
    if (count === 0) break;
    done += count;
  }
  return done;
}

function writeFully(fd: number, bytes: Uint8Array, offset = 0): void {
  for (let done = 0; done < bytes.length;) done += fs.writeSync(fd, bytes, done, bytes.length - done, offset + done);
}
