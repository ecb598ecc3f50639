import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MemoryReplica } from '../../../core/src/testing/memory-replica.ts';
import { Metrics } from '../metrics/registry.ts';
import { LoadMeter } from './load-meter.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function metered() {
  const world = new MemoryReplica();
  vi.setSystemTime(world.wall);
  const meter = new LoadMeter(new Metrics(), () => world.replica.inspect());
  Object.assign(world.probe, meter.sharing({}));
  const growth = () => Object.fromEntries(meter.growth.recent().subtrees.map(({ path, nodes }) => [path, nodes]));
  const pass = (ms: number) => (world.wall = vi.advanceTimersByTime(ms).getMockedSystemTime()!.getTime());
  return { world, meter, growth, pass, client: world.connect() };
}

it('shows a slow leak exactly beside heavy churn, and forgets it after the window', () => {
  const { meter, client, growth, pass } = metered();
  for (const path of ['/locks', '/leak']) client.create(path);
  for (let at = 0; at < 1200; at++) {
    const paths = [`/locks/${at}`, `/locks/${at}/holder`];
    for (const path of paths) client.create(path);
    pass(at % 500 === 0 ? 60_000 : 0);
    for (const path of paths.reverse()) client.delete(path);
    if (at % 400 === 0) client.create(`/leak/${at}`);
  }
  expect([growth(), meter.growth.recent().partial]).toEqual([{ '/': 5, '/leak': 3 }, false]);
  pass(660_000);
  expect([growth(), meter.recent(), vi.getTimerCount()]).toEqual([{}, [], 0]);
});

it('counts for the ancestors when too many subtrees change', () => {
  const { meter, client, growth } = metered();
  for (const path of ['/a', '/a/b', '/late']) client.create(path);
  for (let at = 0; at < 600; at++) for (const path of [`/a/b/${at}`, `/a/b/${at}/c`]) client.create(path);
  client.create('/late/c');
  expect(growth()).toMatchObject({ '/a/b': 1200, '/late': 1 });
  expect(meter.growth.recent()).toMatchObject({ partial: true, subtrees: { length: 501 } });
});

it('holds the same memory after many distinct paths, however long', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const { world, meter, pass } = metered();
  const [connection] = world.replica.inspect().connections.values();
  let serial = 0;
  const heapAfter = (seconds: number, perSecond: number, name: string): number => {
    for (let second = 0; second < seconds; second++, pass(1000))
      for (let at = 0; at < perSecond; at++) world.probe.notified!(connection, `/${serial++}/${name}`);
    collect();
    return process.memoryUsage().heapUsed;
  };
  const before = heapAfter(20, 1000, 'n');
  expect(heapAfter(100, 1000, 'n') - before).toBeLessThan(1e6);
  expect(heapAfter(3, 100, 'n'.repeat(100_000)) - before).toBeLessThan(1e6);
  expect(meter.recent().length).toBeGreaterThan(500);
});
