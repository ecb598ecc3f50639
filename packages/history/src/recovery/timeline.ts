// The deletes that a restore leaves out, as a timeline from which a person chooses.

import { parentPath } from '@corral/protocol';
import type { Choice } from './choice.ts';
import { groupMin } from './delete-log.ts';
import type { DeleteLog } from './delete-log.ts';
import type { Doubt } from './doubts.ts';
import { singleSize } from './pieces.ts';
import type { Piece, Stretch } from './pieces.ts';
import { rangeText, unconsumedText } from './ranges.ts';
import type { Deletes } from './ranges.ts';
import type { Run } from './runs.ts';

interface Entry extends Deletes {
  readonly reason: 'consumed' | 'separate' | 'excluded';
  /** Why they may belong to the reverted delete. Nothing is written until they are included or excluded. */
  readonly doubt: Doubt | undefined;
  readonly seemsConsumed: boolean;
  /** True if they are several runs, which may be unrelated. */
  readonly merged: boolean;
  /** True if a client has recreated some of the nodes, so that their restore may need more decisions. */
  readonly wasRecreated: boolean;
  /** The missing nodes, and the known paths of them, newest first. */
  readonly nodes: number;
  readonly paths: readonly string[];
  /** The size of its largest single delete, or 0 if that is among the small ones that were merged. */
  readonly peak: number;
  readonly stretch: Stretch;
}

export interface LeftOut extends Entry {
  readonly tops: readonly string[];
  /** The range of all deletes from this one on that do not seem consumed, if there are later ones. */
  readonly onward: string | undefined;
  /** The slow delete of which this entry may be a piece. */
  readonly whole: { readonly range: string; readonly nodes: number } | undefined;
  /** A timeline with room for N entries shows those whose rank is below N. */
  readonly rank: number;
}

export const nodesIn = (entries: readonly LeftOut[]): number => entries.reduce((sum, { nodes }) => sum + nodes, 0);

/** The paths whose parent is not among them, those of subtrees first. */
export function topsOf(paths: readonly string[]): string[] {
  const all = new Set(paths);
  const parents = new Set(paths.map(parentPath));
  const tops = [...all].filter((path) => !all.has(parentPath(path)));
  return tops.sort((a, b) => Number(parents.has(b)) - Number(parents.has(a)));
}

/** Only a trickle of queue items is joined: any other run may be an accident, which needs its own entry. */
export const isTrickle = (run: Run): boolean =>
  run.seemsConsumed &&
  !run.hasSubtree &&
  (run.first.session === 0n || (run.namedRoots === 0 && (run.nodes < groupMin || run.mergedInto !== undefined)));

/** What stays missing of a piece. */
interface Remainder {
  readonly run: Run;
  readonly piece: Piece;
  nodes: number;
  readonly paths: string[];
}

/** Deletes that are no larger than any other of their session gain nothing from entries of their own. */
function hidesLargerDelete(run: Run): boolean {
  const others = run.deleter.runs.filter((other) => other !== run);
  return others.some(({ missing }) => missing < peakOf(run));
}

const peakOf = ({ pieces = [] }: Run): number => Math.max(0, ...pieces.map(singleSize));

/** In the order of their ends. A run in doubt stays whole, because a decision on a piece would settle all of it. */
function remaindersOf(log: DeleteLog, { doubts }: Choice, returns: (path: string) => boolean): Remainder[] {
  const remainders = new Map<Run | Piece | undefined, Remainder>();
  const add = (key: Run | Piece, run: Run, piece: Piece): void => {
    if (piece.nodes > 0) remainders.set(key, { run, piece, nodes: piece.missing, paths: [] });
  };
  for (const run of log.runs) {
    if (hidesLargerDelete(run) && doubts?.has(run) !== true) for (const piece of run.pieces!) add(piece, run, piece);
    else add(run, run, run.asPiece);
  }
  for (const { path, run } of log.missing.reverse()) {
    const left = remainders.get(run.piece) ?? remainders.get(run.mergedInto ?? run)!;
    if (returns(path)) left.nodes--;
    else left.paths.push(path);
  }
  return [...remainders.values()].sort((a, b) => a.piece.last.zxid - b.piece.last.zxid);
}

function entriesOf(log: DeleteLog, choice: Choice, returns: (path: string) => boolean): Entry[] {
  const { ranges, doubts, withheld } = choice;
  const entries = new Set<Entry>();
  const trickles = new Map<Run['deleter'], Entry>();
  for (const { run, piece, nodes, paths } of remaindersOf(log, choice, returns)) {
    const { deleter, seemsConsumed, wasRecreated } = run;
    const { first, last, stretch, merged } = piece;
    const doubt = doubts?.get(run);
    const range = ranges.of(piece).at(0);
    const earlier = trickles.get(deleter);
    trickles.delete(deleter);
    if (range?.isReverted === true && range.from <= first.zxid && range.to >= last.zxid) continue;
    if (nodes === 0 && doubt === undefined && run !== withheld) continue;
    const reason = range?.isReverted === false ? 'excluded' : seemsConsumed ? 'consumed' : 'separate';
    const peak = !merged ? nodes : doubt === undefined ? 0 : peakOf(run);
    let entry: Entry = { first, last, reason, doubt, seemsConsumed, merged, wasRecreated, nodes, peak, paths, stretch };
    const isSmall = merged || piece.nodes < groupMin || first.session === 0n;
    // A joined range would be wider than an excluded one, and so could not override it.
    const isJoinable = doubt === undefined && (range === undefined || range.to === Number.MAX_SAFE_INTEGER);
    if (isTrickle(run) && isSmall && isJoinable) {
      if (earlier !== undefined) {
        entries.delete(earlier);
        const sums = { nodes: nodes + earlier.nodes, paths: paths.concat(earlier.paths) };
        entry = { ...entry, ...sums, first: earlier.first, merged: true, peak: 0 };
      }
      trickles.set(deleter, entry);
    }
    entries.add(entry);
  }
  return [...entries].reverse();
}

/** The largest delete and the largest entry have a rank below this. */
export const roomMin = 3;

/** Takes turns among the signs of an accident, so that neither busy workers nor a long loop can hide its start. */
function ranksOf(entries: readonly Entry[]): Map<Entry, number> {
  const unconsumed = entries.filter(({ seemsConsumed, doubt }) => !seemsConsumed || doubt !== undefined);
  const older = new Map(unconsumed.map((entry, at) => [entry, unconsumed.at(at + 1)]));
  const parentOf = (entry?: Entry): string => parentPath(entry?.paths.at(0) ?? '/');
  // A pause counts in proportion to the time that the deletes after it took.
  const pauseBefore = (entry: Entry): number =>
    (entry.first.time - (older.get(entry)?.last.time ?? entry.first.time)) /
    (unconsumed[0].last.time - entry.first.time + 1000);
  const newestOfSession = new Map(entries.toReversed().map((entry) => [entry.last.session, entry]));
  const orders = [
    unconsumed.toSorted((a, b) => Number(a.doubt === undefined) - Number(b.doubt === undefined)),
    entries.toSorted((a, b) => b.peak - a.peak || b.nodes - a.nodes),
    // A slow delete may be all in one merged entry.
    entries.toSorted((a, b) => b.nodes - a.nodes).slice(0, 1),
    unconsumed.toSorted((a, b) => pauseBefore(b) - pauseBefore(a)),
    unconsumed.filter((entry) => older.get(entry) === undefined || parentOf(entry) !== parentOf(older.get(entry))),
    entries.filter((entry) => entry.seemsConsumed && newestOfSession.get(entry.last.session) === entry),
  ];
  const ranked = new Set(entries.flatMap((_, turn) => orders.flatMap((order) => order.at(turn) ?? [])));
  return new Map([...ranked].map((entry, rank) => [entry, rank]));
}

/** Newest first. `returns` tells whether the plan brings a path back. */
export function timelineOf(log: DeleteLog, choice: Choice, returns: (path: string) => boolean): LeftOut[] {
  const entries = entriesOf(log, choice, returns);
  const ranks = ranksOf(entries);
  const newest = entries.find(({ seemsConsumed }) => !seemsConsumed);
  const end = log.runs.findLast(({ seemsConsumed }) => !seemsConsumed)?.last;
  return entries.map((entry) => {
    const { first, last, stretch } = entry;
    const hasLater = newest !== undefined && newest.last.zxid > last.zxid;
    const isPiece = stretch.first.zxid < first.zxid || stretch.last.zxid > last.zxid;
    return {
      ...entry,
      tops: topsOf(entry.paths),
      onward: hasLater ? unconsumedText({ first, last: end! }) : undefined,
      whole: isPiece ? { range: rangeText(stretch), nodes: stretch.nodes } : undefined,
      rank: ranks.get(entry)!,
    };
  });
}
