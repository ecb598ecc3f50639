// A multiRead that the server answers may still be too large for the client. It fails once, and nothing else does.

import { text } from '@corral/client';
import { openConfigSet } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { expect, onTestFinished, test } from 'vitest';

const paths = ['/a', '/b', '/c', '/d', '/e'];

async function setUp(options = {}) {
  const server = await startServer();
  const zk = await server.connect(options);
  onTestFinished(() => zk.close().then(() => server.close()));
  for (const path of paths) await zk.create(path, new Uint8Array(1_000_000));
  const readAll = () => {
    const reads = zk.multiRead();
    for (const path of paths) reads.get(path);
    return reads.commit();
  };
  return { zk, readAll };
}

test('a reply above maxReplyBytes fails its call, and the next call gets its answer', async () => {
  const { zk, readAll } = await setUp();
  const [batch, next] = await Promise.allSettled([readAll(), zk.children('/a')]);
  expect(batch).toMatchObject({ reason: { code: 'TooLarge', retryable: false } });
  expect(next).toMatchObject({ value: { children: [] } });
});

test('a configuration set that is too large does not open', async () => {
  const { zk } = await setUp();
  const parts = Object.fromEntries(paths.map((path) => [path, { path, codec: text }]));
  await expect(openConfigSet(zk, parts)).rejects.toMatchObject({ code: 'TooLarge' });
});

test('a higher maxReplyBytes admits the reply', async () => {
  const { readAll } = await setUp({ maxReplyBytes: 8 << 20 });
  expect(await readAll()).toMatchObject(paths.map(() => ({ ok: true })));
});
