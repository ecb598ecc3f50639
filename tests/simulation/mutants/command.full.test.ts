// corral sim applies the patch of a mutant.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { describeMutant } from './mutant.ts';

const sim = (...args: string[]): Promise<string> =>
  run(process.execPath, [asset('packages/cli/bin/corral.js'), 'sim', ...args]);
const { seed, scenario } = describeMutant('A13');

test('--defect breaks a run that passes without it', async () => {
  await expect(sim('--seed', `${seed}`, '--defect', 'A13', '--defect', 'A28')).rejects.toThrow(
    `again: corral sim --seed ${seed} --defect A13 --defect A28`,
  );
  await sim('--seed', `${seed}`);
  await expect(sim('--seed', '1', '--defect', '../A13')).rejects.toThrow('unknown defect');
});

test('a scenario names a defect and expects its violation', async () => {
  const file = join(tempDir(), 'test.scenario');
  const text = readFileSync(asset(`packages/sim/scenarios/${scenario}.scenario`), 'utf8');
  writeFileSync(file, `${text}defect A13; expect violation 18\n`);
  expect(await sim('--scenario', file)).toContain('caught: invariant 18');
  writeFileSync(file, `${text}expect violation\n`);
  await expect(sim('--scenario', file)).rejects.toThrow('all invariants held');
});
