// The log has no recursive delete, only single ones. This groups them into runs, and tells a recursive delete from an
// application that consumes its own nodes.

import { errorCodes, parentPath } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import type { Revision, TxnInfo } from '../nodes.ts';

/** The longest pause within a run. */
export const pauseMs = 10_000;
/** A consumer works between its deletes, so it averages more than this for each. */
const workMs = 500;
/** zkCli's deleteall sends multis of 1,000 deletes. Consumers send far smaller ones. */
const bulkParts = 200;
/** An application's cleanup also meets NotEmpty, but after fewer deletes than this. */
const cleanupNodesMax = 20;
/** An operator may write and then delete in one shell. An application rarely ends its writes with this many deletes. */
const burstMin = 50;
const sessionsMax = 20_000;
const parentsMax = 10_000;

export const isNumbered = (path: string): boolean => /\d{10}$/.test(path);
export const topLevelOf = (path: string): string => path.split('/', 2)[1];

/** A session's activity in the searched subtree. */
interface Habits {
  writes: boolean;
  writesAfterDeletes: boolean;
  /** How often it deleted a child that was created after it had listed the parent. */
  arrivals: number;
  runs: number;
}

/** Consecutive deletes of one session, without a long pause or another write of that session. */
export interface Run {
  readonly habits: Readonly<Habits>;
  readonly first: TxnInfo;
  last: TxnInfo;
  /** The zxid of the last restore before the run. */
  readonly restoredAt: number;
  nodes: number;
  /** The nodes that were neither sequential, nor deleted with a sequential ancestor. */
  named: number;
  /** The sequential nodes that were deleted after a later sibling. */
  reversals: number;
  hasBulkMulti: boolean;
  /** It failed as a recursive delete does when another client writes. */
  wasBlocked: boolean;
  /** It deleted the searched path itself. */
  reachedTop: boolean;
}

/** A session's deletes of the children of one node. */
interface Siblings {
  listedAt: number;
  lastPath: string;
  lastCzxid: number;
  /** Their share of `run.named`. */
  named: number;
  run: Run;
}

interface Deleter {
  readonly habits: Habits;
  readonly parents: Map<string, Siblings>;
  run: Run | undefined;
  topLevel: string;
  /** The deletes of its latest transaction. */
  parts: number;
  wasBlocked: boolean;
}

/**
 * `certain` and `likely` runs look like a part of a recursive delete, and a `single` one may be. The application's
 * own deletes are `routine`, and so are the server's, of containers and TTL nodes.
 */
export function shapeOf(run: Run): 'certain' | 'likely' | 'single' | 'routine' {
  const { habits, first, last, nodes } = run;
  if (first.session === 0n || first.cause === 'restore') return 'routine';
  if (run.reachedTop && !habits.writesAfterDeletes) return 'certain';
  if (habits.arrivals >= 2) return 'routine';
  if (run.wasBlocked && (!habits.writesAfterDeletes || nodes > cleanupNodesMax)) return 'certain';
  if (habits.writesAfterDeletes || (habits.writes && run.named < burstMin && !run.hasBulkMulti)) return 'routine';
  if (habits.runs > 3 || (nodes >= 5 && last.time - first.time > workMs * nodes)) return 'routine';
  if (run.named === 0 && !run.hasBulkMulti && 4 * run.reversals <= nodes) return 'routine';
  return nodes > 1 ? 'likely' : 'single';
}

/** Drops the oldest half at once, because deleting the first entry of a Map again and again takes quadratic time. */
export function trim<K>(entries: Map<K, unknown> | Set<K>, sizeMax: number): void {
  if (entries.size <= sizeMax) return;
  for (const key of entries.keys()) if (entries.size > sizeMax / 2) entries.delete(key);
}

export class RunTracker {
  /** Least recently active first. */
  readonly #deleters = new Map<SessionId, Deleter>();
  #restoredAt = 0;

  wrote({ txn, path, after }: Revision): void {
    if (txn.cause === 'restore') return void (this.#restoredAt = txn.zxid);
    const deleter = this.#deleterOf(txn.session);
    deleter.habits.writes = true;
    if (deleter.topLevel !== topLevelOf(path)) return;
    deleter.habits.writesAfterDeletes = true;
    if (after?.kind !== 'ephemeral') deleter.run = undefined;
  }

  failed(session: SessionId, code: number, parts: number): void {
    const deleter = this.#deleters.get(session);
    if (deleter?.run === undefined) return;
    if (code === errorCodes.NotEmpty || (code === errorCodes.NoNode && parts >= bulkParts))
      deleter.wasBlocked = deleter.run.wasBlocked = true;
  }

  /** Returns the run that the delete belongs to. */
  deleted(revision: Revision): Run {
    const { txn, path } = revision;
    const deleter = this.#deleterOf(txn.session);
    if (deleter.run === undefined || txn.session === 0n || txn.time - deleter.run.last.time > pauseMs)
      deleter.run = this.#newRun(deleter.habits, txn);
    const { run } = deleter;
    deleter.topLevel = topLevelOf(path);
    deleter.parts = run.nodes > 0 && run.last.zxid === txn.zxid ? deleter.parts + 1 : 1;
    run.hasBulkMulti ||= deleter.parts >= bulkParts;
    run.last = txn;
    run.nodes++;
    compareWithSiblings(deleter, run, revision);
    return run;
  }

  #newRun(habits: Habits, txn: TxnInfo): Run {
    habits.runs++;
    return {
      habits,
      first: txn,
      last: txn,
      restoredAt: this.#restoredAt,
      nodes: 0,
      named: 0,
      reversals: 0,
      hasBulkMulti: false,
      wasBlocked: false,
      reachedTop: false,
    };
  }

  #deleterOf(session: SessionId): Deleter {
    const deleter = this.#deleters.get(session) ?? {
      habits: { writes: false, writesAfterDeletes: false, arrivals: 0, runs: 0 },
      parents: new Map<string, Siblings>(),
      run: undefined,
      topLevel: '',
      parts: 0,
      wasBlocked: false,
    };
    this.#deleters.delete(session);
    trim(this.#deleters.set(session, deleter), sessionsMax);
    return deleter;
  }
}

function compareWithSiblings(
  { parents, habits, wasBlocked }: Deleter,
  run: Run,
  { txn, path, before }: Revision,
): void {
  const siblings = parents.get(parentPath(path)) ?? { listedAt: txn.zxid, lastPath: path, lastCzxid: 0, named: 0, run };
  const children = parents.get(path);
  const namedBelow = children?.run === run ? children.named : 0;
  if (siblings.run !== run) [siblings.run, siblings.named] = [run, 0];
  // A recursive delete lists the children once, and again only after it has failed.
  if (before!.czxid > siblings.listedAt && (!wasBlocked || habits.writesAfterDeletes)) {
    siblings.listedAt = txn.zxid;
    habits.arrivals++;
  }
  if (isNumbered(path)) {
    run.named -= namedBelow;
    // A priority queue is in the order of names, and other queues in that of numbers.
    const isLower = path < siblings.lastPath && path.slice(-10) < siblings.lastPath.slice(-10);
    // A restore or a recreated parent gives newer nodes lower numbers, and a consumer returns to those.
    if (isLower && before!.czxid <= siblings.lastCzxid) run.reversals += 1 + namedBelow;
  } else {
    run.named++;
    siblings.named += 1 + namedBelow;
  }
  siblings.lastPath = path;
  siblings.lastCzxid = before!.czxid;
  parents.delete(path);
  trim(parents.set(parentPath(path), siblings), parentsMax);
}
