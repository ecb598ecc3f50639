// A transaction log file that is open for writing. Space is preallocated with zeros, so that a synchronous write
// changes no metadata. Preallocation runs in the background, always past the end of the data.
//
// One append is in flight, and records that arrive meanwhile form the next. Concurrent appends could leave a hole after
// a crash, and a timer would delay every write under light load.

import * as fs from 'node:fs';
import { stat } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import { isDiskFull, logEndBytes } from '@corral/core';
import type { LogFile, Task } from '@corral/core';
import { durableWriteFlag, newFileMode } from '@corral/platform';
import { blockBytes, stageFor } from './direct-io.ts';
import type { Stage } from './direct-io.ts';
import { statOf } from './node-files.ts';
import { task } from './task.ts';

export interface LogFileOptions {
  /** If false (forceSync=no), writes are acknowledged without waiting for the disk. */
  readonly forceSync: boolean;
  /** Maximum size of one preallocation step; 0 disables preallocation. */
  readonly preallocBytes: number;
  readonly warn: (message: string) => void;
  /** Called when a preallocation or a part of an append has completed. */
  readonly stepped?: () => void;
}

type Done = (error: Error | undefined) => void;

/** Distinguishes a file from a copy at the same path. */
type Identity = Pick<fs.Stats, 'ino' | 'dev'>;

interface Descriptors {
  /** File descriptor for reading and truncating. */
  readonly plain: number;
  /** File descriptor for appends, with O_DSYNC where that makes a write durable. */
  readonly append: number;
  /** File descriptor for preallocation and header updates. It lacks O_DSYNC. */
  readonly fill: number;
}

const fillBytesMin = 256 * 1024;
const fillBytesMax = 1024 * 1024;
/** Preallocation pauses above this average append size, where writing each block twice costs more than it saves. */
const filledAppendBytesMax = 128 * 1024;
/** A header update is a write of its own, so one is made only after this time. */
const headerEveryMs = 100;
const zeros = new Uint8Array(fillBytesMin);

export class NodeLogFile implements LogFile {
  readonly path: string;
  readonly #options: LogFileOptions;
  readonly #identity: Identity;
  readonly #fds: Descriptors;
  /** The aligned buffer for O_DIRECT writes, if they are used. `#end` and `#filledTo` are then block-aligned. */
  readonly #stage: Stage | undefined;
  /** End offset of the written records; never above `#filledTo`. */
  #end = 0;
  /** Moving average of the size of an append. */
  #appendBytes = 0;
  /** All bytes before this offset are allocated on disk, as data or zeros. */
  #filledTo = 0;
  #filling = false;
  #fillEnabled: boolean;
  #afterFilling: (() => void) | undefined;
  /** True if a write is durable when it returns. */
  readonly #writesThrough: boolean;
  /** The header update in flight. Never rejects. */
  #headerWrite: Promise<void> | undefined;
  #headerDue = 0;
  /** The latest `sync`. After a failure all later ones fail too, because the kernel reports a write error only once. */
  #synced = Promise.resolve();
  /** An I/O error from preallocation or a header update. Once set, every write fails with it. */
  #failure: Error | undefined;

  private constructor(path: string, options: LogFileOptions, identity: Identity, fds: Descriptors, stage?: Stage) {
    this.path = path;
    this.#identity = identity;
    this.#options = options;
    this.#fds = fds;
    this.#stage = stage;
    this.#writesThrough = options.forceSync && durableWriteFlag() !== 0;
    this.#fillEnabled = options.preallocBytes > 0;
  }

  /** Fails if the file exists. The new name is durable only after an fsync of the directory. */
  static async create(path: string, header: Uint8Array, options: LogFileOptions): Promise<NodeLogFile> {
    const { O_CREAT, O_EXCL, O_RDWR, O_DIRECT } = fs.constants;
    const { forceSync, preallocBytes } = options;
    const fds = [await open(path, O_CREAT | O_EXCL | O_RDWR, await newFileMode(path))];
    try {
      await call((done) => fs.writeFile(fds[0], header, done));
      await call((done) => fs.fsync(fds[0], done));
      const mayBeDirect = forceSync && preallocBytes > 0 && preallocBytes % blockBytes === 0;
      const stage = mayBeDirect ? await stageFor(path) : undefined;
      const flags = O_RDWR | (stage === undefined ? 0 : O_DIRECT);
      fds.push(await open(path, flags | (forceSync ? durableWriteFlag() : 0)));
      fds.push(await open(path, flags));
      const [plain, append, fill] = fds;
      return new NodeLogFile(path, options, await stat(path), { plain, append, fill }, stage);
    } catch (error) {
      for (const fd of fds) fs.closeSync(fd);
      throw error;
    }
  }

  write(position: number, parts: readonly Uint8Array[], header?: Uint8Array): Task {
    const mustSync = !this.#writesThrough && this.#options.forceSync;
    return (done) => {
      if (header !== undefined) this.#updateHeader(header, position);
      this.#write(position, parts, mustSync ? this.#afterSync(done) : done);
    };
  }

  readonly sync: Task = task(
    () => (this.#synced = this.#synced.then(() => call((done) => fs.fdatasync(this.#fds.append, done)))),
  );

  #afterSync(done: Done): Done {
    return (error) => {
      if (error !== undefined) done(error);
      else fs.fdatasync(this.#fds.append, (failure) => done(failure ?? undefined));
    };
  }

  /** No append waits for this write. */
  #updateHeader(header: Uint8Array, position: number): void {
    if (this.#headerWrite !== undefined) return;
    const bytes = this.#stage === undefined ? header.slice() : this.#stage.setHeader(header, position);
    const now = performance.now();
    if (bytes === undefined || now < this.#headerDue) return;
    this.#headerDue = now + headerEveryMs;
    this.#headerWrite = call((done) => fs.write(this.#fds.fill, bytes, 0, bytes.length, 0, done))
      .catch((error: unknown) => void (this.#failure ??= error as Error))
      .finally(() => (this.#headerWrite = undefined));
  }

  #write(position: number, parts: readonly Uint8Array[], done: Done): void {
    const end = parts.reduce((sum, part) => sum + part.length, position);
    if (this.#filling && end > this.#filledTo) {
      // Defer the write: the preallocation in progress would overwrite it with zeros.
      this.#afterFilling = () => this.#write(position, parts, done);
      return;
    }
    if (this.#stage !== undefined) return this.#writeBlocks(this.#stage.blocks(position, parts), end, done);
    const written: Done = (error) => (error === undefined ? this.#written(end, done) : done(error));
    fs.writev(this.#fds.append, parts, position, (error, count) => {
      if (error || position + count === end) written(error ?? undefined);
      else this.#writeAll(position + count, Buffer.concat(parts).subarray(count), written);
    });
  }

  #writeBlocks(blocks: ReturnType<Stage['blocks']>, end: number, done: Done): void {
    const next = blocks.next();
    if (next.done === true) return this.#written(end, done);
    const [at, bytes] = next.value;
    this.#writeAll(at, bytes, (error) => {
      this.#options.stepped?.();
      if (error === undefined) this.#writeBlocks(blocks, at + bytes.length, done);
      else done(error);
    });
  }

  /** Writes all of `bytes`. After a short write it retries the rest, which succeeds or yields the actual error. */
  #writeAll(position: number, bytes: Uint8Array, done: Done): void {
    fs.write(this.#fds.append, bytes, 0, bytes.length, position, (error, count) => {
      if (error) done(error);
      else if (count === 0) done(new Error(`${this.path}: the write made no progress (0 bytes written)`));
      else if (count < bytes.length) this.#writeAll(position + count, bytes.subarray(count), done);
      else done(undefined);
    });
  }

  #written(end: number, done: Done): void {
    this.#appendBytes += (end - this.#end - this.#appendBytes) / 8;
    this.#end = end;
    this.#filledTo = Math.max(this.#filledTo, end);
    this.#preallocate();
    done(this.#failure);
  }

  /** Extends the file by another chunk of zeros when less than half a chunk of preallocated space is left. */
  #preallocate(): void {
    if (!this.#fillEnabled || this.#filling || this.#appendBytes > filledAppendBytesMax) return;
    const step = Math.min(Math.max(fillBytesMin, this.#filledTo), fillBytesMax, this.#options.preallocBytes);
    if (this.#filledTo - this.#end > step / 2) return;
    this.#filling = true;
    this.#fill(this.#filledTo, this.#filledTo + step);
  }

  #fill(at: number, end: number): void {
    if (at === end) return fs.fdatasync(this.#fds.fill, (error) => this.#filled(error, end));
    const source = this.#stage?.zeros ?? zeros;
    fs.write(this.#fds.fill, source, 0, Math.min(source.length, end - at), at, (error, count) => {
      if (error) this.#filled(error, end);
      else this.#fill(at + count, end);
    });
  }

  #filled(error: Error | null, end: number): void {
    this.#options.stepped?.();
    this.#filling = false;
    if (error === null) this.#filledTo = Math.max(this.#filledTo, end);
    else this.#fillFailed(error);
    const resume = this.#afterFilling;
    this.#afterFilling = undefined;
    resume?.();
  }

  /** A full disk only disables preallocation, since data may still fit. Any other error is fatal. */
  #fillFailed(error: Error): void {
    this.#fillEnabled = false;
    if (isDiskFull(error))
      this.#options.warn(`${this.path}: no space to preallocate the transaction log: ${error.message}`);
    else this.#failure = error;
  }

  isInPlace(size: number): Task<boolean> {
    return task(async () => {
      const current = await statOf(this.path);
      return current?.ino === this.#identity.ino && current.dev === this.#identity.dev && current.size >= size;
    });
  }

  *read(size: number): Iterable<Uint8Array> {
    const chunk = new Uint8Array(1 << 20);
    for (let at = 0; at < size;) {
      const count = fs.readSync(this.#fds.plain, chunk, 0, Math.min(chunk.length, size - at), at);
      if (count === 0) return;
      yield chunk.subarray(0, count);
      at += count;
    }
  }

  finish(size: number, header?: Uint8Array): Task {
    const { plain } = this.#fds;
    return task(() =>
      this.#close(async () => {
        if (header !== undefined) await call((done) => fs.write(plain, header, 0, header.length, 0, done));
        for (const end of [size, size + logEndBytes]) await call((done) => fs.ftruncate(plain, end, done));
        await call((done) => fs.fsync(plain, done));
      }),
    );
  }

  readonly release: Task = task(() => this.#close());

  async #close(lastWrites?: () => Promise<void>): Promise<void> {
    this.#fillEnabled = false;
    if (this.#filling) await new Promise<void>((resolve) => (this.#afterFilling = resolve));
    await Promise.allSettled([this.#headerWrite, this.#synced]);
    try {
      await lastWrites?.();
    } finally {
      this.#stage?.release();
      const { plain, append, fill } = this.#fds;
      for (const fd of [fill, append, plain]) await call((done) => fs.close(fd, done));
    }
  }
}

function call(start: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error) reject(error);
      else resolve();
    });
  });
}

function open(path: string, flags: number, mode?: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.open(path, flags, mode, (error, fd) => {
      if (error) reject(error);
      else resolve(fd);
    });
  });
}
