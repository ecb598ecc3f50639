// Exactly the required number of parties are inside a double barrier, however many come.

import type { Client } from '@corral/client';
import { startServer } from '@corral/testing';
import type { TestServer } from '@corral/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { doubleBarrier } from './double-barrier.ts';
import type { Entered } from './double-barrier.ts';

const parties = 3;
let server: TestServer;
beforeEach(async () => void (server = await startServer({ clock: 'virtual', leaks: 'ignore' })));
afterEach(() => server.close());

/** A party that has entered. */
interface Party {
  readonly zk: Client;
  readonly entered: Entered;
}

/** Makes all clients call `enter`. `inside` lists those whose call has resolved, in order. */
async function come(clients: readonly Client[], signal?: AbortSignal) {
  const inside: Party[] = [];
  const all = clients.map(async (zk) => {
    inside.push({ zk, entered: await doubleBarrier(zk, '/b', { parties }).enter({ signal }) });
  });
  await server.clock.advance('1s');
  return { inside, all };
}

const connected = (count: number): Promise<Client[]> =>
  Promise.all(Array.from({ length: count }, () => server.connect()));

it('lets three of seven in, then three more, and the last one with two that come later', async () => {
  const clients = await connected(7);
  const { inside, all } = await come(clients);
  expect(inside).toHaveLength(3);
  await server.clock.until(Promise.all(inside.splice(0).map((each) => each.entered.leave())), '10s');
  await server.clock.advance('1s');
  expect(inside).toHaveLength(3);
  await server.clock.until(Promise.all(inside.splice(0).map((each) => each.entered.leave())), '10s');
  await server.clock.advance('1s');
  expect(inside).toHaveLength(0);
  const late = await come(clients.slice(0, 2));
  expect([...inside, ...late.inside]).toHaveLength(3);
  await server.clock.until(Promise.all([...all, ...late.all]), '10s');
});

it('lets exactly three in, thirty rounds of six that come together', async () => {
  const clients = await connected(6);
  for (let round = 0; round < 30; round++) {
    const over = new AbortController();
    const { inside, all } = await come(clients, over.signal);
    expect(inside).toHaveLength(3);
    over.abort(new Error('enough'));
    await Promise.allSettled(all);
    await server.clock.until(Promise.all(inside.map((each) => each.entered.leave())), '10s');
    await server.clock.advance('1s');
  }
});

it('lets the others leave when a party closes, while a surplus party keeps waiting', async () => {
  const { inside } = await come(await connected(4));
  const [gone, ...others] = inside.splice(0);
  await gone.zk.close();
  await server.clock.until(Promise.all(others.map((each) => each.entered.leave())), '1m');
  await server.clock.advance('1s');
  expect([others.length, inside.length]).toEqual([2, 0]);
  const late = await come(await connected(2));
  expect(inside.length + late.inside.length).toBe(3);
});

const remains = [0, 1].flatMap((version) =>
  [[], ['m'], ['ready'], ['m', 'ready']].map((nodes) => ({ version, nodes })),
);

it.each(remains)('works after a delete or restore has left a round at $version with $nodes', async (round) => {
  const clients = await connected(3);
  const [zk] = clients;
  await zk.create('/b/0', '', { parents: 'persistent' });
  if (round.version === 1) await zk.set('/b/0', '');
  for (const name of round.nodes) await zk.create(`/b/0/${name}`, '["gone"]');
  const tooMany = new AbortController();
  server.on(() => zk.stats().requests > 100 && tooMany.abort(new Error('enter repeats its requests')));
  const { inside, all } = await come(clients, tooMany.signal);
  await Promise.all(all);
  await server.clock.until(Promise.all(inside.map((each) => each.entered.leave())), '1s');
});
