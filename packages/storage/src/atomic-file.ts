// A file that is written under a temporary name and then renamed. Compressed if the final name ends in .gz.

import { fsync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { NewFile, Task } from '@corral/core';
import { newFileMode, renameFile, timeShare } from '@corral/platform';
import { JuteWriter } from '@corral/protocol';
import { GzipWriter } from './gzip-writer.ts';
import { copyPermissions, statOf, temporaryName } from './node-files.ts';
import { promised, task } from './task.ts';

/** Turns file system calls into a task. */
export type Runner = <T>(work: () => Promise<T>) => Task<T>;

/** Chunks are collected up to this size, because each write takes a turn of the event loop. */
const writeBytes = 256 << 10;
/** A chunk of this size is part of a snapshot, whose next chunk takes time to serialize. */
const bulkBytes = 32 << 10;
/** One sync of a whole snapshot would delay the log's appends to the same disk, so it is synced in such steps. */
const syncBytes = 1 << 20;

export class AtomicFile implements NewFile {
  readonly #path: string;
  readonly #temporary: string;
  readonly #handle: FileHandle;
  readonly #gzip: GzipWriter | undefined;
  readonly #task: Runner;
  readonly #collected = new JuteWriter();
  #written = 0;
  #syncedTo = 0;
  /** The latest early sync. It stays if it fails, because the kernel reports a write error only once. */
  #syncing: Promise<void> | undefined;

  private constructor(path: string, temporary: string, handle: FileHandle, runner: Runner) {
    this.#task = runner;
    this.#path = path;
    this.#temporary = temporary;
    this.#handle = handle;
    if (path.endsWith('.gz')) this.#gzip = new GzipWriter((bytes) => this.#append(bytes));
  }

  static async begin(path: string, runner: Runner): Promise<AtomicFile> {
    const temporary = temporaryName(path);
    const old = await statOf(path);
    const handle = await open(temporary, 'wx', old === undefined ? await newFileMode(path) : old.mode & 0o777);
    if (old !== undefined) {
      const { mode, uid, gid } = await handle.stat();
      // That call blocks the event loop, and is rarely needed.
      if (mode !== old.mode || uid !== old.uid || gid !== old.gid) copyPermissions(path, handle.fd);
    }
    return new AtomicFile(path, temporary, handle, runner);
  }

  write(bytes: Uint8Array): Task {
    return task(async () => {
      this.#collected.raw(bytes);
      if (this.#collected.length >= writeBytes) await promised(this.#task(() => this.#flush()));
      if (this.#syncing === undefined && this.#written - this.#syncedTo >= syncBytes) this.#syncEarly();
      if (bytes.length >= bulkBytes) await timeShare.slice('files');
    });
  }

  async #flush(): Promise<void> {
    await (this.#gzip?.write(this.#collected.toBytes()) ?? this.#append(this.#collected.view()));
    this.#collected.clear();
  }

  /** No write waits for it, so a disk with slow syncs gets fewer. */
  #syncEarly(): void {
    this.#syncedTo = this.#written;
    this.#syncing = promised(this.#task(() => syncFile(this.#handle)));
    this.#syncing.then(
      () => (this.#syncing = undefined),
      () => undefined,
    );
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
    return this.#task(async () => {
      await this.#flush();
      await this.#gzip?.end();
      await this.#syncing;
      await syncFile(this.#handle);
      const { size } = await this.#handle.stat();
      if (size !== this.#written)
        throw new Error(`wrote ${this.#written} bytes, but the file has ${size} bytes on disk`);
      return size;
    });
  }

  rename(): Task {
    return this.#task(async () => {
      await this.#handle.close();
      await renameFile(this.#temporary, this.#path);
    });
  }

  discard(): Task {
    return this.#task(async () => {
      await this.#syncing?.catch(() => undefined);
      await this.#handle.close().catch(() => undefined);
      await rm(this.#temporary, { force: true }).catch(() => undefined);
    });
  }
}

/** Yarn's Plug'n'Play replaces FileHandle with a class whose `sync` throws. */
export const syncFile = ({ fd }: FileHandle): Promise<void> => promisify(fsync)(fd);
