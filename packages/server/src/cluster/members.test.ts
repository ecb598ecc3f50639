import { expect, it } from 'vitest';
import { healthOf } from './members.ts';
import type { MemberStatus } from './members.ts';

it.each([
  ['standalone', 'healthy'],
  ['leader,follower,follower,observer', 'healthy'],
  ['leader,follower,not asked', 'healthy'],
  ['leader,follower,unreachable', 'degraded'],
  ['leader,follower,read-only', 'degraded'],
  ['leader,follower,leader', 'degraded'],
  ['not serving,follower,not asked', 'degraded'],
  ['not serving', 'down'],
  ['not serving,not asked,not asked', 'down'],
  ['read-only,unreachable,unreachable', 'down'],
])('an ensemble of %s is %s', (words, health) => {
  const members = words
    .split(',')
    .map((word) => (/^(not|un)/.test(word) ? { state: word, role: null } : { state: 'serving', role: word }));
  expect(healthOf({ members: members as MemberStatus[], leader: null, quorum: null, problems: [] })).toBe(health);
});
