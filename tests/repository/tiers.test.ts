// No test is left out of the tiers, or runs with other timeouts than users get.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inputsOf } from '../../tools/test/inputs.mjs';
import { asset, root } from '../harness/places.ts';
import { shippedTimeouts } from '../harness/server.ts';
import { commands, partOf, parts, partsOf, prefixes } from '../tiers.mjs';

const filesIn = (dir: string): string[] =>
  readdirSync(join(root, dir), { withFileTypes: true }).flatMap((entry) => {
    if (/^(node_modules|dist|test-data|\..*)$/.test(entry.name)) return [];
    return entry.isDirectory() ? filesIn(`${dir}${entry.name}/`) : [dir + entry.name];
  });
const files = filesIn('');
const read = (file: string): string => readFileSync(asset(file), 'utf8');

test('every test file belongs to a part, and every prefix of a part has a test file', () => {
  const tests = files.filter((file) => file.includes('.test.'));
  expect(tests.filter((file) => !/\.test\.(ts|mjs)$/.test(file) || partOf(file) === undefined)).toEqual([]);
  expect(prefixes.filter(({ prefix }) => !tests.some((file) => file.startsWith(prefix)))).toEqual([]);
});

test('every test runs at its largest size in the release gate, in `platforms` or in the soak', () => {
  const [release, ...longOnes] = ['release', 'platforms', 'soak'].map((name) => partsOf(...commands[name].tiers));
  const omitted = files
    .filter((file) => /^(?!tests\/repository).*\.test\./.test(file) && !longOnes.flat().includes(partOf(file)))
    .filter((file) => !release.includes(partOf(file)) || /\bisLong\b|sized\(.*long:/.test(read(file)));
  expect(omitted).toEqual([]);
});

test('a test that mocks a module has a worker of its own, or the mock could outlast it', () => {
  const mocking = files.filter((file) => file.includes('.test.') && /^vi\.mock\(/m.test(read(file)));
  expect(mocking.filter((file) => parts[partOf(file)].shared)).toEqual([]);
});

test('a test that mocks a module loads its package as source, or the mock would have no effect', () => {
  const mocking = files.filter(
    (file) => /^(tests|packages)\/(?!console).*\.test\.ts$/.test(file) && /^vi\.mock\(/m.test(read(file)),
  );
  expect(mocking).not.toEqual([]);
  expect(mocking.filter((file) => !parts[partOf(file)].mocked?.includes(file.split('/')[1]))).toEqual([]);
});

test('the harness has the timeouts of `corral init` and of the chart', () => {
  for (const [key, value] of Object.entries(shippedTimeouts)) {
    expect(read('packages/cli/src/commands/init/machine.ts')).toContain(`'${key}=${value}'`);
    expect(read('deploy/helm/corral/values.yaml')).toMatch(new RegExp(`^${key}: ${value}$`, 'm'));
  }
});

test('no test changes the shipped timeouts without a reason', () => {
  const reasons = {
    'virtual time': /^tests\/integration\/recipes\//,
    'they check how the setting is read': /\/(settings|configurations|installations|kubernetes|image)\/|\/templates\./,
    'the doctor only reads the file': /\/kerberos\/commands\./,
    "the image's default": /\/chart\/release\./,
    'an emulated CPU': /\/guest\//,
  };
  const changes = files
    .filter((file) => /^tests\/.*\.ts$/.test(file) && !Object.values(reasons).some((where) => where.test(file)))
    .flatMap((file) =>
      [...read(file).matchAll(/\b(tickTime|initLimit|syncLimit)(?:: |=)([\d_]+)/g)]
        .filter(([, key, value]) => `${shippedTimeouts[key]}` !== value)
        .map(([setting]) => `${file}: ${setting}`),
    );
  expect(changes).toEqual([]);
});

test("a part depends on the product and on what its tests use, but not on docs or other parts' tests", () => {
  const own = {
    'packages/core/src/a.ts': '',
    'tests/harness/a.ts': '',
    'tests/faults/a.test.ts': "import '../integration/cli/a.ts';",
    'tests/faults/data/a.json': '',
    'tests/integration/cli/a.ts': "program('tests/compat/clients/a.ts')",
    'tests/compat/clients/a.ts': '',
    'tests/compat/clients/java/A.java': '',
  };
  const others = ['README.md', 'docs/a.svg', 'packages/core/src/a.test.ts', 'tests/faults/handover.test.ts'];
  others.push('tests/integration/cli/b.ts', 'tests/integration/cli/b.test.ts', 'tests/browser/a.png');
  others.push('bench/a.ts', 'packages/sim/mutants/a.patch', 'packages/core/src/testing/a.ts', 'tests/tiers.mjs');
  const all = new Map([...Object.entries(own), ...others.map((file) => [file, ''] as const)]);
  expect(inputsOf('faults', all)).toEqual(Object.keys(own));
  expect(inputsOf('docs', all)).toContain('README.md');
  expect(inputsOf('lint', all)).toHaveLength(all.size);
});
