// Finds the runs that may be other parts of a chosen delete. They stop a restore, but never join its plan.

import { groupMin } from './delete-log.ts';
import type { Run } from './runs.ts';

export type Doubt = 'unfinished' | 'sameSession';

/** Deletes that are further apart need more evidence to cause doubt. */
export const nearMs = 3_600_000;

export const isNear = (a: Run, b: Run): boolean =>
  Math.max(a.first.time - b.last.time, b.first.time - a.last.time) <= nearMs;

/** A delete fails when a client recreates a node, so it may have lost values although no node is missing. */
export const isUnreverted = (run: Run): boolean => run.missing > 0 || (run.hasFailed && !run.wasRestored);

export const seemsUnfinished = (run: Run): boolean =>
  !run.reachedTop && (run.deleter.blocked === run || (run.roots > 1 && !run.endsInWrite && !run.seemsConsumed));

/** Many nodes, by a session that is no proven consumer. In any order or shape, that can be a part of a larger delete. */
export const isBulk = ({ nodes, first, deleter, endsInWrite }: Run): boolean =>
  nodes >= groupMin && first.cause === 'request' && !deleter.takesArrivals && !endsInWrite;

/** Judged by the run's own pace, because the consumer of a backlog goes on until its items are gone. */
const stoppedBefore = ({ nodes, first, last, deleter }: Run, main: Run): boolean =>
  main.first.time - deleter.runs.at(-1)!.last.time >= (groupMin * (last.time - first.time)) / nodes;

export function doubtsAbout(main: Run, runs: readonly Run[]): [Run, Doubt][] {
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
