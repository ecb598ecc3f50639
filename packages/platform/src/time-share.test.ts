import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { TimeShare } from './time-share.ts';
import type { Lane } from './time-share.ts';

/** An event loop in virtual time. Each turn serves requests for `requestsMs`; with 0, none arrive. */
function loopWith(requestsMs: number, connectionAgeMs = Infinity, idleShare = 0) {
  const loop = { now: 0, bulkMs: 0, sliceMs: 0, longestMs: 0 };
  const pass = async (ms: number) => {
    await setImmediate();
    loop.now += ms;
    loop.sliceMs = 0;
    if (requestsMs > 0) share.requested(loop.now, loop.now - connectionAgeMs);
  };
  const share = new TimeShare({
    now: () => loop.now,
    idleMs: () => idleShare * (loop.now - loop.bulkMs),
    turn: () => pass(requestsMs),
    sleep: pass,
  });
  const work = async (lane: Lane, pieces: number, ms: number) => {
    for (let piece = 0; piece < pieces; piece++) {
      await share.slice(lane);
      loop.now += ms;
      loop.bulkMs += ms;
      loop.longestMs = Math.max(loop.longestMs, (loop.sliceMs += ms));
    }
    return loop.now;
  };
  return { loop, work, share };
}

test('bulk work gets all of an idle thread, in short slices', async () => {
  const { loop, work } = loopWith(0);
  expect(await work('files', 400, 0.25)).toBe(100);
  expect(loop.longestMs).toBeLessThan(1);
});

test.each([
  ['light', 0.1, 0.25],
  ['light', 0.1, 10],
  ['saturating', 10, 0.25],
])('beside a %s load of %d ms a turn, pieces of %d ms get a fifth of the time', async (_, requestsMs, pieceMs) => {
  const { loop, work } = loopWith(requestsMs);
  await Promise.all([work('files', 100, pieceMs), work('requests', 100, pieceMs)]);
  expect(loop.bulkMs / loop.now).toBeCloseTo(0.2, 1);
  expect(loop.longestMs).toBeLessThanOrEqual(pieceMs + Math.max(0.5, requestsMs / 3));
});

test.each([
  ['scans', 0, 0.2],
  ['scans', 0.95, 0.5],
  ['files', 0.95, 0.2],
] as const)(
  'the lane %s, beside requests that leave %d of the time unused, gets %d',
  async (lane, idleShare, share) => {
    const { work } = loopWith(0.1, Infinity, idleShare);
    expect(100 / (await work(lane, 200, 0.5))).toBeCloseTo(share, 1);
  },
);

test('a burst of connections does not delay its own handshakes', async () => {
  const { loop, work } = loopWith(0.1, 50);
  await work('handshakes', 100, 2);
  expect(loop.bulkMs / loop.now).toBeGreaterThan(0.9);
});

test.each(['files', 'scans'] as const)('the lane %s yields to new connections', async (lane) => {
  const { loop, work } = loopWith(0.1, 50);
  await work(lane, 200, 0.5);
  expect(loop.bulkMs / loop.now).toBeCloseTo(0.2, 1);
});

test.each([
  ['no client', Infinity, 0, 1],
  ['a fast client', 0.1, Infinity, 0.05],
  ['a slow client', 200, Infinity, 0.05],
  ['new connections', 0.1, 0, 0.05],
  ['slow new connections', 200, 0, 0.05],
])('deferred work finishes beside %s, with its share of the time', async (_, gapMs, ageMs, expected) => {
  const { loop, work, share } = loopWith(0);
  for (let step = 0; step < 100; step++) {
    await work('files', 1, 2);
    if (gapMs < Infinity) share.requested(loop.now - gapMs, loop.now - gapMs - ageMs);
    loop.now += share.deferralMs(2);
  }
  expect(loop.bulkMs / loop.now).toBeCloseTo(expected, 2);
});

test('a long burst of handshakes speeds up, and does not hold up other lanes', async () => {
  const { loop, work } = loopWith(0.1);
  const burst = Promise.all(Array.from({ length: 2000 }, () => work('handshakes', 1, 3)));
  expect(await work('requests', 1, 0.1)).toBeLessThan(20);
  await burst;
  expect(loop.now).toBeLessThan(1.75 * loop.bulkMs);
  expect(loop.longestMs).toBeLessThan(6);
});

test.each([
  ['files', 0.5],
  ['requests', 0.2],
] as const)('after minutes of work, the lane %s gets %d of the time', async (lane, share) => {
  const { work } = loopWith(4);
  const from = await work(lane, 3000, 10);
  expect(1000 / ((await work(lane, 100, 10)) - from)).toBeCloseTo(share, 1);
});

test('a caller that hurries skips the pauses', async () => {
  const { loop, work, share } = loopWith(0.1);
  for (let piece = 0; piece < 100; piece++) {
    await work('handshakes', 1, 3);
    await setImmediate();
    share.hurry();
  }
  expect(loop.bulkMs / loop.now).toBeGreaterThan(0.9);
});
