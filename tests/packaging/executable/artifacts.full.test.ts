// npm run release -- --artifacts. LONG=1 builds for all platforms.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asset, corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { isLong } from '../../harness/tier.ts';
import { helm } from '../chart/helm.ts';
import { removeScratch, scratch, sha256, version } from '../one-file/build.ts';

const out = scratch();
const read = (name: string): string => readFileSync(join(out, name), 'utf8');
const build = (): Promise<string> =>
  run(process.execPath, [asset('tools/release.mjs'), '--artifacts', '--out', out, ...(isLong ? [] : ['--native'])]);

beforeAll(async () => expect(await build()).not.toContain('lack Kerberos'));
afterAll(removeScratch);

test('every file has a checksum', () => {
  const names = readdirSync(out).filter((name) => name !== 'SHA256SUMS');
  expect(names.filter((name) => /-(linux|darwin)-|\.deb$/.test(name))).toHaveLength(isLong ? 5 : 2);
  const lines = names.sort().map((name) => `${sha256(join(out, name))}  ${name}\n`);
  expect(read('SHA256SUMS')).toBe(lines.join(''));
});

test('the archives and the bundled libraries come with their licenses', async () => {
  const archives = readdirSync(out).filter((name) => name.endsWith('.tgz'));
  expect(archives).toHaveLength(6);
  for (const name of archives) expect(await run('tar', ['-tf', join(out, name)]), name).toMatch(/^\w+\/LICENSE$/m);
  const preact = readFileSync(asset('node_modules/preact/LICENSE'), 'utf8').trim();
  for (const name of ['explorer.js', 'LICENSES.txt']) expect(read(name).includes(preact), name).toBe(true);
});

test('the executable has the build id of the clone', async () => {
  expect(read('VERSION')).toBe(await run(process.execPath, [corral, '--version']));
});

test('the chart names the image of this version', async () => {
  expect(await helm(['template', 'corral', join(out, `corral-${version}.tgz`)])).toContain(`corral:${version}"`);
});

test('a used folder is refused', () => expect(build()).rejects.toThrow('is not empty'));
