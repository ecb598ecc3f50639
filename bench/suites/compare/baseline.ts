// Detects regressions against the published figures. A baseline holds ratios to Apache's CPU time in the same round,
// because microseconds say more about the machine than about the code.

import { figuresIn } from '../common/page.ts';
import type { CpuRatios } from '../common/regression.ts';
import { nameOf } from './cases.ts';
import type { BenchCase, Suite } from './cases.ts';
import { cpuColumn, runKey } from './report.ts';
import type { LoadResult } from '../../generator/run.ts';
import { spread } from './stats.ts';

/** By the name of a case: Corral's CPU time per operation divided by Apache's, for each round. */
export type Ratios = Readonly<Record<string, readonly number[]>>;

/** Minimum number of rounds for a comparison; with fewer, a regression cannot be told from noise. */
const roundsMin = 3;

type Run = Pick<LoadResult, 'ops' | 'serverCpuSeconds'>;
const cost = ({ ops, serverCpuSeconds }: Run): number => serverCpuSeconds / ops;

export function ratiosOf(cases: readonly BenchCase[], runs: ReadonlyMap<string, readonly Run[]>): Ratios {
  const ratios: Record<string, number[]> = {};
  for (const one of cases) {
    const [corral, apache] = [runs.get(runKey('corral', one)), runs.get(runKey('apache', one))];
    if (corral === undefined || apache === undefined) continue;
    ratios[one.name] = corral.map((run, round) => cost(run) / cost(apache[round]));
  }
  return ratios;
}

/** Reads the baseline from the page itself, so that the two cannot differ. */
export function publishedRatios(page: string, suite: Suite): Ratios {
  const figures = figuresIn(page, nameOf(suite));
  if (figures === undefined || suite.variant === '-etcd') return {};
  const lines = figures.split('\n\n')[0].split('\n');
  const [head = [], , ...rows] = lines.map((line) => line.split('|').map((cell) => cell.trim()));
  const ratios = rows.map((cells): [string, number[]] => {
    const [corral, apache] = (cells[head.indexOf(cpuColumn)] ?? '').replaceAll(',', '').split('/').map(Number);
    return [cells[1], [corral / apache]];
  });
  if (ratios.length === 0 || !ratios.every(([, [ratio]]) => ratio > 0))
    throw new Error(`the benchmark page has no table of CPU times for ${nameOf(suite)}`);
  return Object.fromEntries(ratios);
}

/** Logs one line for each case. Returns the medians, divided by the baseline's, of the cases that can be judged. */
export function compare(baseline: Ratios, ratios: Ratios, log: (line: string) => void): CpuRatios {
  const judged: Record<string, number> = {};
  for (const [name, rounds] of Object.entries(ratios)) {
    const [before, now] = [spread(baseline[name] ?? []), spread(rounds)];
    if (before === undefined || now === undefined) {
      log(`${name}: no baseline`);
      continue;
    }
    if (now.count >= roundsMin) judged[name] = now.median / before.median;
    const note = name in judged ? '' : `: not judged with fewer than ${roundsMin} rounds`;
    log(`${name}: ${now.median.toFixed(3)} times Apache's CPU time, baseline ${before.median.toFixed(3)}${note}`);
  }
  return judged;
}
