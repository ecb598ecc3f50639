// The limits on memory assume how V8 divides its heap. This asks the Node that runs the test.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';

const platform = pathToFileURL(join(root, 'packages/platform/dist/index.js')).href;
const oldMib = 300;
const program = `import(${JSON.stringify(platform)}).then(({ heapLimit, youngHeapLimit }) => {
  const assumed = youngHeapLimit(Math.min(process.constrainedMemory() || Infinity, os.totalmem()));
  console.log(JSON.stringify({ assumed, actual: heapLimit() - ${oldMib} * 2 ** 20 }));
})`;

test.runIf(process.platform === 'linux').each([
  [1000, ''],
  [1500, ''],
  [3000, ''],
  [9000, ''],
  [1500, '--max-semi-space-size=2'],
  [1500, '--max-semi-space-size=64'],
])('the young generation has the assumed size in %d MiB %s', async (mebibytes, option) => {
  const env = { NODE_OPTIONS: `--max-old-space-size=${oldMib} ${option}` };
  const args = [`--data=${mebibytes * 2 ** 20}`, process.execPath, '-e', program];
  const { assumed, actual } = JSON.parse(await run('prlimit', args, { env }));
  expect(assumed).toBe(actual);
});
