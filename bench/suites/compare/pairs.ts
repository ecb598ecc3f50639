// Two builds of Corral (`--before`). Each round is a pair of runs close in time, so ratios are taken pair by pair: the
// speed of a shared machine drifts by more than most changes are worth.

import type { LoadResult } from '../../generator/run.ts';
import { spread } from './stats.ts';
import type { Spread } from './stats.ts';

/** With fewer pairs, one build wins all of them by chance too often. */
export const pairsMin = 5;
const tolerance = 0.03;

/** Ratios of this build's results to those of the `--before` build. */
export interface Paired {
  readonly throughput: Spread | undefined;
  readonly cpuPerOp: Spread | undefined;
  readonly p99: Spread | undefined;
  readonly verdict: 'slower' | 'faster' | 'no clear difference' | 'too few pairs';
}

/** A build is slower, or faster, when its throughput is so in every pair, and by more than 3 % in the median. */
export function paired(now: readonly LoadResult[], before: readonly LoadResult[]): Paired {
  const over = (figure: (run: LoadResult) => number): Spread | undefined =>
    spread(now.map((run, round) => figure(run) / figure(before[round])));
  const throughput = over((run) => run.ops / run.seconds);
  return {
    throughput,
    cpuPerOp: over((run) => run.serverCpuSeconds / run.ops),
    p99: over((run) => run.p99Ms),
    verdict: verdictOf(throughput),
  };
}

function verdictOf(ratios: Spread | undefined): Paired['verdict'] {
  if (ratios === undefined || ratios.count < pairsMin) return 'too few pairs';
  if (ratios.max < 1 && ratios.median < 1 - tolerance) return 'slower';
  if (ratios.min > 1 && ratios.median > 1 + tolerance) return 'faster';
  return 'no clear difference';
}
