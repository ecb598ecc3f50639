// Implements `Storage` on a minimal disk interface, in which each method is one atomic change. The simulator's disk has
// a crash point after each, and the memory disk has no faults.

import { ProtocolError } from '@corral/protocol';
import type { Files } from '../log/files.ts';
import { logEndBytes } from '../log/log-codec.ts';
import { readSnapshotInto } from '../log/load-snapshot.ts';
import { run } from './steps.ts';
import type { Steps, Task } from './steps.ts';
import type { LogFile, NewFile, Storage } from './storage.ts';

/** Every failure is thrown as an Error whose `code` is the errno name. Data is durable after `sync`, names after `syncDir`. */
export interface PlainDisk {
  list(dir: string): string[];
  size(path: string): number;
  read(path: string, offset: number, length: number): Uint8Array;
  /** Creates an empty file. With `exclusive`, fails if it exists. */
  create(path: string, mode?: 'exclusive' | 'replace'): void;
  write(path: string, offset: number, bytes: Uint8Array): void;
  truncate(path: string, size: number): void;
  sync(path: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  syncDir(dir: string): void;
}

const parent = (path: string): string => path.slice(0, path.lastIndexOf('/'));
/** Recovery ignores files with this suffix. */
const temporaryName = (path: string): string => `${path}.tmp`;

export class PlainFiles implements Files {
  readonly disk: PlainDisk;

  constructor(disk: PlainDisk) {
    this.disk = disk;
  }

  list(dir: string): string[] {
    return this.disk.list(dir);
  }
  size(path: string): number {
    return this.disk.size(path);
  }
  read(path: string, offset: number, length: number): Uint8Array {
    return this.disk.read(path, offset, length);
  }
  *readSnapshot(path: string): Iterable<Uint8Array> {
    yield this.disk.read(path, 0, this.disk.size(path));
  }
  truncate(path: string, size: number): void {
    this.writeDurably(path, this.disk.read(path, 0, size));
  }
  rename(from: string, to: string): void {
    this.disk.rename(from, to);
    this.disk.syncDir(parent(to));
    if (parent(from) !== parent(to)) this.disk.syncDir(parent(from));
  }
  makeDir(): void {
    // Directories are implicit in the paths of their files.
  }
  remove(path: string): void {
    this.disk.remove(path);
    this.disk.syncDir(parent(path));
  }
  writeDurably(path: string, bytes: Uint8Array): void {
    const temporary = temporaryName(path);
    this.disk.create(temporary);
    this.disk.write(temporary, 0, bytes);
    this.disk.sync(temporary);
    this.disk.rename(temporary, path);
    this.disk.syncDir(parent(path));
  }
  rewrite(path: string, offset: number, content: Uint8Array | number): void {
    this.disk.write(path, offset, typeof content === 'number' ? this.read(path, offset, content) : content);
  }
  sync(path: string): void {
    this.disk.sync(path);
  }
  syncDir(dir: string): void {
    this.disk.syncDir(dir);
  }
}

/** The latency class of a change: page cache only, or a disk access. */
export type Effort = 'cache' | 'disk';

/** Runs a file system change after a delay. `effort` is the kind of disk operation, which determines the delay. */
export type Schedule = (change: () => void, effort: Effort) => void;

export class PlainStorage implements Storage {
  readonly files: PlainFiles;
  forceSync = true;
  readonly #disk: PlainDisk;
  readonly #schedule: Schedule;

  constructor(files: PlainFiles, schedule: Schedule) {
    this.files = files;
    this.#disk = files.disk;
    this.#schedule = schedule;
  }

  /** Wraps the file system change `make` in a task. */
  #change<T>(effort: Effort, make: () => T): Task<T> {
    return (done) =>
      this.#schedule(() => {
        let result: T;
        try {
          result = make();
        } catch (error) {
          return done(error as Error);
        }
        done(undefined, result);
      }, effort);
  }

  /** A change of a file, followed by its fsync. */
  #durably(path: string, make: () => void): Task {
    const [change, sync] = [this.#change('cache', make), this.#change('disk', () => this.#disk.sync(path))];
    return (done) => change((error) => (error === undefined ? sync(done) : done(error)));
  }

  readonly pause: Task = (done) => this.#schedule(() => done(undefined), 'disk');

  names(dir: string): Task<readonly string[]> {
    return this.#change('cache', () => this.#disk.list(dir));
  }

  createLog(path: string, header: Uint8Array): Task<LogFile> {
    const disk = this.#disk;
    const file: LogFile = {
      write: (position, parts, header) => {
        const write = (): void => {
          if (header !== undefined) disk.write(path, 0, header);
          disk.write(path, position, joined(parts));
        };
        return this.forceSync ? this.#durably(path, write) : this.#change('cache', write);
      },
      sync: this.#change('disk', () => disk.sync(path)),
      isInPlace: (size) => this.#change('cache', () => this.#sizeOf(path) >= size),
      read: (size) => [disk.read(path, 0, size)],
      finish: (size, header) =>
        this.#durably(path, () => {
          if (header !== undefined) disk.write(path, 0, header);
          disk.truncate(path, size);
          disk.truncate(path, size + logEndBytes);
        }),
    };
    const create = this.#durably(path, () => {
      disk.create(path, 'exclusive');
      disk.write(path, 0, header);
    });
    return (done) => create((error) => done(error, file));
  }

  create(path: string): Task<NewFile> {
    const disk = this.#disk;
    const temporary = temporaryName(path);
    let size = 0;
    const file: NewFile = {
      write: (bytes) =>
        this.#change('cache', () => {
          disk.write(temporary, size, bytes);
          size += bytes.length;
        }),
      sync: () =>
        this.#change('disk', () => {
          disk.sync(temporary);
          return size;
        }),
      rename: () => this.#change('cache', () => disk.rename(temporary, path)),
      discard: () => (done) => this.#change('cache', () => disk.remove(temporary))(() => done(undefined)),
    };
    return this.#change('cache', () => {
      disk.create(temporary);
      return file;
    });
  }

  overwrite(paths: readonly string[], bytes: Uint8Array): Task<boolean> {
    return (done) => run(this.#overwrite(paths, bytes), done);
  }

  *#overwrite(paths: readonly string[], bytes: Uint8Array): Steps<boolean> {
    if (!paths.every((path) => this.#sizeOf(path) === bytes.length)) return false;
    yield this.#change('cache', () => paths.forEach((path) => this.#disk.write(path, 0, bytes)));
    yield this.#change('disk', () => paths.forEach((path) => this.#disk.sync(path)));
    return true;
  }

  /** -1 if there is no such file. */
  #sizeOf(path: string): number {
    const dir = parent(path);
    return this.#disk.list(dir).includes(path.slice(dir.length + 1)) ? this.#disk.size(path) : -1;
  }

  remove(path: string): Task {
    return this.#change('cache', () => this.#disk.remove(path));
  }

  syncDir(dir: string): Task {
    return this.#change('disk', () => this.#disk.syncDir(dir));
  }

  verifySnapshot(path: string): Task<boolean> {
    return this.#change('disk', () => {
      try {
        readSnapshotInto(this.files, path, nowhere);
        return true;
      } catch (error) {
        if (error instanceof ProtocolError) return false;
        throw error;
      }
    });
  }
}

const ignore = (): void => undefined;
const nowhere = { session: ignore, acl: ignore, node: ignore };

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
