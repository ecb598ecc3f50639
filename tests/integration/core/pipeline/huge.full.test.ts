// Tests that move tens of megabytes. They take as long as all other tests of the core together, so `npm run mutate` leaves
// this file out.

import { errorCodes } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryReplica } from '../../../../packages/core/src/testing/memory-replica.ts';
import { open } from '../../../../packages/core/src/testing/test-client.ts';

test('an oversized getChildren reply is refused', () => {
  const world = new MemoryReplica();
  const client = world.connect();
  client.create('/p');
  for (let i = 0; i < 51; i++) client.create(`/p/${i}${'n'.repeat(1_000_000)}`);
  expect(client.call('getChildren', { path: '/p', watch: false }).err).toBe(errorCodes.MarshallingError);
  client.delete(`/p/0${'n'.repeat(1_000_000)}`);
  for (let i = 1; i < 5; i++) client.delete(`/p/${i}${'n'.repeat(1_000_000)}`);
  expect(client.children('/p')).toHaveLength(46);
});

test('the events of one step are flushed before they fill the memory', () => {
  const world = new MemoryReplica();
  const watchers = Array.from({ length: 10 }, () => world.connect());
  for (const watcher of watchers) watcher.call('addWatch', { path: '/', mode: 1 });
  const writer = world.connect();
  world.isLogHeld = true;
  const name = 'n'.repeat(900_000);
  for (let i = 0; i < 20; i++)
    writer.submit('create', { path: `/${name}${i}`, data: null, acl: open, flags: 0 }, i + 1);
  let most = 0;
  const [{ link }] = watchers;
  const flush = link.flush.bind(link);
  link.flush = (durable) => {
    most = Math.max(most, link.out.length);
    flush(durable);
  };
  world.isLogHeld = false;
  world.settle();
  expect(most).toBeGreaterThan(0);
  expect(most).toBeLessThan(4_000_000);
});
