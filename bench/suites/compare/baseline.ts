// Detects regressions against the published figures. A baseline holds ratios to Apache's throughput in the same round,
// because operations per second say more about the machine than about the code.

import { figuresIn } from '../common/page.ts';
import { nameOf } from './cases.ts';
import type { BenchCase, Suite } from './cases.ts';
import { runKey } from './report.ts';
import type { LoadResult } from '../../generator/run.ts';
import { spread } from './stats.ts';

/** By the name of a case: Corral's throughput divided by Apache's, for each round. */
export type Ratios = Readonly<Record<string, readonly number[]>>;

/** A median scatters by about 5 %, so a loss of 15 % is below this and an unchanged build above it. */
const tolerance = 0.9;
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

/** Reads the baseline from the page itself, so that the two cannot differ. */
export function publishedRatios(page: string, suite: Suite): Ratios {
  const figures = figuresIn(page, nameOf(suite));
  if (figures === undefined || suite.variant === '-etcd') return {};
  const lines = figures.split('\n\n')[0].split('\n');
  const [head = [], , ...rows] = lines.map((line) => line.split('|').map((cell) => cell.trim()));
  const ratios = rows.map((cells): [string, number[]] => [cells[1], [Number(cells[head.indexOf('ratio')])]]);
  if (ratios.length === 0 || !ratios.every(([, [ratio]]) => ratio > 0))
    throw new Error(`the benchmark page has no table of ratios for ${nameOf(suite)}`);
  return Object.fromEntries(ratios);
}

/** One line for each case. A case is slower when its median is below the tolerance of the baseline's. */
export function compare(baseline: Ratios, ratios: Ratios): { readonly line: string; readonly isSlower: boolean }[] {
  return Object.entries(ratios).map(([name, rounds]) => {
    const [before, now] = [spread(baseline[name] ?? []), spread(rounds)];
    if (before === undefined || now === undefined) return { line: `${name}: no baseline`, isSlower: false };
    const isJudged = now.count >= roundsMin;
    const isSlower = isJudged && now.median < tolerance * before.median;
    const verdict = isJudged ? (isSlower ? 'SLOWER' : 'ok') : `not judged with fewer than ${roundsMin} rounds`;
    const figures = `${now.median.toFixed(2)} times Apache, baseline ${before.median.toFixed(2)}`;
    return { line: `${name}: ${figures}: ${verdict}`, isSlower };
  });
}
