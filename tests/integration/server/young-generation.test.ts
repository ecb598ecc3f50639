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
