// The index of one log file: its blocks of verified records, with their zxids and path filters. It is built in small
// steps, by whoever needs it first, and grows with the file.

import type { Stats } from 'node:fs';
import { LogScanner, isEpochStart, logFileHeader, logHeaderBytes, markBytes } from '@corral/core/storage';
import { timeShare } from '@corral/platform';
import { readIndex, writeIndex } from './log-index-file.ts';
import type { Block, Stamp } from './log-index-file.ts';
import { fieldAt, isRecord, longAt, noRecords, recordEnd, runBytes, viewOf } from './log-records.ts';
import { FilterBuilder, addKeys } from './path-filter.ts';

export interface LogFile {
  readonly path: string;
  readonly zxid: number;
  /** False for the newest log, which may still grow. */
  readonly isFinished: boolean;
}

export interface OpenLog extends LogFile {
  readonly stats: Stats;
  /** Shorter only at the end of the file. */
  read(offset: number, length: number, into?: Buffer): Promise<Buffer>;
}

const stepBytes = 256 << 10;
const recordsPerSlice = 128;
/** After damage, the next record is searched within this distance. */
const searchBytes = 4 << 20;
/** As in recovery, a longer record counts as damage. */
const recordBytesMax = 1 << 28;
/** The index of a growing log is stored again once it lacks this much of the log, and a multiple of its weight. */
const unsaved = { bytes: 1 << 20, weights: 2 };
/** Memory of a block apart from its filter. */
const blockWeight = 300;

/** Why indexing stopped: at a record after `upTo`, at bytes that are not a whole record, or at the end of a slice. */
type Stop = 'later' | 'unreadable' | 'slice';

export const isDamage = ({ offset, end }: Block): boolean => offset === end;

/** The buffer of the last step. Fresh ones would cause a full garbage collection for every 64 MiB of log. */
let spareBuffer: Buffer | undefined;

async function withStepBuffer(work: (buffer: Buffer) => Promise<void>): Promise<void> {
  const buffer = spareBuffer ?? Buffer.allocUnsafe(stepBytes);
  spareBuffer = undefined;
  await work(buffer);
  spareBuffer = buffer;
}

export class LogIndex {
  readonly blocks: Block[];
  /** Estimated memory in bytes. */
  weight: number;
  /** The time that indexing has had the thread. */
  workMs = 0;
  readonly #filter = new FilterBuilder();
  /** Set once all of a finished log is indexed. */
  #stamp: Stamp | undefined;
  /** The offset at which indexing continues, and the last zxid before it. */
  #offset: number;
  #last: number;
  /** The offset up to which the index file covers the log; Infinity if that file is final. */
  #saved: number;
  #growing: Promise<unknown> = Promise.resolve();

  constructor(blocks: Block[] = [], stamp?: Stamp) {
    this.blocks = blocks;
    this.weight = blocks.reduce((sum, { filter }) => sum + blockWeight + (filter?.length ?? 0), 4096);
    this.#stamp = stamp;
    this.#offset = blocks.at(-1)?.end ?? logHeaderBytes;
    this.#last = blocks.findLast((block) => !isDamage(block))?.last ?? -1;
    this.#saved = stamp === undefined ? this.#offset : Infinity;
  }

  /** The stored index of a log, or an empty one if that is unusable. */
  static async load(log: OpenLog): Promise<LogIndex> {
    const stored = await readIndex(log.path);
    const index = new LogIndex(stored?.blocks, stored?.stamp);
    return (await index.describes(log)) ? index : new LogIndex();
  }

  /** False if the log was truncated or replaced since it was indexed. */
  async describes(log: OpenLog): Promise<boolean> {
    const { size, mtimeMs } = log.stats;
    if (this.#stamp !== undefined) return this.#stamp.size === size && this.#stamp.mtimeMs === mtimeMs;
    const block = this.blocks.findLast((one) => !isDamage(one));
    if (block === undefined) return true;
    const { offset, end, last, checksum } = block;
    const view = viewOf(await log.read(offset, end - offset));
    if (view.byteLength < end - offset || view.getUint32(fieldAt.checksum) !== checksum) return false;
    for (let at = 0; at + fieldAt.body < view.byteLength && recordEnd(view, at) > at; at = recordEnd(view, at))
      if (longAt(view, at + fieldAt.zxid) === last) return true;
    return false;
  }

  /** Indexes some more records, up to the zxid `upTo`: later ones may be half written. False if there are none. */
  step(log: OpenLog, upTo: number): Promise<boolean> {
    const before = this.#offset;
    const done = this.#growing.then(async () => {
      if (this.#offset === before && this.#stamp === undefined && this.#last < upTo)
        await withStepBuffer((buffer) => this.#step(log, upTo, buffer));
      return this.#offset > before;
    });
    this.#growing = done.catch(() => undefined);
    return done;
  }

  /** Writes the index file, if that saves later readers enough work. */
  async save(log: OpenLog): Promise<void> {
    const stamp = this.#stamp;
    const threshold = stamp === undefined ? Math.max(unsaved.bytes, this.weight * unsaved.weights) : 0;
    if (this.#offset <= runBytes || this.#offset - this.#saved < threshold) return;
    this.#saved = stamp === undefined ? this.#offset : Infinity;
    await writeIndex(log.path, { stamp, blocks: this.blocks }, log.stats.mode & 0o666);
  }

  async #step(log: OpenLog, upTo: number, buffer: Buffer): Promise<void> {
    const offset = this.#offset;
    let bytes = await log.read(offset, stepBytes, buffer);
    const length = bytes.length > fieldAt.body ? recordEnd(viewOf(bytes), 0) : 0;
    if (length > bytes.length && length <= Math.min(recordBytesMax, log.stats.size - offset))
      bytes = await log.read(offset, length);
    // A Buffer would make the checksum code of the write path polymorphic.
    const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    let stop: Stop = 'slice';
    while (stop === 'slice') {
      await timeShare.slice('files');
      stop = this.#timed(() => this.#addRecords(plain.subarray(this.#offset - offset), upTo));
    }
    if (stop === 'later' || this.#offset > offset) return;
    // Unless the next record is known to be durable, these bytes may be a write in flight.
    if (!log.isFinished && (upTo < log.zxid || isEpochStart(upTo))) return;
    const rest = bytes.subarray(markBytes);
    if (!rest.equals(Buffer.alloc(rest.length))) await this.#skipDamage(log);
    if (this.#offset > offset || !log.isFinished) return;
    this.#seal();
    this.#stamp = { size: log.stats.size, mtimeMs: log.stats.mtimeMs };
  }

  #timed<T>(work: () => T): T {
    const began = performance.now();
    const result = work();
    this.workMs += performance.now() - began;
    return result;
  }

  #addRecords(bytes: Uint8Array, upTo: number): Stop {
    const [view, base] = [viewOf(bytes), this.#offset];
    let block = this.blocks.at(-1);
    for (let at = 0, count = 0; isRecord(bytes, view, at); at = this.#offset - base) {
      if (count++ === recordsPerSlice) return 'slice';
      const zxid = longAt(view, at + fieldAt.zxid);
      if (zxid > upTo) return 'later';
      if (zxid < this.#last) break;
      const end = base + recordEnd(view, at);
      const isNew = zxid > this.#last && (zxid > this.#last + 1 || end - (block?.offset ?? 0) > runBytes);
      if (block === undefined || block.filter !== undefined || isNew)
        block = this.#begin(zxid, view.getUint32(at + fieldAt.checksum));
      block.end = this.#offset = end;
      block.last = this.#last = zxid;
      block.timeMax = Math.max(block.timeMax, longAt(view, at + fieldAt.time));
      addKeys(view, at, this.#filter);
    }
    return 'unreadable';
  }

  /** Lets recovery's scanner tell damage from a torn write, and moves on to the next intact record. */
  async #skipDamage(log: OpenLog): Promise<void> {
    const offset = this.#offset;
    const bytes = await log.read(offset, searchBytes);
    const read = (at: number, length: number): Uint8Array =>
      at < offset ? logFileHeader() : new Uint8Array(bytes.subarray(at - offset, at - offset + length));
    const scanner = new LogScanner({ size: offset + bytes.length, read }, offset);
    if (this.#timed(() => scanner.next()) !== undefined) return;
    const { ending } = scanner;
    if (ending.kind !== 'damaged') return;
    if (this.blocks.at(-1)?.offset !== offset) this.#begin(Math.max(log.zxid, this.#last + 1), 0).filter = noRecords;
    this.#offset = ending.next?.offset ?? offset;
  }

  #begin(first: number, checksum: number): Block {
    this.#seal();
    const offset = this.#offset;
    const block = { offset, first, checksum, end: offset, last: first, timeMax: -Infinity, filter: undefined };
    this.blocks.push(block);
    return block;
  }

  #seal(): void {
    const block = this.blocks.at(-1);
    if (block === undefined || block.filter !== undefined) return;
    block.filter = this.#filter.take();
    this.weight += blockWeight + block.filter.length;
  }
}
