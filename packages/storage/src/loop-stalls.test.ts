import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { LoopStalls } from './loop-stalls.ts';

/** Blocks the event loop. */
function hold(ms: number): void {
  for (const until = performance.now() + ms; performance.now() < until;);
}

test('counts stalls, but not idle time', async () => {
  const stalls = new LoopStalls();
  stalls.begin();
  await sleep(100);
  const began = performance.now();
  hold(400);
  const held = performance.now() - began;
  await sleep(100);
  const counted = stalls.end();
  expect(counted).toBeGreaterThan(held - 30);
});

test('counts a stall that ends before the timer fires', () => {
  const stalls = new LoopStalls();
  stalls.begin();
  hold(300);
  expect(stalls.end()).toBeGreaterThan(250);
  stalls.begin();
  expect(stalls.end()).toBe(0);
});
