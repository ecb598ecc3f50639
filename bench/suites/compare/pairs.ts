// Two builds of Corral (`--before`). Each round is a pair of runs close in time, so ratios are taken pair by pair: the
// speed of a shared machine drifts by more than most changes are worth.

import type { LoadResult } from '../../generator/run.ts';
import { cpuRatioMax } from '../common/regression.ts';
import { spread } from './stats.ts';
import type { Spread } from './stats.ts';

/** With fewer pairs, the median is mostly noise. */
export const pairsMin = 5;

/** Ratios of this build's results to those of the `--before` build. */
export interface Paired {
  readonly throughput: Spread | undefined;
  readonly cpuPerOp: Spread | undefined;
  readonly p99: Spread | undefined;
  readonly verdict: 'slower' | 'faster' | 'no clear difference' | 'too few pairs';
}

/** The verdict follows the median of the CPU time per operation. */
export function paired(now: readonly LoadResult[], before: readonly LoadResult[]): Paired {
  const over = (figure: (run: LoadResult) => number): Spread | undefined =>
    spread(now.map((run, round) => figure(run) / figure(before[round])));
  const cpuPerOp = over((run) => run.serverCpuSeconds / run.ops);
  return {
    throughput: over((run) => run.ops / run.seconds),
    cpuPerOp,
    p99: over((run) => run.p99Ms),
    verdict: verdictOf(cpuPerOp),
  };
}

function verdictOf(ratios: Spread | undefined): Paired['verdict'] {
  if (ratios === undefined || ratios.count < pairsMin) return 'too few pairs';
  if (ratios.median >= cpuRatioMax) return 'slower';
  if (ratios.median <= 1 / cpuRatioMax) return 'faster';
  return 'no clear difference';
}
