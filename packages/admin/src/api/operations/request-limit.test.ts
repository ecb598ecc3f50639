import { expect, test } from 'vitest';
import { RequestLimit } from './request-limit.ts';

test('beyond the limit, each of 16 further callers may wait with one request that is not large', async () => {
  const limit = new RequestLimit(2, 'exports');
  const ends: (() => void)[] = [];
  const admits = (account: string, isLarge?: boolean): boolean => {
    const before = ends.length;
    limit.run(account, () => new Promise<void>((resolve) => ends.push(resolve)), isLarge).catch(() => undefined);
    return ends.length > before;
  };
  expect([admits('noisy'), admits('noisy'), admits('noisy')]).toEqual([true, true, false]);
  expect([admits('quiet', true), admits('quiet'), admits('quiet')]).toEqual([false, true, false]);
  expect(Array.from({ length: 20 }, (_, at) => admits(`${at}`)).filter(Boolean)).toHaveLength(15);
  for (const end of ends) end();
  await new Promise(setImmediate);
  expect([admits('noisy', true), admits('noisy')]).toEqual([true, true]);
});
