// The code that uses Node's internals, on the newest major version for which they are on.

import { delimiter, dirname } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../harness/places.ts';
import { run } from '../harness/process.ts';
import { newestNode } from '../packaging/one-file/build.ts';

test('a server, an ensemble, the network code and client threads work on Node 26', async () => {
  const env = { PATH: `${dirname(await newestNode())}${delimiter}${process.env.PATH}`, TIER: 'ci' };
  expect(await run('node', ['--version'], { env })).toMatch(/^v26\./);
  const tests = ['tests/smoke/', 'tests/integration/server/net', 'tests/integration/server/threads'];
  await run('node', ['tools/test.mjs', ...tests], { cwd: root, env });
});
