// The versions of Node that are shipped, recommended and trusted with internals are the ones that are tested.

import { readFileSync, readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { isTestedRuntime, testedMajors } from '../../packages/member/src/net/internals.ts';
import { asset } from '../harness/places.ts';
import { nodeVersion, olderNodes } from '../packaging/one-file/build.ts';
import { serverPackages } from '../tiers.mjs';

const read = (...path: string[]): string => readFileSync(asset(...path), 'utf8');

test('the image and .nvmrc have the major version of the executable', () => {
  const major = parseInt(nodeVersion);
  expect(read('deploy/Dockerfile')).toContain(`node:${major}-`);
  expect(parseInt(read('.nvmrc'))).toBe(major);
});

test('internals are on for the versions that are tested, and for no other runtime', () => {
  expect([...Object.keys(olderNodes), nodeVersion].map((release) => parseInt(release))).toEqual(testedMajors);
  const runtimes = [{ node: nodeVersion }, { node: '23.0.0' }, { node: nodeVersion, bun: '1.0.0' }];
  expect(runtimes.map(isTestedRuntime)).toEqual([true, false, false]);
});

test('the decision page lists every file that uses an internal', () => {
  const page = read('docs/internals/decisions/0040-node-internals.md');
  const users = serverPackages
    .map((name) => `packages/${name}/src`)
    .flatMap((dir) => readdirSync(asset(dir), { recursive: true, encoding: 'utf8' }).map((file) => `${dir}/${file}`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .filter((file) => /\b_handle\b|\.binding\(|internalHandle|setFlagsFromString/.test(read(file)));
  expect(users).not.toEqual([]);
  for (const file of users) expect(page).toContain(`/${basename(file)}`);
});
