// Reads the transaction logs of a running server. Reads are small and asynchronous, so large logs do not block the
// event loop. Files are indexed on first use.

import { open, readdir } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import * as path from 'node:path';
import { LogScanner, logFileHeader, logFilesIn, logHeaderBytes, recordPrefixBytes, txnHeaderBytes } from '@corral/core';
import type { LogRecord, NamedFile } from '@corral/core';
import { zxidOf } from '@corral/protocol';
import { errorCode } from './node-files.ts';

/** Bytes of log records to read and decode per event loop turn. A single record may exceed this limit. */
const sliceBytes = 64 << 10;
/** Bytes per read while indexing a log. It can be large, because indexing parses only record headers. */
const indexReadBytes = 512 << 10;
/** Offset of the zxid in a record. */
const zxidAt = recordPrefixBytes + 12;
const timeAt = zxidAt + 8;

/** Whole records of one file: the bytes [offset, end) hold the zxids `first` to `last`. */
interface Extent {
  readonly offset: number;
  readonly first: number;
  end: number;
  last: number;
}

/** A range of log records together with its bytes. */
export interface Slice extends Readonly<Extent> {
  readonly file: string;
  /** A log header followed by the records, so that it parses as a log file. */
  readonly bytes: Buffer;
}

/** A zxid range: after < zxid <= upTo. */
export interface Span {
  readonly after: number;
  readonly upTo: number;
}

export class DamagedLog extends Error {
  constructor(file: string, offset: number) {
    super(`${file} cannot be read at offset ${offset}: stop the server and run corral doctor --data-dir`);
  }
}

/** The records of a slice, checked as at recovery. Throws DamagedLog. */
export function recordsOf({ file, offset, bytes }: Slice): LogRecord[] {
  const scanner = new LogScanner({ size: bytes.length, read: (at, length) => bytes.subarray(at, at + length) });
  const records: LogRecord[] = [];
  for (let record = scanner.next(); record !== undefined; record = scanner.next()) records.push(record);
  if (scanner.ending.kind !== 'clean') throw new DamagedLog(file, offset + scanner.ending.offset - logHeaderBytes);
  return records;
}

/** Maps zxids to offsets in one log file. Extended as the file grows. */
class FileIndex {
  readonly extents: Extent[] = [];
  #growing: Promise<unknown> = Promise.resolve();

  /** Indexes records up to zxid `upTo`, which must be durable: later ones may be half written. Calls are serialized. */
  extend(handle: FileHandle, upTo: number): Promise<void> {
    const done = this.#growing.then(() => this.#extend(handle, upTo));
    this.#growing = done.catch(() => undefined);
    return done;
  }

  async #extend(handle: FileHandle, upTo: number): Promise<void> {
    const buffer = Buffer.allocUnsafe(indexReadBytes);
    const { size } = await handle.stat();
    while ((this.extents.at(-1)?.last ?? 0) < upTo) {
      const offset = this.extents.at(-1)?.end ?? logHeaderBytes;
      const { bytesRead } = await handle.read(buffer, 0, buffer.length, offset);
      if (!this.#add(buffer.subarray(0, bytesRead), offset, size, upTo)) return;
    }
  }

  /** Indexes the records whose headers are in `bytes`. Returns false when there are no more records to index. */
  #add(bytes: Buffer, offset: number, size: number, upTo: number): boolean {
    let extent = this.extents.at(-1);
    let at = 0;
    while (at + recordPrefixBytes + txnHeaderBytes <= bytes.length) {
      const length = bytes.readInt32BE(at + recordPrefixBytes - 4);
      const zxid = zxidOf(bytes.readInt32BE(at + zxidAt), bytes.readUInt32BE(at + zxidAt + 4));
      const end = offset + at + recordPrefixBytes + length + 1;
      if (length < txnHeaderBytes || end > size || zxid > upTo || zxid < (extent?.last ?? 0)) return false;
      if (extent === undefined || end - extent.offset > sliceBytes)
        this.extents.push((extent = { offset: offset + at, first: zxid, end, last: zxid }));
      extent.end = end;
      extent.last = zxid;
      at = end - offset;
    }
    return at > 0;
  }
}

/** Reads the logs of one directory by zxid. Invalid once a log is truncated; `readerOf` then returns a new one. */
export class LogReader {
  readonly #dir: string;
  readonly #indexes = new Map<string, FileIndex>();

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** The transaction log files, oldest first. */
  async files(): Promise<NamedFile[]> {
    const files = logFilesIn(await readdir(this.#dir));
    const names = new Set(files.map(({ name }) => name));
    for (const name of this.#indexes.keys()) if (!names.has(name)) this.#indexes.delete(name);
    return files;
  }

  /** The zxid of the first file that begins after `time`; Infinity if there is none. Reads one header per file. */
  async firstFileAfter(time: number): Promise<number> {
    for (const { name, zxid } of await this.files()) {
      const field = Buffer.alloc(8);
      const handle = await open(path.join(this.#dir, name)).catch(() => undefined);
      try {
        await handle?.read(field, 0, field.length, logHeaderBytes + timeAt);
      } finally {
        await handle?.close();
      }
      if (field.readBigInt64BE() > time) return zxid;
    }
    return Infinity;
  }

  /**
   * Yields the runs of log records that overlap a zxid range, skipping files that are purged meanwhile. The server must
   * already have applied `span.upTo`.
   */
  async *slices(span: Span, order: 'oldest' | 'newest'): AsyncGenerator<Slice> {
    const files = (await this.files()).filter(
      ({ zxid }, i, all) => zxid <= span.upTo && (all.at(i + 1)?.zxid ?? Infinity) > span.after + 1,
    );
    for (const { name } of order === 'newest' ? files.reverse() : files) yield* this.slicesOf(name, span, order);
  }

  async *slicesOf(file: string, { after, upTo }: Span, order: 'oldest' | 'newest'): AsyncGenerator<Slice> {
    const handle = await open(path.join(this.#dir, file)).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error;
    });
    if (handle === undefined) return;
    try {
      const index = this.#indexes.get(file) ?? new FileIndex();
      this.#indexes.set(file, index);
      await index.extend(handle, upTo);
      const extents = index.extents.filter(({ first, last }) => last > after && first <= upTo);
      for (const extent of order === 'newest' ? extents.reverse() : extents) yield await read(handle, file, extent);
    } finally {
      await handle.close();
    }
  }
}

const readers = new WeakMap<object, LogReader>();

/**
 * The cached log reader for a data tree. A server replaces its tree when it truncates its log, so a reader with a stale
 * index is never reused.
 */
export function readerOf(tree: object, dir: string): LogReader {
  if (!readers.has(tree)) readers.set(tree, new LogReader(dir));
  return readers.get(tree)!;
}

async function read(handle: FileHandle, file: string, { ...extent }: Extent): Promise<Slice> {
  const length = extent.end - extent.offset;
  const bytes = Buffer.allocUnsafe(logHeaderBytes + length);
  bytes.set(logFileHeader());
  const { bytesRead } = await handle.read(bytes, logHeaderBytes, length, extent.offset);
  if (bytesRead < length) throw new DamagedLog(file, extent.offset + bytesRead);
  return { ...extent, file, bytes };
}
