// Repeats one run once per disk operation, with a power loss after that operation.

import { runSeed } from './seed.ts';
import type { SeedOptions } from './seed.ts';
import type { RunReport } from './random-run.ts';

/** Settings for a run that is short enough to repeat hundreds of times, with a fixed membership. */
const small =
  'voters=3,observers=0,joiners=0,reconfigs=0,events=150,endAt=0,drill=0,idle=0,core=0,writer=0,sessionTicks=12';

export interface CrashPoint {
  readonly options: SeedOptions;
  readonly report: RunReport;
}

export function* crashPoints(seed: number, { knobs = '' }: Pick<SeedOptions, 'knobs'> = {}): Iterable<CrashPoint> {
  const base = knobs === '' ? small : `${small},${knobs}`;
  const plain = runSeed(seed, { knobs: base });
  yield { options: { knobs: base }, report: plain };
  for (const [at, operations] of plain.diskOperations.entries())
    for (let operation = 1; operation <= operations; operation++) {
      const options = { knobs: `${base},crashServer=${at + 1},crashAt=${operation}` };
      yield { options, report: runSeed(seed, options) };
    }
}
