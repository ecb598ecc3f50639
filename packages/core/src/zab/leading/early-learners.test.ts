import { expect, test } from 'vitest';
import type { PeerLink } from '../../contract/effects.ts';
import { EarlyLearners } from './early-learners.ts';

const ignore = (): void => undefined;

test('a 129th waiting connection replaces a silent one, or else the oldest', () => {
  const learners = new EarlyLearners();
  const closed: number[] = [];
  const add = (connection: number): void => {
    const close = (): void => void closed.push(connection);
    const link: PeerLink = { address: 'peer', backlog: 0, send: ignore, pause: ignore, resume: ignore, close };
    learners.add(connection, link, 0);
  };
  const greet = (connection: number): boolean => learners.received(connection, Uint8Array.of(1), 0, 1);
  for (let connection = 1; connection <= 128; connection++) {
    add(connection);
    if (connection !== 50) greet(connection);
  }
  expect(closed).toEqual([]);
  add(129);
  greet(129);
  add(130);
  expect(closed).toEqual([50, 1]);
  expect([1, 2, 50, 129, 130].map(greet)).toEqual([false, true, false, true, true]);
});
