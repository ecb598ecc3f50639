// Reads committed transactions from the log in pages, which all change streams of a server share. A stream holds one
// page at a time, so nothing queues up for a slow reader.

import { setTimeout as sleep } from 'node:timers/promises';
import { accessPath, readTxnPayload } from '@corral/core';
import type { LogRecord, Txn } from '@corral/core';
import type { Gap } from '@corral/history';
import { readCommitted } from '@corral/member';
import type { Pace, Steps } from '@corral/member';
import type { Call } from '../context/call.ts';
import type { NodeChange, ResetReason } from './events.ts';
import type { Position } from './position.ts';

const pageBytes = 512 << 10;
const pagesCached = 4;
const pollMs = 50;

/** A transaction that changed nodes. */
export interface Entry extends Position {
  readonly changes: readonly NodeChange[];
  /** Set if `changes` is incomplete for a reader, who then gets a `reset` event and must read the nodes again. */
  readonly reset: ResetReason | undefined;
}

/** The transactions with `after < zxid <= end.zxid`. */
export interface Page {
  readonly after: number;
  readonly end: Position;
  readonly entries: readonly Entry[];
  /** This page's transactions, grouped by the root paths of the change streams that were open when it was read. */
  readonly byPath: ReadonlyMap<string, readonly Entry[]>;
  /** True if the page ended at the last committed transaction when it was read. */
  readonly isLast: boolean;
  /** The text of this page for readers that may see everything, by format, position and path. */
  readonly rendered: Map<string, Promise<Buffer>>;
}

/** The result of reading a page of the log. `retry`: the server's files or role changed during the read. */
type Read = Page | Gap | 'retry' | 'foreign';

/** The cache of log pages for change streams. Valid until the server replaces its tree, as after a TRUNC or SNAP. */
export class Pages {
  readonly #readers = new Set<{ readonly path: string }>();
  readonly #cached: Page[] = [];
  #reading: Promise<unknown> = Promise.resolve();
  #tick: Promise<void> | undefined;

  /** Resolves at the next poll of the log. All idle change streams wake together, so that they share one read. */
  tick(): Promise<void> {
    return (this.#tick ??= sleep(pollMs).then(() => void (this.#tick = undefined)));
  }

  /** The log page with the transaction that follows `zxid`. Reads run one at a time, to leave the disk to the log. */
  after(zxid: number, call: Call): Promise<Read> {
    const cached = (): Page | undefined => this.#cached.find(({ after, end }) => after <= zxid && zxid < end.zxid);
    const found = cached();
    if (found !== undefined) return Promise.resolve(found);
    const read = this.#reading.then(async () => cached() ?? (await this.#read(zxid, call)));
    this.#reading = read.then(
      () => undefined,
      () => undefined,
    );
    return read;
  }

  /** Registers a change stream on `path` until `signal` aborts. */
  open(path: string, signal: AbortSignal): void {
    const reader = { path };
    this.#readers.add(reader);
    signal.addEventListener('abort', () => {
      this.#readers.delete(reader);
      if (this.#readers.size === 0) this.#cached.length = 0;
    });
  }

  async #read(after: number, call: Call): Promise<Read> {
    const log = await readCommitted(call.host, call.facts, after, pageBytes);
    if (log === undefined || log.reach === 'behind') return 'retry';
    if (log.reach !== 'follows') return log.gap ?? 'foreign';
    const start = { history: log.history, zxid: after, time: 0 };
    const { entries, last } = await call.scans.run((pace) => decode(log.records, start, pace));
    // Without a transaction, the server's last zxid is the start of an epoch.
    const end = last.zxid === after ? { ...start, zxid: log.lastZxid } : last;
    const paths = Array.from(this.#readers, ({ path }) => path).filter((path) => path !== '/');
    const byPath = await call.scans.run((pace) => sortByPath(entries, paths, pace));
    const page = { after, end, entries, byPath, isLast: end.zxid === log.lastZxid, rendered: new Map() };
    if (this.#cached.push(page) > pagesCached) this.#cached.shift();
    return page;
  }
}

function* decode(
  records: readonly LogRecord[],
  start: Position,
  pace: Pace,
): Steps<{ entries: Entry[]; last: Position }> {
  const entries: Entry[] = [];
  let end = start;
  for (const { zxid, bytes, start: at, payloadEnd } of records) {
    if (zxid === start.zxid) continue;
    const { header, txn } = readTxnPayload(bytes, at, payloadEnd, 'inPlace');
    const changes = changesOf(txn);
    const entry = { history: start.history, zxid, time: header.time, changes, reset: resetOf(txn, changes) };
    if (changes.length > 0 || entry.reset !== undefined) entries.push(entry);
    end = entry;
    if (pace.isDue(50 + 50 * changes.length)) yield;
  }
  return { entries, last: { history: end.history, zxid: end.zxid, time: end.time } };
}

/** Groups transactions by the change streams' root paths in one pass, which costs far less than a pass per stream. */
function* sortByPath(entries: readonly Entry[], paths: readonly string[], pace: Pace): Steps<Page['byPath']> {
  const byPath = new Map(paths.map((path): [string, Entry[]] => [path, []]));
  const lengths = [...new Set(paths.map(({ length }) => length))];
  for (const entry of paths.length === 0 ? [] : entries) {
    if (entry.reset !== undefined) for (const list of byPath.values()) list.push(entry);
    for (const { path } of entry.changes) {
      for (const length of lengths) {
        const list = path.length === length || path[length] === '/' ? byPath.get(path.slice(0, length)) : undefined;
        if (list !== undefined && list.at(-1) !== entry) list.push(entry);
      }
      if (pace.isDue(10)) yield;
    }
  }
  return byPath;
}

const isChange = (txn: Txn): txn is NodeChange =>
  txn.kind === 'setData' || txn.kind === 'create' || txn.kind === 'delete' || txn.kind === 'setAcl';

function changesOf(txn: Txn): NodeChange[] {
  if (isChange(txn)) return [txn];
  if (txn.kind === 'multi') return txn.parts.some(({ kind }) => kind === 'error') ? [] : txn.parts.filter(isChange);
  if (txn.kind !== 'closeSession') return [];
  return (txn.paths ?? []).map((path) => ({ kind: 'delete', code: 2, path }));
}

function resetOf(txn: Txn, changes: readonly NodeChange[]): ResetReason | undefined {
  if (txn.kind === 'closeSession' && txn.paths === null) return 'sessionEnd';
  return changes.some(({ path }) => path === accessPath) ? 'access' : undefined;
}
