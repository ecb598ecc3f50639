// Apache and Corral start on the same configurations, form the same ensembles, and let the same clients in.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { asset } from '../../harness/places.ts';
import { Random } from '../../harness/random.ts';
import { isFull, isLong, sampled, seed, sized } from '../../harness/tier.ts';
import { apacheVerdicts, compare } from './compare.ts';
import { drawn, written } from './generate.ts';
import { Installation } from './installation.ts';
import { refusals, sample, variations } from './variations.ts';

const random = new Random(isFull ? seed : 1);
const mixtures = Array.from({ length: sized('CONFIGURATIONS', { ci: 0, full: 0, long: 100 }) }, () => drawn(random));
const singles = variations.filter((_, at) => isLong || (isFull && at % 3 === 0));
const configurations = [...sampled(sample, 2), ...singles, ...mixtures].map((one) => written(one, random));
const files = mkdtempSync(join(tmpdir(), 'corral-stores-'));

beforeAll(async () => {
  if (isFull)
    await Installation.warmUp(
      configurations.find(({ base }) => base === 'tls')!,
      files,
    );
});
afterAll(() => rmSync(files, { recursive: true }));

it('every permitted difference is a row of the migration guide', () => {
  const guide = readFileSync(asset('docs/guide/migrate/differences.md'), 'utf8');
  expect(Object.values(refusals).filter((row) => !guide.includes(`\n| ${row}`))).toEqual([]);
});

for (const configuration of configurations) {
  const { base, text, expected } = configuration;
  it(`${base}, ${expected}: ${text}`, async () =>
    compare(configuration, files, await apacheVerdicts(configuration, files)));
}
