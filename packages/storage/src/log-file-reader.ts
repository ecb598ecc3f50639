// Reads single log files through their indexes. Reads are small and asynchronous, so large logs do not block the event
// loop, and they leave an I/O thread for appends.

import { open } from 'node:fs/promises';
import { basename } from 'node:path';
import { timeShare } from '@corral/platform';
import type { Block } from './log-index-file.ts';
import { LogIndex, isDamage } from './log-index.ts';
import type { LogFile, OpenLog } from './log-index.ts';
import { areRecords, noRecords } from './log-records.ts';
import type { LogPiece, Span } from './log-records.ts';
import { unlessMissing } from './node-files.ts';
import { mayContain } from './path-filter.ts';
import type { Selection } from './path-filter.ts';
import { onSnapshotDisk } from './snapshot-disk.ts';

export interface LogQuery extends Span {
  /** Which end comes first; by default the oldest. */
  readonly order?: 'oldest' | 'newest';
  readonly selection?: Selection | undefined;
}

/** Limits of the indexes that stay in memory. The two last used may exceed the size. */
const cache = { bytes: 32 << 20, idleMs: 30_000 };

export class LogFileReader {
  /** The path of a log whose index stays in memory, because it is being built and its file may lag or be missing. */
  pinned: string | undefined;
  readonly #indexFiles: 'read' | 'write' | 'ignore';
  /** By path, least recently used first. */
  readonly #cached = new Map<string, { readonly index: LogIndex; readonly usedAt: number }>();

  constructor(indexFiles: 'read' | 'write' | 'ignore') {
    this.#indexFiles = indexFiles;
  }

  /** Yields the pieces that overlap a range; none if the file is purged. The log must be durable up to `upTo`. */
  async *pieces(file: LogFile, query: LogQuery): AsyncGenerator<LogPiece> {
    for await (const log of opened(file)) {
      if (yield* this.#pieces(log, await this.#indexOf(log), query)) return;
      // The log was damaged after it was indexed. Pieces may now repeat.
      if (yield* this.#pieces(log, this.#remember(log, new LogIndex()), query)) return;
      throw new Error(`${file.path} changes while it is read`);
    }
  }

  /** Indexes a file up to a zxid while `mayContinue` is true. It receives the work of each step. Returns its blocks. */
  async index(file: LogFile, upTo: number, mayContinue?: (workMs: number) => boolean): Promise<readonly Block[]> {
    for await (const log of opened(file)) {
      const index = await this.#indexOf(log);
      for (let before = index.workMs; await index.step(log, upTo); before = index.workMs) {
        if (this.#cached.get(log.path)?.index === index) this.#remember(log, index);
        if (mayContinue?.(index.workMs - before) === false) break;
      }
      if (this.#indexFiles === 'write') await index.save(log);
      return index.blocks;
    }
    return [];
  }

  /** Drops the indexes that exceed the limits of the cache. */
  trim(): void {
    let [bytes, count] = [0, 0];
    const oldest = performance.now() - cache.idleMs;
    for (const [path, { index, usedAt }] of [...this.#cached].reverse()) {
      if (path === this.pinned) continue;
      bytes += index.weight;
      if ((++count > 2 && bytes > cache.bytes) || usedAt < oldest) this.#cached.delete(path);
    }
  }

  async #indexOf(log: OpenLog): Promise<LogIndex> {
    const known = this.#cached.get(log.path)?.index;
    if (known !== undefined && (await known.describes(log))) return this.#remember(log, known);
    const loaded = this.#indexFiles === 'ignore' ? new LogIndex() : await LogIndex.load(log);
    this.trim();
    // Concurrent readers share one index, so that it is built once.
    const current = this.#cached.get(log.path)?.index;
    return this.#remember(log, current === undefined || current === known ? loaded : current);
  }

  #remember({ path }: LogFile, index: LogIndex): LogIndex {
    this.#cached.delete(path);
    this.#cached.set(path, { index, usedAt: performance.now() });
    return index;
  }

  /** Returns false if a block does not match the index. */
  async *#pieces(log: OpenLog, index: LogIndex, query: LogQuery): AsyncGenerator<LogPiece, boolean> {
    const { after, upTo, order, selection } = query;
    const { blocks } = index;
    const isBackward = order === 'newest';
    while ((isBackward || (blocks.at(-1)?.last ?? after) <= after) && (await index.step(log, upTo)));
    let at = isBackward
      ? blocks.findLastIndex(({ first }) => first <= upTo)
      : blocks.findLastIndex(({ last }) => last <= after) + 1;
    for (; at >= 0; at += isBackward ? -1 : 1) {
      // The last block may still grow.
      while (at >= blocks.length - 1 && (await index.step(log, upTo)));
      if (at >= blocks.length - 1 && log.isFinished && this.#indexFiles === 'write') await index.save(log);
      const block = blocks.at(at);
      if (block === undefined || block.first > upTo || block.last <= after) break;
      const { first, last, offset, end } = block;
      const previous = at === 0 || isDamage(blocks[at - 1]) ? undefined : blocks[at - 1].last;
      if (isDamage(block)) yield { zxid: first, reason: `${basename(log.path)} is damaged at offset ${offset}` };
      else if (maySkip(block, selection)) {
        if (!isBackward) at = lastSkipped(blocks, at, selection);
        yield { first, last: blocks[at].last, previous, bytes: noRecords };
      } else {
        const bytes = await log.read(offset, end - offset);
        await timeShare.slice('files');
        if (bytes.length < end - offset || !areRecords(bytes)) return false;
        yield { first, last, previous, bytes };
      }
    }
    return true;
  }
}

function maySkip(block: Block, selection: Selection | undefined): boolean {
  const { filter, timeMax } = block;
  if (selection === undefined || filter === undefined || isDamage(block)) return false;
  return timeMax <= (selection.laterThan ?? Infinity) && !selection.keys.some((key) => mayContain(filter, key));
}

/** The position of the last of the consecutive unselected blocks that begin at `from`. */
function lastSkipped(blocks: readonly Block[], from: number, selection: Selection | undefined): number {
  let at = from;
  while (blocks.at(at + 1)?.first === blocks[at].last + 1 && maySkip(blocks[at + 1], selection)) at++;
  return at;
}

/** Yields the open file once, unless it is missing, and closes it when the loop ends. */
async function* opened(file: LogFile): AsyncGenerator<OpenLog> {
  const handle = await onSnapshotDisk(() => open(file.path)).catch(unlessMissing);
  if (handle === undefined) return;
  const read = async (offset: number, length: number, into: Buffer = Buffer.allocUnsafe(length)): Promise<Buffer> =>
    into.subarray(0, (await onSnapshotDisk(() => handle.read(into, 0, length, offset))).bytesRead);
  try {
    yield { ...file, stats: await onSnapshotDisk(() => handle.stat()), read };
  } finally {
    await handle.close();
  }
}
