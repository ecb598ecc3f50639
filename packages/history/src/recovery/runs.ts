// The log has no recursive delete, only single ones. This groups those of each session into runs.

import { errorCodes, parentPath } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import type { Revision, TxnInfo } from '../nodes.ts';
import { commonAncestor } from '../scope.ts';
import { withPiece } from './pieces.ts';
import type { Piece, Stretch } from './pieces.ts';

/** The longest pause within a run, and within an entry of the list of deletions. */
export const pauseMs = { run: 3000, entry: 10_000 } as const;
/** A recursive delete is fast, so a run earns its pauses with its deletes. Slow, deliberate ones cannot chain. */
const slackMs = { first: 900, perDelete: 100 };
/** zkCli's deleteall sends multis of 1,000 deletes, which fail if a node is gone. Consumers send far smaller ones. */
const bulkParts = 200;
/** A session's older runs are merged, so that memory follows the sessions and not their deletes. The rules see this. */
const runsMax = 10;
const [runBytes, pieceBytes, siblingsBytes] = [700, 300, 200];

export const isNumbered = (path: string): boolean => /\d{10}$/.test(path);
const topLevelOf = (path: string): string => path.split('/', 2)[1];

/** Deletes of one session that can be one recursive delete: it did not pause, write, or list a parent again. */
export class Run {
  readonly deleter: Deleter;
  readonly first: TxnInfo;
  last: TxnInfo;
  /** That of its last delete. */
  stretch: Stretch;
  nodes = 0;
  missing = 0;
  /** The time by which its next delete must follow. */
  deadline: number;
  /** The deleted nodes whose parent it left, and those of them that are not sequential. */
  roots = 0;
  namedRoots = 0;
  /** The sequential nodes that it deleted after a later sibling. */
  reversals = 0;
  hasSubtree = false;
  reachedTop = false;
  hasFailed = false;
  endsInWrite = false;
  wasRestored = false;
  wasRecreated = false;
  /** The user has named it. */
  isPinned = false;
  /** The run that counts its nodes since a merge, which may be itself. */
  mergedInto: Run | undefined;
  /** Only in a run that has absorbed others: all of them, oldest first. No rule reads these. */
  pieces: readonly Piece[] | undefined;

  constructor(deleter: Deleter, txn: TxnInfo, stretch: Stretch = { first: txn, last: txn, nodes: 0 }) {
    this.deleter = deleter;
    this.stretch = stretch;
    this.first = this.last = txn;
    this.deadline = txn.time + slackMs.first;
  }

  /** A guess that this is ordinary traffic. It ranks and stops, but never adds a delete to a plan. */
  get seemsConsumed(): boolean {
    if (this.first.session === 0n || this.first.cause === 'restore') return true;
    return (
      !this.reachedTop && (this.deleter.takesArrivals || (this.namedRoots === 0 && 4 * this.reversals <= this.roots))
    );
  }

  get asPiece(): Piece {
    const { first, last, stretch, nodes, missing } = this;
    return { first, last, stretch, nodes, missing, merged: this.mergedInto !== undefined };
  }

  /** The piece that counts its nodes since a merge. */
  get piece(): Piece | undefined {
    return this.mergedInto?.pieces?.findLast(({ first }) => first.zxid <= this.first.zxid);
  }

  /** Notes that a node which it deleted exists again. */
  returned(cause: TxnInfo['cause']): void {
    const { piece, mergedInto: run = this } = this;
    if (piece !== undefined) piece.missing--;
    run.missing--;
    run.wasRestored ||= cause === 'restore';
    run.wasRecreated ||= cause !== 'restore';
  }

  absorb(later: Run): void {
    this.pieces = withPiece(this.pieces ?? [this.asPiece], later.asPiece);
    for (const count of ['nodes', 'missing', 'namedRoots'] as const) this[count] += later[count];
    for (const flag of ['hasSubtree', 'hasFailed', 'wasRestored', 'wasRecreated'] as const) this[flag] ||= later[flag];
    if (this.deleter.blocked === later) this.deleter.blocked = this;
    this.last = later.last;
    this.stretch = later.stretch;
    this.mergedInto = later.mergedInto = this;
  }
}

/** A session's deletes below one top-level node, without a long pause or a write. The list of deletions joins them. */
export interface Series {
  readonly previous: number;
  missing: number;
}

/** A session, during one incarnation of the searched path. */
class Deleter {
  readonly incarnation: number;
  readonly runs: Run[] = [];
  readonly series = new Map<string, Series>();
  /** The run that failed, until the session deletes `emptying`, the common parent of its latest deletes. */
  blocked: Run | undefined;
  emptying: string | undefined;
  hasListedAgain = false;
  /** Its deletes of nodes that were created after its first delete, less those of older nodes. */
  newerBalance = 0;

  constructor(incarnation: number) {
    this.incarnation = incarnation;
  }

  get takesArrivals(): boolean {
    return this.hasListedAgain || this.newerBalance > 0;
  }
}

/** A deleted node, with the descendants that its series deleted. */
export interface Subtree {
  readonly run: Run;
  readonly series: Series;
  /** The zxid before the first of the deletes. */
  readonly previous: number;
  readonly nodes: number;
}

/** The sums of a session's deletes of one node's children. */
interface Siblings extends Subtree, Pick<Run, 'roots' | 'namedRoots'> {
  readonly listedAt: number;
  readonly lastPath: string;
}

export class RunTracker {
  readonly #top: string;
  readonly #pinned: number | undefined;
  readonly #deleters = new Map<SessionId, Deleter>();
  readonly #byParent = new Map<string, Map<Deleter, Siblings>>();
  #incarnation = 0;
  readonly runs = new Set<Run>();
  /** An estimate of its memory. */
  bytes = 0;

  constructor(top: string, pinned: number | undefined) {
    this.#top = top;
    this.#pinned = pinned;
  }

  wrote({ txn, path }: Revision): void {
    const run = this.#deleters.get(txn.session)?.runs.at(-1);
    if (run && run.last.zxid < txn.zxid && run.deleter.series.delete(topLevelOf(path))) run.endsInWrite = true;
  }

  /** The log has no path for a failure, so only its time links it to a run. */
  failed(session: SessionId, code: number, parts: number, time: number): void {
    const run = this.#deleters.get(session)?.runs.at(-1);
    if (run === undefined || time - run.last.time > pauseMs.entry) return;
    const isRefused = code === errorCodes.NotEmpty || code === errorCodes.NoAuth;
    if (!isRefused && (code !== errorCodes.NoNode || parts < bulkParts)) return;
    run.hasFailed = true;
    run.deleter.blocked = run;
  }

  /**
   * Adds a delete that belongs to the range of its run, but is not counted.
   * @param listedAt the zxid at which the session listed the parent, if it must have listed it again since
   */
  extend(txn: TxnInfo, listedAt = 0): Run {
    const startsRun = listedAt > 0;
    const deleter = this.#deleterOf(txn.session);
    const { runs } = deleter;
    let run = runs.at(-1);
    // The server's own deletes are unrelated to each other.
    const time = txn.session === 0n ? Infinity : txn.time;
    if (run && time - run.last.time > pauseMs.entry) deleter.series.clear();
    if (!run || (run.last.zxid < txn.zxid && (time > run.deadline || run.endsInWrite || startsRun))) {
      // A listing from before the stretch belongs to an earlier delete of the session.
      const continues =
        run && time - run.last.time <= pauseMs.run && !run.endsInWrite && listedAt < run.stretch.first.zxid;
      run = new Run(deleter, txn, continues ? run?.stretch : undefined);
      runs.push(run);
      this.runs.add(run);
      if (runs.length > runsMax) this.#mergeOldest(runs);
      else this.bytes += runBytes;
    }
    run.last = run.stretch.last = txn;
    run.deadline = Math.min(run.deadline + slackMs.perDelete, txn.time + pauseMs.run);
    run.isPinned ||= txn.zxid === this.#pinned;
    return run;
  }

  deleted({ txn, path, before }: Revision): Subtree {
    const [deleter, parent] = [this.#deleterOf(txn.session), parentPath(path)];
    if (path === deleter.emptying) deleter.blocked = deleter.emptying = undefined;
    else deleter.emptying = commonAncestor(deleter.emptying ?? parent, parent);
    const family = this.#byParent.get(parent) ?? new Map<Deleter, Siblings>();
    const [siblings, children] = [family.get(deleter), this.#byParent.get(path)?.get(deleter)];
    const isNew = before!.czxid > (siblings?.listedAt ?? Infinity);
    // A recursive delete lists a parent again only after it has failed.
    const hasListedAgain = isNew && deleter.blocked === undefined;
    const run = this.extend(txn, hasListedAgain ? siblings!.listedAt : 0);
    deleter.hasListedAgain ||= hasListedAgain;
    deleter.newerBalance += before!.czxid > deleter.runs[0].first.zxid ? 1 : -1;
    const series = deleter.series.get(topLevelOf(path)) ?? { previous: txn.previous, missing: 0 };
    deleter.series.set(topLevelOf(path), series);

    const ofSeries = (sums?: Siblings) => (sums?.series === series ? sums : { previous: txn.previous, nodes: 0 });
    const ofRun = (sums?: Siblings) => (sums?.run === run ? sums : { roots: 0, namedRoots: 0, lastPath: '' });
    const [{ previous }, nodes] = [ofSeries(children), ofSeries(children).nodes + 1];
    const [{ roots, namedRoots, lastPath }, named] = [ofRun(siblings), Number(!isNumbered(path))];
    run.nodes++;
    run.stretch.nodes++;
    run.roots += 1 - ofRun(children).roots;
    run.namedRoots += named - ofRun(children).namedRoots;
    // A priority queue is in the order of names, and other queues in that of numbers.
    if (named === 0 && path < lastPath && path.slice(-10) < lastPath.slice(-10)) run.reversals++;
    run.hasSubtree ||= nodes > 1;
    run.reachedTop ||= path === this.#top;
    if (path === this.#top) this.#incarnation++;
    family.set(deleter, {
      run,
      series,
      previous: Math.min(previous, ofSeries(siblings).previous),
      nodes: ofSeries(siblings).nodes + nodes,
      roots: roots + 1,
      namedRoots: namedRoots + named,
      listedAt: siblings === undefined || isNew ? txn.zxid : siblings.listedAt,
      lastPath: path,
    });
    this.bytes += siblingsBytes * (Number(siblings === undefined) - (this.#byParent.get(path)?.size ?? 0));
    this.#byParent.set(parent, family).delete(path);
    return { run, series, previous, nodes };
  }

  #mergeOldest(runs: Run[]): void {
    const at = runs.findIndex((one, index) => !one.isPinned && !runs[index + 1].isPinned);
    const [earlier, later] = [runs[at], runs[at + 1]];
    const piecesBefore = earlier.pieces?.length ?? 0;
    earlier.absorb(later);
    this.bytes += pieceBytes * (earlier.pieces!.length - piecesBefore);
    runs.splice(at + 1, 1);
    this.runs.delete(later);
  }

  #deleterOf(session: SessionId): Deleter {
    const known = this.#deleters.get(session);
    if (known?.incarnation === this.#incarnation) return known;
    const deleter = new Deleter(this.#incarnation);
    deleter.hasListedAgain = known?.takesArrivals === true;
    this.#deleters.set(session, deleter);
    return deleter;
  }
}
