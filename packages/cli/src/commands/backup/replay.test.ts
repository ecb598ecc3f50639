import { expect, it, vi } from 'vitest';
import { hashOf } from './objects.ts';
import { contentsOf } from './replay.ts';
import type { Store } from './store.ts';

it('reads far ahead only among small objects, also where large ones follow them', async () => {
  const bytes = Buffer.from('content');
  const keysOf = (name: string): string[] =>
    Array.from({ length: 40 }, (_, at) => `${name}${at}.${hashOf(bytes)}.json`);
  const keys = [...keysOf('small'), ...keysOf('large')];
  const get = vi.fn<Store['get']>().mockResolvedValue(bytes);
  const listedBytes = (key: string): number => (key.startsWith('small') ? 100 : 8 << 20);
  const store: Store = { get, listedBytes, list: vi.fn(), put: vi.fn(), remove: vi.fn() };
  const held: number[] = [];
  for await (const { index } of contentsOf({ store }, keys)) held.push(get.mock.calls.length - index);
  expect(get.mock.calls.flat()).toEqual(keys);
  expect(Math.max(...held.slice(0, 40))).toBe(32);
  expect(Math.max(...held.slice(40))).toBe(4);
});
