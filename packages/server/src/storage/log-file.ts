// A transaction log file that is open for writing. Space is preallocated with zeros, so that a synchronous write
// changes no metadata. Preallocation runs in the background, always past the end of the data.

import * as fs from 'node:fs';
import { stat } from 'node:fs/promises';
import type { LogFile, Task } from '@corral/core';
import { blockBytes, stageFor } from './direct-io.ts';
import type { Stage } from './direct-io.ts';
import { errorCode } from './node-files.ts';
import { task } from './task.ts';

export interface LogFileOptions {
  /** If false (forceSync=no), writes are acknowledged without waiting for the disk. */
  readonly forceSync: boolean;
  /** Maximum size of one preallocation step; 0 disables preallocation. */
  readonly preallocBytes: number;
  readonly warn: (message: string) => void;
}

type Done = (error: Error | undefined) => void;

/** Distinguishes a file from a copy at the same path. */
type Identity = Pick<fs.Stats, 'ino' | 'dev'>;

interface Descriptors {
  /** File descriptor for reading and truncating. */
  readonly plain: number;
  /** File descriptor for appends. O_DSYNC makes each write durable without a separate fsync. */
  readonly append: number;
  /** File descriptor for preallocation. It lacks O_DSYNC, so that each chunk of zeros is synced only once. */
  readonly fill: number;
}

const fillBytesMin = 256 * 1024;
const fillBytesMax = 1024 * 1024;
/** Preallocation pauses above this average append size, where writing each block twice costs more than it saves. */
const filledAppendBytesMax = 128 * 1024;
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
  /** An I/O error from preallocation. Once set, every write fails with it. */
  #failure: Error | undefined;

  private constructor(path: string, options: LogFileOptions, identity: Identity, fds: Descriptors, stage?: Stage) {
    this.path = path;
    this.#identity = identity;
    this.#options = options;
    this.#fds = fds;
    this.#stage = stage;
    this.#fillEnabled = options.preallocBytes > 0;
  }

  /** Fails if the file exists. The new name is durable only after an fsync of the directory. */
  static async create(path: string, options: LogFileOptions): Promise<NodeLogFile> {
    const { O_CREAT, O_EXCL, O_RDWR, O_DSYNC, O_DIRECT } = fs.constants;
    const { forceSync, preallocBytes } = options;
    const fds = [await open(path, O_CREAT | O_EXCL | O_RDWR)];
    try {
      const mayBeDirect = forceSync && preallocBytes > 0 && preallocBytes % blockBytes === 0;
      const stage = mayBeDirect ? await stageFor(path) : undefined;
      const flags = O_RDWR | (stage === undefined ? 0 : O_DIRECT);
      fds.push(await open(path, flags | (forceSync ? O_DSYNC : 0)));
      fds.push(await open(path, flags));
      const [plain, append, fill] = fds;
      return new NodeLogFile(path, options, await stat(path), { plain, append, fill }, stage);
    } catch (error) {
      for (const fd of fds) fs.closeSync(fd);
      throw error;
    }
  }

  write(position: number, parts: readonly Uint8Array[]): Task {
    if (position > 0 || this.#options.forceSync) return (done) => this.#write(position, parts, done);
    // Recovery treats a newest log without records as corrupt, so sync the first batch even with forceSync=no.
    return (done) =>
      this.#write(position, parts, (error) => {
        if (error !== undefined) done(error);
        else fs.fdatasync(this.#fds.append, (failure) => done(failure ?? undefined));
      });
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
    const code = errorCode(error);
    if (code === 'ENOSPC' || code === 'EDQUOT')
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

  finish(size: number): Task {
    return task(() => this.#finish(size));
  }

  async #finish(size: number): Promise<void> {
    this.#fillEnabled = false;
    if (this.#filling) await new Promise<void>((resolve) => (this.#afterFilling = resolve));
    try {
      await call((done) => fs.ftruncate(this.#fds.plain, size, done));
      if (this.#options.forceSync) await call((done) => fs.fsync(this.#fds.plain, done));
    } finally {
      this.#stage?.release();
      const { plain, append, fill } = this.#fds;
      for (const fd of [fill, append, plain]) await call((done) => fs.close(fd, done));
    }
  }
}

async function statOf(path: string): Promise<fs.Stats | undefined> {
  try {
    return await stat(path);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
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

function open(path: string, flags: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.open(path, flags, 0o644, (error, fd) => {
      if (error) reject(error);
      else resolve(fd);
    });
  });
}
