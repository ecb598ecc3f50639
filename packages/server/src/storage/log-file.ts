// One transaction log file while it is being written. Data goes to space that was filled with zeros before, so that a
// synchronous write changes no metadata; the filling runs ahead in the background and never over data.

import * as fs from 'node:fs';
import { stat } from 'node:fs/promises';
import type { LogFile, Task } from '@corral/core';
import { errorCode } from './node-files.ts';
import { task } from './task.ts';

export interface LogFileOptions {
  /** Durable writes. Without it the operating system writes when it likes (forceSync=no). */
  readonly forceSync: boolean;
  /** Upper bound of one step of zero filling; 0 for none. */
  readonly preallocBytes: number;
  readonly warn: (message: string) => void;
}

type Done = (error: Error | undefined) => void;

/** Tells a file from a copy of it. */
type Identity = Pick<fs.Stats, 'ino' | 'dev'>;

const fillBytesMin = 256 * 1024;
const fillBytesMax = 4 * 1024 * 1024;
const zeros = new Uint8Array(fillBytesMin);

export class NodeLogFile implements LogFile {
  readonly path: string;
  readonly #options: LogFileOptions;
  readonly #identity: Identity;
  /** One hop to the thread pool per batch: O_DSYNC makes the write itself durable. */
  readonly #fd: number;
  /** A second descriptor without O_DSYNC: zeros are written at leisure and synced once a step. */
  readonly #fillFd: number;
  /** End of what was written. */
  #end = 0;
  /** Every byte before is on disk, data or zeros. */
  #filledTo = 0;
  #filling = false;
  #fillEnabled: boolean;
  #afterFilling: (() => void) | undefined;
  /** The disk failed while it was filled: then it is not to be trusted with data either. */
  #failure: Error | undefined;

  private constructor(path: string, options: LogFileOptions, identity: Identity, fd: number, fillFd: number) {
    this.path = path;
    this.#identity = identity;
    this.#options = options;
    this.#fd = fd;
    this.#fillFd = fillFd;
    this.#fillEnabled = options.preallocBytes > 0;
  }

  /** Creates the file; one of that name must not exist. Its name is durable only after an fsync of the directory. */
  static async create(path: string, options: LogFileOptions): Promise<NodeLogFile> {
    const { O_CREAT, O_EXCL, O_RDWR, O_DSYNC } = fs.constants;
    const fd = await open(path, O_CREAT | O_EXCL | O_RDWR | (options.forceSync ? O_DSYNC : 0));
    try {
      return new NodeLogFile(path, options, await stat(path), fd, await open(path, O_RDWR));
    } catch (error) {
      fs.closeSync(fd);
      throw error;
    }
  }

  write(position: number, parts: readonly Uint8Array[]): Task {
    if (position > 0 || this.#options.forceSync) return (done) => this.#write(position, parts, done);
    // A start takes the newest log for damaged if it has no record, so the first batch is durable even with forceSync=no.
    return (done) =>
      this.#write(position, parts, (error) => {
        if (error !== undefined) done(error);
        else fs.fdatasync(this.#fd, (failure) => done(failure ?? undefined));
      });
  }

  #write(position: number, parts: readonly Uint8Array[], done: Done): void {
    const end = parts.reduce((sum, part) => sum + part.length, position);
    if (this.#filling && end > this.#filledTo) {
      // The zeros under way would overwrite this data.
      this.#afterFilling = () => this.#write(position, parts, done);
      return;
    }
    fs.writev(this.#fd, parts, position, (error, count) => {
      if (error) done(error);
      else if (position + count < end) this.#complete(parts, position, count, done);
      else this.#written(end, done);
    });
  }

  /** A short write is no failure yet: the rest either follows or says why not. */
  #complete(parts: readonly Uint8Array[], position: number, from: number, done: Done): void {
    const rest = Buffer.concat(parts).subarray(from);
    fs.write(this.#fd, rest, 0, rest.length, position + from, (error, count) => {
      if (error) done(error);
      else if (count === 0) done(new Error(`${this.path}: the disk takes no more bytes`));
      else if (count < rest.length) this.#complete(parts, position, from + count, done);
      else this.#written(position + from + count, done);
    });
  }

  #written(end: number, done: Done): void {
    this.#end = end;
    this.#filledTo = Math.max(this.#filledTo, end);
    this.#fillAhead();
    done(this.#failure);
  }

  /** Starts the next step of zeros when less than half a step is left. */
  #fillAhead(): void {
    if (!this.#fillEnabled || this.#filling) return;
    const step = Math.min(Math.max(fillBytesMin, this.#filledTo), fillBytesMax, this.#options.preallocBytes);
    if (this.#filledTo - this.#end > step / 2) return;
    this.#filling = true;
    this.#fill(this.#filledTo, this.#filledTo + step);
  }

  #fill(at: number, end: number): void {
    if (at === end) return fs.fdatasync(this.#fillFd, (error) => this.#filled(error, end));
    fs.write(this.#fillFd, zeros, 0, Math.min(zeros.length, end - at), at, (error, count) => {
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

  /** Without room for zeros there may still be room for data; any other failure is the disk's. */
  #fillFailed(error: Error): void {
    this.#fillEnabled = false;
    const code = errorCode(error);
    if (code === 'ENOSPC' || code === 'EDQUOT')
      this.#options.warn(`${this.path}: no room to reserve: ${error.message}`);
    else this.#failure = error;
  }

  isInPlace(size: number): Task<boolean> {
    return task(async () => {
      const there = await statOf(this.path);
      return there?.ino === this.#identity.ino && there.dev === this.#identity.dev && there.size >= size;
    });
  }

  *read(size: number): Iterable<Uint8Array> {
    const chunk = new Uint8Array(1 << 20);
    for (let at = 0; at < size;) {
      const count = fs.readSync(this.#fillFd, chunk, 0, Math.min(chunk.length, size - at), at);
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
      await call((done) => fs.ftruncate(this.#fillFd, size, done));
      if (this.#options.forceSync) await call((done) => fs.fsync(this.#fillFd, done));
    } finally {
      await call((done) => fs.close(this.#fillFd, done));
      await call((done) => fs.close(this.#fd, done));
    }
  }
}

/** Undefined when nothing is there. */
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
