// Chooses the one run that a restore reverts by default, and finds the others on which the user must decide.

import { formatZxid } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import { groupMin } from './delete-log.ts';
import type { DeleteLog } from './delete-log.ts';
import { overlaps, rangeText, rangesOf } from './ranges.ts';
import type { Deletes, Range } from './ranges.ts';
import type { Run } from './runs.ts';

export interface Overrides {
  /** A zxid of the run to revert. */
  readonly deletion?: number | undefined;
  /** Ranges that are reverted too, and those that stay. */
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
}

type Doubt = 'unfinished' | 'sameSession';

interface Choice {
  readonly main: Run | undefined;
  readonly ranges: readonly Range[];
  readonly doubts: ReadonlyMap<Run, Doubt>;
}

/** Deletes that a restore does not revert. */
export interface LeftOut extends Deletes {
  readonly reason: 'consumed' | 'separate' | 'excluded';
  /** Why they may belong to the reverted delete. Nothing is written until they are included or excluded. */
  readonly doubt: Doubt | undefined;
  /** True if `deletion` can name them. */
  readonly isOneRun: boolean;
  /** The missing nodes, and the known paths of them, newest first. */
  readonly nodes: number;
  readonly paths: readonly string[];
}

/** Deletes that are further apart need more evidence to cause doubt. */
export const nearMs = 3_600_000;

const isNear = (a: Run, b: Run): boolean => Math.max(a.first.time - b.last.time, b.first.time - a.last.time) <= nearMs;

/** A delete fails when a client recreates a node, so it may have lost values although no node is missing. */
const isUnreverted = (run: Run): boolean => run.missing > 0 || (run.hasFailed && !run.wasRestored);

const seemsUnfinished = (run: Run): boolean =>
  !run.reachedTop && (run.deleter.blocked === run || (run.roots > 1 && !run.endsInWrite && !run.seemsConsumed));

/** Many nodes, by a session that is no proven consumer. In any order or shape, that can be a part of a larger delete. */
const isBulk = ({ nodes, first, deleter, endsInWrite }: Run): boolean =>
  nodes >= groupMin && first.cause === 'request' && !deleter.takesArrivals && !endsInWrite;

/** Judged by the run's own pace, because the consumer of a backlog goes on until its items are gone. */
const stoppedBefore = ({ nodes, first, last, deleter }: Run, main: Run): boolean =>
  main.first.time - deleter.runs.at(-1)!.last.time >= (groupMin * (last.time - first.time)) / nodes;

/** The run that deleted the path, or else that of the only session that removed a subtree. Undefined in doubt. */
function defaultRun(runs: readonly Run[]): Run | undefined {
  const after = (run: Run | undefined): Run[] =>
    runs.filter((one) => one.last.zxid > (run?.last.zxid ?? 0) && one.first.session !== 0n && isUnreverted(one));
  const top = runs.findLast(({ reachedTop }) => reachedTop);
  const subtrees = after(top).filter(({ hasSubtree }) => hasSubtree);
  // A repeated restore continues the same delete, and never goes on to an older one.
  const restored = runs.findLast(({ wasRestored, hasSubtree }) => wasRestored && hasSubtree);
  const isRepeated = restored && !restored.mergedInto && restored.last.zxid > (top?.last.zxid ?? 0);
  const known = isRepeated ? subtrees.length === 0 && restored : top;
  if (
    known &&
    after(known).every((run) => run.seemsConsumed && isNear(run, known) && (known.wasRestored || !isBulk(run)))
  )
    return known;
  const last = subtrees.at(-1);
  if (last === undefined || subtrees.some(({ deleter }) => deleter !== last.deleter)) return undefined;
  const hasRival =
    (top !== undefined && isUnreverted(top) && isNear(top, last)) ||
    (restored !== undefined && restored.last.zxid > last.last.zxid) ||
    after(last).some((run) => seemsUnfinished(run) || !run.seemsConsumed);
  return hasRival || last.seemsConsumed || last.mergedInto !== undefined ? undefined : last;
}

function doubtsAbout(main: Run, runs: readonly Run[]): [Run, Doubt][] {
  const others = runs.filter(
    (run) => run.deleter.incarnation === main.deleter.incarnation && run.first.session !== 0n && isUnreverted(run),
  );
  const isAttempt = (run: Run): boolean =>
    seemsUnfinished(run.reachedTop ? main : run) ||
    ((main.reachedTop || main.hasFailed) && isBulk(run) && stoppedBefore(run, main)) ||
    // The server deletes a container because a client has emptied it.
    (main.first.session === 0n && !run.seemsConsumed);
  const isEvident = (run: Run): boolean => run.hasFailed || (seemsUnfinished(run) && isBulk(run));
  const attempts = others.filter((run) => isAttempt(run) && (isEvident(run) || isNear(run, main)));
  // All of a session's runs count, so a pause can stop a restore but never chooses its deletes.
  const sessions = new Set([...attempts, main].map(({ deleter }) => deleter));
  return others
    .filter(({ deleter }) => sessions.has(deleter))
    .map((run) => [run, run.deleter === main.deleter ? 'sameSession' : 'unfinished']);
}

export function choose(runs: readonly Run[], { deletion, include, exclude }: Overrides): Choice {
  const ranges = rangesOf(include, exclude);
  for (const range of ranges)
    if (!runs.some((run) => overlaps(range, run)))
      throw new HistoryError('notFound', `session ${range.text} has deleted no node at or below this path`);
  const main = deletion === undefined ? defaultRun(runs) : runs.find(({ isPinned }) => isPinned);
  if (main === undefined && deletion !== undefined)
    throw new HistoryError('notFound', `${formatZxid(deletion)} is not the delete of a node at or below this path`);
  if (main !== undefined) ranges.push(...rangesOf([rangeText(main)]));
  // An excluded `all` stands for the deletes that nothing else names.
  const rank = ({ text, isReverted }: Range): number => Number(text === 'all' && !isReverted);
  ranges.sort((a, b) => rank(a) - rank(b));
  if (main === undefined) return { main, ranges, doubts: new Map() };
  const doubts = doubtsAbout(main, runs).filter(([run]) => !ranges.some((range) => overlaps(range, run)));
  return { main, ranges, doubts: new Map(doubts) };
}

/** Those in doubt come first, then the largest, and consumed items last. */
export function leftOutOf(log: DeleteLog, { ranges, doubts }: Choice, returns: (path: string) => boolean): LeftOut[] {
  const byRun = new Map(log.runs.map((run) => [run, { nodes: run.missing, paths: [] as string[] }]));
  for (const { path, run } of log.missing.reverse()) {
    const left = byRun.get(run.mergedInto ?? run)!;
    if (returns(path)) left.nodes--;
    else left.paths.push(path);
  }
  const [groups, latest] = [new Set<LeftOut>(), new Map<Run['deleter'], LeftOut>()];
  for (const [run, { nodes, paths }] of byRun) {
    const [{ first, last, deleter }, doubt] = [run, doubts.get(run)];
    const [range, earlier] = [ranges.find((one) => overlaps(one, run)), latest.get(deleter)];
    latest.delete(deleter);
    if (range?.isReverted === true && range.from <= first.zxid && range.to >= last.zxid) continue;
    if (nodes === 0 && doubt === undefined) continue;
    const reason = range?.isReverted === false ? 'excluded' : run.seemsConsumed ? 'consumed' : 'separate';
    let group: LeftOut = { first, last, reason, doubt, nodes, paths, isOneRun: run.mergedInto === undefined };
    const isTraffic = reason === 'consumed' && doubt === undefined;
    if (isTraffic && earlier !== undefined && groups.delete(earlier))
      group = { ...earlier, last, isOneRun: false, nodes: nodes + earlier.nodes, paths: paths.concat(earlier.paths) };
    if (isTraffic) latest.set(deleter, group);
    groups.add(group);
  }
  const rank = ({ reason, doubt }: LeftOut): number => (doubt === undefined ? 1 + Number(reason === 'consumed') : 0);
  return [...groups].reverse().sort((a, b) => rank(a) - rank(b) || b.nodes - a.nodes);
}
