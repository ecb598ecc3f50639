import { expect, test } from 'vitest';
import { ShardedMap } from './sharded-map.ts';

const keyOf = (id: number) => `/app/${id}/state`;

test('it has the entries of a Map while it grows beyond the first one, shrinks and grows again', () => {
  const [map, model] = [new ShardedMap<number>(), new Map<string, number>()];
  const keys = 20_011;
  for (const [phase, deletesEvery] of [5, 1, 3].entries()) {
    for (let i = 0; i < 2 * keys; i++) {
      const key = keyOf((i * (7 + phase)) % keys);
      for (const one of [map, model]) {
        if (i % deletesEvery === 0) one.delete(key);
        else one.set(key, i);
      }
      const probed = keyOf((i * 13) % keys);
      if (map.get(probed) !== model.get(probed) || map.has(probed) !== model.has(probed)) expect.fail(probed);
    }
    expect(map.size).toBe(model.size);
    expect([...map].map(String).toSorted().join()).toBe([...model].map(String).toSorted().join());
  }
});

test('an iteration that began in a small map sees every entry that stays, and none that has gone', () => {
  const map = new ShardedMap<number>();
  for (let id = 0; id < 10; id++) map.set(keyOf(id), id);
  const seen: number[] = [];
  for (const [, id] of map) {
    if (id === 0) for (let more = 10; more < 10_000; more++) map.set(keyOf(more), more);
    if (id === 1) for (const gone of [5, 9999]) map.delete(keyOf(gone));
    seen.push(id);
  }
  const expected = Array.from({ length: 9999 }, (_, id) => id).filter((id) => id !== 5);
  expect(seen.toSorted((a, b) => a - b)).toEqual(expected);
});
