// The core's `Storage` on node:fs. While the server is serving, I/O runs on the thread pool.

import { open, readdir, rename, rm, stat, unlink } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { LogFile, NewFile, Storage, Task } from '@corral/core';
import { GzipWriter } from './gzip-writer.ts';
import { NodeLogFile } from './log-file.ts';
import { LoopStalls } from './loop-stalls.ts';
import { NodeFiles, errorCode, copyPermissions, temporaryName } from './node-files.ts';
import { verifySnapshot } from './snapshot-files.ts';
import { task } from './task.ts';

export interface LogOptions {
  /** If false (forceSync=no), writes are acknowledged without waiting for the disk. */
  readonly forceSync: boolean;
  /** preAllocSize in bytes, applied in steps of at most 1 MiB; 0 disables preallocation. */
  readonly preallocBytes: number;
  readonly warn: (message: string) => void;
  /** Reports the fsync time of each append, excluding event loop stalls. */
  readonly onSync?: (ms: number) => void;
  /** An append slower than this is warned about (fsync.warningthresholdms). */
  readonly syncWarningMs?: number;
}

const plainLog: LogOptions = { forceSync: true, preallocBytes: 0, warn: () => undefined };
const syncWarningMsDefault = 1000;

export class NodeStorage implements Storage {
  readonly files = new NodeFiles();
  readonly #log: LogOptions;
  readonly #stalls = new LoopStalls();
  /** Size and mtime of each verified snapshot, by path, so that a purge does not read it again. */
  readonly #verified = new Map<string, string>();

  constructor(log: LogOptions = plainLog) {
    this.#log = log;
  }

  readonly pause: Task = (done) => void setImmediate(() => done(undefined));

  names(dir: string): Task<readonly string[]> {
    return task(async () => {
      try {
        return await readdir(dir);
      } catch (error) {
        if (errorCode(error) === 'ENOENT') return [];
        throw error;
      }
    });
  }

  createLog(path: string): Task<LogFile> {
    return task(async () => {
      this.#ensureDirectory(path);
      const file = await NodeLogFile.create(path, this.#log);
      return {
        write: (position, parts) => this.#timed(file.write(position, parts)),
        isInPlace: (size) => file.isInPlace(size),
        read: (size) => file.read(size),
        finish: (size) => file.finish(size),
      };
    });
  }

  #timed(write: Task): Task {
    return (done) => {
      const began = performance.now();
      this.#stalls.begin();
      write((error) => {
        const stalledMs = this.#stalls.end();
        if (error === undefined) this.#report(Math.max(0, performance.now() - began - stalledMs));
        done(error);
      });
    };
  }

  #report(ms: number): void {
    const { onSync, syncWarningMs = syncWarningMsDefault, warn } = this.#log;
    onSync?.(ms);
    if (ms <= syncWarningMs) return;
    warn(
      `writing to the transaction log took ${Math.round(ms)} ms, more than ${syncWarningMs} ms: every write waits for this disk`,
    );
  }

  create(path: string): Task<NewFile> {
    return task(() => {
      this.#ensureDirectory(path);
      return AtomicFile.begin(path);
    });
  }

  /** Recreates a deleted data directory (deleted-files.ts). Halting instead would lose the data that is only in memory. */
  #ensureDirectory(path: string): void {
    this.files.makeDir(dirname(path));
  }

  remove(path: string): Task {
    this.#verified.delete(path);
    return task(() => unlink(path));
  }

  /** Directories are synced even with forceSync=no. */
  syncDir(dir: string): Task {
    return task(async () => {
      const handle = await open(dir, 'r');
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
    });
  }

  verifySnapshot(path: string): Task<boolean> {
    return task(async () => {
      const { size, mtimeMs } = await stat(path);
      const identity = `${size}:${mtimeMs}`;
      if (this.#verified.get(path) === identity) return true;
      if (!(await verifySnapshot(path))) return false;
      this.#verified.set(path, identity);
      return true;
    });
  }
}

/** A file that is written under a temporary name and then renamed. Compressed if the final name ends in .gz. */
class AtomicFile implements NewFile {
  readonly #path: string;
  readonly #temporary: string;
  readonly #handle: FileHandle;
  readonly #gzip: GzipWriter | undefined;
  #written = 0;

  private constructor(path: string, temporary: string, handle: FileHandle) {
    this.#path = path;
    this.#temporary = temporary;
    this.#handle = handle;
    if (path.endsWith('.gz')) this.#gzip = new GzipWriter((bytes) => this.#append(bytes));
  }

  static async begin(path: string): Promise<AtomicFile> {
    const temporary = temporaryName(path);
    const handle = await open(temporary, 'wx');
    copyPermissions(path, handle.fd);
    return new AtomicFile(path, temporary, handle);
  }

  write(bytes: Uint8Array): Task {
    return task(() => this.#gzip?.write(bytes) ?? this.#append(bytes));
  }

  async #append(bytes: Uint8Array): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      const { bytesWritten } = await this.#handle.write(bytes, done, bytes.length - done);
      if (bytesWritten === 0) throw new Error('the write made no progress (0 bytes written)');
      done += bytesWritten;
    }
    this.#written += bytes.length;
  }

  /** Syncs the file and verifies its size on disk, because older data may be purged once this file exists. */
  sync(): Task<number> {
    return task(async () => {
      await this.#gzip?.end();
      await this.#handle.sync();
      const { size } = await this.#handle.stat();
      if (size !== this.#written)
        throw new Error(`wrote ${this.#written} bytes, but the file has ${size} bytes on disk`);
      return size;
    });
  }

  rename(): Task {
    return task(async () => {
      await this.#handle.close();
      await rename(this.#temporary, this.#path);
    });
  }

  discard(): Task {
    return task(async () => {
      await this.#handle.close().catch(() => undefined);
      await rm(this.#temporary, { force: true }).catch(() => undefined);
    });
  }
}
