import { expect, test, vi } from 'vitest';
import { regressionsIn } from './regression.ts';

test('a loss below 15 % is not repeated', async () => {
  const repeat = vi.fn();
  expect(await regressionsIn({ get: 1.149, set: 0.5 }, repeat)).toEqual([]);
  expect(repeat).not.toHaveBeenCalled();
});

test('a loss of 15 % fails only if one repeat confirms it', async () => {
  const repeat = vi.fn().mockResolvedValue({ get: 1.15, set: 1.14, create: 3 });
  expect(await regressionsIn({ get: 1.15, set: 2, create: 1 }, repeat, vi.fn())).toEqual(['get']);
  expect(repeat.mock.calls).toEqual([[['get', 'set']]]);
});
