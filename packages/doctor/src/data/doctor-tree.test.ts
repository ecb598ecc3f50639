import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadConfig, treeCapacity } from '@corral/config';
import { RestoredState, TreeMeter, recover } from '@corral/core';
import { NodeFiles } from '@corral/storage';
import { expect, test } from 'vitest';
import { reviewMeasured, reviewTreeSize } from './doctor-tree.ts';

const golden = fileURLToPath(new URL('../../../storage/test-data/golden', import.meta.url));
const directories = readdirSync(golden, { recursive: true, encoding: 'utf8' }).filter((name) =>
  /^apache.*(standalone|gz|snappy|multis|ensemble).*version-2$/.test(name),
);

test.each(directories)('the meter agrees with the loaded tree of %s', (name) => {
  const options = { snapDir: join(golden, name), logDir: join(golden, name), readOnly: true };
  const state = () => new RestoredState({ tickMs: 1000, extendedTypes: true, emulate353: false, seed: 1 });
  const { tree } = recover(new NodeFiles(), options, state).target;
  const meter = recover(new NodeFiles(), options, () => new TreeMeter(1, () => undefined)).target;
  expect(meter.sizeBytes).toBe(tree.sizeBytes);
});

const review = (bytes: number, ...argv: string[]) =>
  reviewMeasured(loadConfig({ argv: ['--data-dir', 'absent', ...argv], env: {}, cwd: golden }), bytes);

test('a tree above its limit is a problem, which the advised setting ends', () => {
  const bytes = 50_000;
  const [{ level, text }] = review(bytes, '-DtreeBytesMax=1000');
  expect(level).toBe('problem');
  for (const line of [/treeBytesMax=\d+/.exec(text)![0], 'treeBytesMax=0'])
    expect(review(bytes, `-D${line}`)).toMatchObject([{ level: 'ok' }]);
  expect(review(bytes)[0].text).toMatch(/assuming the .* of memory here/);
  expect(review(0)).toEqual([]);
});

test.each([1e6, 160e6, 900e6, 20e9])('the advised memory has room for %i bytes', (bytes) => {
  const container = Number(/(\d+) MiB/.exec(reviewTreeSize(bytes, 'member', 1).text)![1]) * 2 ** 20;
  expect(0.8 * treeCapacity('member', { container, heap: Infinity })).toBeGreaterThanOrEqual(bytes);
});
