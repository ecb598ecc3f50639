// Detects regressions against stored results. A baseline holds ratios to Apache's throughput in the same round,
// because operations per second say more about the machine than about the code.

import type { BenchCase } from './cases.ts';
import { runKey } from './report.ts';
import type { LoadResult } from '../../generator/run.ts';
import { spread } from './stats.ts';

/** By the name of a case: Corral's throughput divided by Apache's, for each round. */
export type Ratios = Readonly<Record<string, readonly number[]>>;

const tolerance = 0.97;
/** Minimum number of rounds for a comparison; with fewer, a regression cannot be told from noise. */
const roundsMin = 3;

type Run = Pick<LoadResult, 'ops' | 'seconds'>;
const rate = ({ ops, seconds }: Run): number => ops / seconds;

export function ratiosOf(cases: readonly BenchCase[], runs: ReadonlyMap<string, readonly Run[]>): Ratios {
  const ratios: Record<string, number[]> = {};
  for (const one of cases) {
    const [corral, apache] = [runs.get(runKey('corral', one)), runs.get(runKey('apache', one))];
    if (corral === undefined || apache === undefined) continue;
    ratios[one.name] = corral.map((run, round) => Number((rate(run) / rate(apache[round])).toFixed(2)));
  }
  return ratios;
}

/** One line for each case. A case is slower when its best round stays below the worst round of the baseline. */
export function compare(baseline: Ratios, ratios: Ratios): { readonly line: string; readonly isSlower: boolean }[] {
  return Object.entries(ratios).map(([name, rounds]) => {
    const [before, now] = [spread(baseline[name] ?? []), spread(rounds)];
    if (before === undefined || now === undefined) return { line: `${name}: no baseline`, isSlower: false };
    const isJudged = Math.min(before.count, now.count) >= roundsMin;
    const isSlower = isJudged && now.max < tolerance * before.min;
    const verdict = isJudged ? (isSlower ? 'SLOWER' : 'ok') : `not judged with fewer than ${roundsMin} rounds`;
    const figures = `${now.median.toFixed(2)} times Apache, baseline ${before.median.toFixed(2)}`;
    return { line: `${name}: ${figures}: ${verdict}`, isSlower };
  });
}
