// The cost of a registration or a pick does not grow with the service.

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { requestsDuring } from '../testing/far-client.ts';
import { Stage } from '../testing/stage.ts';
import { services } from './services.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(async () => {
  vi.restoreAllMocks();
  await stage[Symbol.asyncDispose]();
});

async function register(ids: readonly string[]): Promise<void> {
  for (const id of ids) await services(stage.zk, '/s').register({ name: 'api', id });
}

const idsFrom = (first: number, count: number): string[] => Array.from({ length: count }, (_, n) => `i${first + n}`);

it('a client samples the formats of a large service once, not for each registration', async () => {
  await register(idsFrom(0, 100));
  expect(await requestsDuring(stage, () => register(idsFrom(100, 100)))).toBeLessThan(600);
});

it('concurrent registrations share a sample', async () => {
  await register(idsFrom(0, 30));
  const burst = (): Promise<unknown> => Promise.all(idsFrom(30, 100).map((id) => register([id])));
  expect(await requestsDuring(stage, burst)).toBeLessThan(300);
});

it('pick sorts the instances once for each change, and follows marks and their end', async () => {
  await register(['a', 'b', 'c']);
  await using view = services(stage.other, '/s').of('api');
  const picks = async (): Promise<string> => {
    const ids = new Set<string | undefined>();
    for (let left = 12; left > 0; left--) ids.add((await view.pick())?.id);
    return [...ids].join('');
  };
  expect(await picks()).toBe('abc');
  view.instances().pop();
  const sort = vi.spyOn(Array.prototype, 'sort');
  expect(await picks()).toBe('abc');
  expect(sort).not.toHaveBeenCalled();

  view.markDown({ id: 'b' }, { ttl: 1000 });
  expect(await picks()).toBe('ac');
  await stage.server.clock.advance(1000);
  expect(await picks()).toBe('abc');
  await register(['0']);
  await stage.server.clock.advance(10);
  expect((await view.pick('sticky'))?.id).toBe('c');
  expect(await picks()).toBe('0abc');
});
