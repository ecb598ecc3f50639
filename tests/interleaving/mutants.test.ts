// The scenarios find the faults that the libraries once had. A header's seed only saves the search, because any new
// await may shift it.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { root } from '../harness/places.ts';
import { sampled } from '../harness/tier.ts';
import { describePatch, mutantNames, patchOf } from '../simulation/mutants/mutant.ts';
import { Explorer, mutantPatches as patches } from './campaign.ts';

const mutants = mutantNames(patches).map((name) => describePatch(patchOf(name, patches)));
const seedsMax = 300;
const intact = new Explorer();
afterAll(() => intact[Symbol.asyncDispose]());

test.each(mutants)('the patch $name applies', ({ name }) => {
  execFileSync('git', ['apply', '--check', patchOf(name, patches)], { cwd: root, stdio: 'pipe' });
});

test.for(sampled(mutants))('$name breaks $rule', async ({ name, scenario, seed: recorded, rule }, { annotate }) => {
  const race = /^Race: (.*)/m.exec(readFileSync(patchOf(name, patches), 'utf8'))?.[1];
  await using mutant = new Explorer(name);
  const first = Number.isNaN(recorded) ? 1 : recorded;
  let seed = first;
  while ((await mutant.explore({ scenario, race, seed })).broken !== rule) {
    expect(++seed - first, `seeds of ${scenario} that were tried`).toBeLessThan(seedsMax);
  }
  if (seed !== first) await annotate(`the header of ${name} should have "Seed: ${seed}"`);
  expect((await intact.explore({ scenario, race, seed })).broken).toBeUndefined();
});
