// Detects regressions against the published figures. A baseline holds ratios to Apache's throughput in the same round,
// because operations per second say more about the machine than about the code.

import type { BenchCase, Suite } from './cases.ts';
import { runKey } from './report.ts';
import type { LoadResult } from '../../generator/run.ts';
import { spread } from './stats.ts';

/** By the name of a case: Corral's throughput divided by Apache's, for each round. */
export type Ratios = Readonly<Record<string, readonly number[]>>;

/** The ratios of single rounds scatter by about a tenth around their median. */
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

/** The sections of docs/benchmarks.md, by the size and variant of a suite. */
const headings: Readonly<Record<string, string | undefined>> = {
  '1': 'One server',
  '1-large': 'One server',
  '3': 'Three servers',
  '3-large': 'Three servers',
  '1-tls': 'TLS',
};

/** Reads the baseline from the page itself, so that the two cannot differ. */
export function publishedRatios(page: string, { servers, variant }: Suite): Ratios {
  const heading = headings[`${servers}${variant}`];
  if (heading === undefined) return {};
  const lines =
    page
      .split(/^## /m)
      .find((section) => section.startsWith(`${heading}\n`))
      ?.match(/^\|.*/gm) ?? [];
  const [head = [], , ...rows] = lines.map((line) => line.split('|').map((cell) => cell.trim()));
  const ratios = rows.map((cells): [string, number[]] => [cells[1], [Number(cells[head.indexOf('ratio')])]]);
  if (ratios.length === 0 || !ratios.every(([, [ratio]]) => ratio > 0))
    throw new Error(`the benchmark page has no table of ratios under "${heading}"`);
  return Object.fromEntries(ratios);
}

/** One line for each case. A case is slower when its best round stays below the baseline's median. */
export function compare(baseline: Ratios, ratios: Ratios): { readonly line: string; readonly isSlower: boolean }[] {
  return Object.entries(ratios).map(([name, rounds]) => {
    const [before, now] = [spread(baseline[name] ?? []), spread(rounds)];
    if (before === undefined || now === undefined) return { line: `${name}: no baseline`, isSlower: false };
    const isJudged = now.count >= roundsMin;
    const isSlower = isJudged && now.max < tolerance * before.median;
    const verdict = isJudged ? (isSlower ? 'SLOWER' : 'ok') : `not judged with fewer than ${roundsMin} rounds`;
    const figures = `${now.median.toFixed(2)} times Apache, baseline ${before.median.toFixed(2)}`;
    return { line: `${name}: ${figures}: ${verdict}`, isSlower };
  });
}
