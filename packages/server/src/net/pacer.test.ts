import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Pacer } from './pacer.ts';

it('releases one waiter per fast turn and more after a slow one, in FIFO order', async () => {
  let now = 0;
  const pacer = new Pacer(() => now);
  const gone: number[] = [];
  const all = [1, 2, 3, 4, 5, 6].map((caller) => pacer.turn().then(() => gone.push(caller)));
  await nextTurn();
  expect(gone).toEqual([1]);
  await nextTurn();
  expect(gone).toEqual([1, 2]);
  now += 15;
  await nextTurn();
  expect(gone).toEqual([1, 2, 3, 4, 5]);
  await Promise.all([...all, pacer.turn()]);
  await pacer.turn();
  expect(gone).toHaveLength(6);
});
