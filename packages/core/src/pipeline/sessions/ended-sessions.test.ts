import type { SessionId } from '@corral/protocol';
import { expect, test } from 'vitest';
import { EndedSessions, endedSessionsMin } from './ended-sessions.ts';

const id = (n: number) => BigInt(n) as SessionId;

test('remembers the latest sessions and forgets older ones', () => {
  const ended = new EndedSessions();
  const last = 2 * endedSessionsMin + 1;
  for (let n = 1; n <= last; n++) ended.add(id(n));
  const asked = [1, last - endedSessionsMin, last, last + 1];
  expect(asked.map((n) => ended.has(id(n)))).toEqual([false, true, true, false]);
});
