// A server's process must not leave megabytes of new objects for one long pause.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';

const member = pathToFileURL(join(root, 'packages/member/dist/index.js')).href;
const program = `import(${JSON.stringify(member)}).then(async ({ setV8Flags }) => {
  setV8Flags('large', {});
  const used = () => v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_used_size;
  const kept = [];
  while (used() < 12e6) kept.push(Array.from({ length: 1000 }, (_, n) => ({ n })));
  for (let tries = 0; tries < 100 && used() > 5e6; tries++) await new Promise((done) => setTimeout(done, 200));
  console.log(JSON.stringify({ isEmptied: used() <= 5e6, kept: kept.length }));
})`;

test('new objects leave the young generation long before it is full', async () => {
  const output = await run(process.execPath, ['--min-semi-space-size=32', '-e', program]);
  expect(JSON.parse(output)).toMatchObject({ isEmptied: true });
});

const besideFullCollections = `import(${JSON.stringify(member)}).then(async ({ setV8Flags }) => {
  setV8Flags('large', {});
  const { NODE_PERFORMANCE_GC_MAJOR, NODE_PERFORMANCE_GC_FLAGS_FORCED } = perf_hooks.constants;
  const pause = (ms) => new Promise((done) => setTimeout(done, ms));
  // A chain takes long to mark, because threads cannot share that work.
  for (let n = 0; n < 3e6; n++) globalThis.chain = { next: globalThis.chain };
  await pause(500);
  const full = [];
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) if (detail.kind === NODE_PERFORMANCE_GC_MAJOR) full.push(detail.flags);
  }).observe({ entryTypes: ['gc'] });
  while (full.length < 12) {
    await pause(200 + 9 * full.length);
    globalThis.young = Array.from({ length: 200 }, () => Array.from({ length: 1000 }, (_, n) => ({ n })));
    Buffer.allocUnsafeSlow(65 << 20);
  }
  console.log(full.filter((flags) => flags & NODE_PERFORMANCE_GC_FLAGS_FORCED).length);
})`;

test('no early collection turns an incremental collection of the whole heap into one pause', async () => {
  const output = await run(process.execPath, ['--min-semi-space-size=32', '-e', besideFullCollections]);
  expect(JSON.parse(output)).toBe(0);
});
