// Replays a subtree without its data, and records its deletes. The runs are complete, and they alone decide a restore.
// The tombstones are a cache of names for lists.

import { byteText } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import type { Archive } from '../archive.ts';
import type { Revision, TxnInfo } from '../nodes.ts';
import type { Listener } from '../past-tree.ts';
import { replay } from '../replay.ts';
import type { Gap } from '../replay.ts';
import { changesScope } from '../scope.ts';
import { Dropped } from './dropped.ts';
import { RunTracker, pauseMs } from './runs.ts';
import type { Run, Subtree } from './runs.ts';

export interface Tombstone extends Subtree {
  readonly path: string;
  readonly txn: TxnInfo;
  readonly hadChildren: boolean;
  isMissing: boolean;
}

const tombstoneBytes = 400;
/** A subtree of this many nodes is never taken for a consumed item. */
export const groupMin = 10;

export class DeleteLog {
  readonly #top: string;
  readonly #shows: Listener['shows'];
  readonly #pinned: number | undefined;
  #tracker: RunTracker;
  #dropped: Dropped | undefined;
  #bytes = 0;
  #deletedAt = -Infinity;
  /** By path, oldest first. Ephemeral nodes have none, nor have those that `shows` hides. */
  readonly tombstones = new Map<string, Tombstone>();
  /** True if tombstones were dropped to save memory. */
  hasDropped = false;
  /** The zxid after which the retained history begins, if the range had no start. */
  beginsAfter = 0;

  /** `pinned` is the zxid of a delete that the user has named. */
  constructor(top: string, shows?: Listener['shows'], pinned?: number) {
    this.#top = top;
    this.#shows = shows;
    this.#pinned = pinned;
    this.#tracker = new RunTracker(top, pinned);
  }

  /** In the order of their ends. */
  get runs(): Run[] {
    return [...this.#tracker.runs].filter(({ nodes }) => nodes > 0).sort((a, b) => a.last.zxid - b.last.zxid);
  }

  get missing(): Tombstone[] {
    return [...this.tombstones.values()].filter(({ isMissing }) => isMissing);
  }

  /** Throws HistoryError if the runs do not fit into memory. */
  async read(archive: Archive, after: number | undefined, upTo: number = archive.lastZxid): Promise<Gap[]> {
    const gaps = await this.#replay(archive, after, upTo);
    if (!this.#dropped?.bytes) return gaps;
    this.#dropped.rewind();
    this.tombstones.clear();
    [this.#tracker, this.#bytes, this.#deletedAt] = [new RunTracker(this.#top, this.#pinned), 0, -Infinity];
    return this.#replay(archive, after, upTo);
  }

  #replay(archive: Archive, after: number | undefined, upTo: number): Promise<Gap[]> {
    const [hidden, owners] = [new Set<string>(), new Map<string, bigint>()];
    // Both are on the JS heap, which is smaller than a replay's memory.
    const [cacheMax, runsMax] = [archive.memoryMax / 8, archive.memoryMax].map((bytes) => Math.min(bytes, 256 << 20));
    const listener: Listener = {
      shows: (path, past) => {
        const node = past.tree.ephemeralCount > 0 ? past.tree.find(path) : -1;
        if (node >= 0 && past.tree.kind(node) === 'ephemeral') owners.set(path, past.tree.owner(node));
        if (this.#shows?.(path, past) === false) hidden.add(path);
        return true;
      },
      beginsAfter: (zxid) => void (this.beginsAfter = zxid),
      // A setData matters only shortly after a delete, where it ends a run.
      wantsSetData: (time) => time - this.#deletedAt <= pauseMs.entry,
      failed: (...failure) => this.#tracker.failed(...failure),
      changed: (revision) => {
        const isHidden = hidden.delete(revision.path);
        if (owners.get(revision.path) !== revision.txn.session) this.#add(revision, isHidden);
        owners.delete(revision.path);
        if (this.#bytes > cacheMax) this.#shrinkTo(0.75 * cacheMax);
        const runBytes = this.#tracker.bytes + (this.#dropped?.bytes ?? 0);
        if (runBytes <= runsMax) return archive.onMemory?.(this.#bytes + runBytes, 'deletes');
        const problem = `the deletes below ${this.#top} exceed ${byteText(runsMax)} of memory`;
        throw new HistoryError('tooLarge', `${problem}; use a longer path or --since`);
      },
    };
    return replay(archive, { ...changesScope(this.#top, Infinity), omitsData: true }, { after, upTo }, listener);
  }

  #add(revision: Revision, isHidden: boolean): void {
    const { txn, op, path, before, after } = revision;
    if (op === 'setAcl' || txn.cause === 'sessionEnd') return;
    const earlier = this.#takeMissing(path);
    if (earlier !== undefined) {
      earlier.series.missing--;
      earlier.run.returned(txn.cause);
    }
    if (op !== 'delete') return after!.kind === 'ephemeral' ? undefined : this.#tracker.wrote(revision);
    this.#deletedAt = txn.time;
    if (isHidden || before!.kind === 'ephemeral') return void this.#tracker.extend(txn);
    const { run, series, previous, nodes } = this.#tracker.deleted(revision);
    run.missing++;
    series.missing++;
    this.#drop(path);
    const hadChildren = before!.sequence !== 0;
    this.tombstones.set(path, { run, series, previous, nodes, path, txn, hadChildren, isMissing: true });
    this.#bytes += tombstoneBytes + path.length;
  }

  #takeMissing(path: string): Pick<Subtree, 'run' | 'series'> | undefined {
    const tombstone = this.tombstones.get(path);
    if (tombstone === undefined) return this.#dropped?.take(path);
    if (!tombstone.isMissing) return undefined;
    tombstone.isMissing = false;
    return tombstone;
  }

  /** Drops consumed items first, so that ordinary traffic cannot hide a deleted subtree. */
  #shrinkTo(bytes: number): void {
    this.hasDropped = true;
    this.#dropped ??= new Dropped(bytes);
    for (const { path, run, nodes } of this.tombstones.values())
      if (this.#bytes > bytes && nodes < groupMin && run.seemsConsumed) this.#drop(path);
    for (const path of this.tombstones.keys()) if (this.#bytes > bytes) this.#drop(path);
  }

  #drop(path: string): void {
    const tombstone = this.tombstones.get(path);
    if (tombstone?.isMissing === true) this.#dropped!.add(path, tombstone);
    if (this.tombstones.delete(path)) this.#bytes -= tombstoneBytes + path.length;
  }
}
