import { expect, it } from 'vitest';
import { SeenDeletes } from './seen-deletes.ts';

it('keeps a delete apart from the lock traffic that follows it', () => {
  const seen = new SeenDeletes();
  seen.add('/app/config', 5);
  for (let zxid = 6; zxid < 1000; zxid++) seen.add(`/locks/${zxid % 20}/lock-${zxid}`, zxid);
  const tops = ['/', '/app', '/app/config', '/app/conf', '/other'];
  expect(tops.filter((top) => seen.includes(top, 4))).toEqual(['/', '/app', '/app/config']);
  expect(seen.includes('/app', 5)).toBe(false);
});

it('misses no delete, however many and long the paths are', () => {
  const seen = new SeenDeletes();
  const paths = Array.from({ length: 400 }, (_, at) => `/${at % 7}/${'x'.repeat(400 - at)}/${at}`);
  paths.forEach((path, at) => seen.add(path, at + 1));
  expect(paths.filter((path, at) => !seen.includes(path, at))).toEqual([]);
});
