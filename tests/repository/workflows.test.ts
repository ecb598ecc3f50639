import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { shippedPlaces } from '../../tools/dependencies/shipped.mjs';
import { asset } from '../harness/places.ts';

interface Job {
  readonly needs?: string | string[];
  readonly if?: string;
}

const read = (name: string): string => readFileSync(asset('.github/workflows', `${name}.yml`), 'utf8');
const jobsOf = (name: string): Record<string, Job> => parse(read(name)).jobs;
const release = jobsOf('release');
const withNeeds = (name: string): string[] => [name, ...[release[name].needs ?? []].flat().flatMap(withNeeds)];

test.each([
  ['ci', '.ci/run', 'checks'],
  ['release', '.ci/run release', 'gate'],
  ['platforms', '.ci/run platforms', 'platforms'],
  ['nightly', '.ci/run soak', 'soak'],
])('the workflow %s always runs %s', (workflow, run, name) => {
  const job = jobsOf(workflow)[name];
  expect(job).toMatchObject({ uses: './.github/workflows/checks.yml', with: { run } });
  expect(job.if).toBeUndefined();
});

test('every job that could publish needs a tag, the gate and the audit', () => {
  const able = Object.keys(release).filter((name) =>
    /secrets|"environment"|"write/.test(JSON.stringify(release[name])),
  );
  expect(able).toEqual(['image-and-chart', 'npm', 'files']);
  for (const chain of able.map(withNeeds)) {
    expect(chain).toEqual(expect.arrayContaining(['gate', 'audit']));
    // Another condition, such as always(), could run the job after a failure.
    expect(chain.flatMap((name) => release[name].if ?? [])).toEqual(["github.event_name == 'push'"]);
  }
  expect(release.audit).toEqual({ uses: './.github/workflows/audit.yml' });
  expect(read('audit')).toContain('- run: node tools/audit.mjs\n');
  for (const name of ['release', 'checks', 'audit']) expect(read(name)).not.toMatch(/continue-on-error|\bref:/);
});

// The bill of materials takes the console's libraries from the same list, which the bundler writes.
test.each(['ui', 'explorer'])('the audit blocks for every library in the bundle %s', (bundle) => {
  const list = readFileSync(asset('packages/console/dist', bundle, 'licenses.txt'), 'utf8');
  const shipped = [...shippedPlaces].map((place) => place.replace(/.*node_modules\//, ''));
  expect(list.match(/(?<=^## )\S+(?= - )/gm)!.filter((name) => !shipped.includes(name))).toEqual([]);
});
