import { expect, test } from 'vitest';
import { Scans } from '@corral/member';
import { areAlive } from '../../../../core/src/testing/collected.ts';
import { MemoryReplica } from '../../../../core/src/testing/memory-replica.ts';
import { Listings } from './listings.ts';

test('a cached listing is reused, but does not keep a replaced tree in memory', async () => {
  const [listings, scans] = [new Listings(), new Scans()];
  async function listTwice(): Promise<WeakRef<object>> {
    const world = new MemoryReplica();
    const client = world.connect();
    for (let child = 0; child < 1000; child++) client.create(`/${child}`);
    const list = (): Promise<unknown> => listings.of(world.tree, world.tree.find('/'), { order: 'name' }, scans);
    expect((await list()) === (await list())).toBe(true);
    return new WeakRef(world.tree);
  }
  expect(await areAlive([await listTwice()])).toEqual([false]);
  expect(listings).toBeInstanceOf(Listings); // the cache itself outlives the collection
});
