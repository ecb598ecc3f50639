// Invariant 46, with packets that a test makes up.

import { packetTypes } from '@corral/protocol';
import type { PacketName, QuorumPacket, Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { StagedHistory, zxid } from '../testing/staged-history.ts';
import { Learning } from './learner-sync.ts';

const packet = (name: PacketName, at: number): QuorumPacket => ({
  type: packetTypes[name],
  zxid: at as Zxid,
  data: null,
  authinfo: null,
});

/** A follower that is brought up to date while 1.1 and 1.2 are on their way, the first of which is decided before it serves. */
function follower(): Learning {
  const h = new StagedHistory();
  const learning = new Learning(h.ghost, h.view(2), h.disks.get(2)!);
  const sent = [
    ['diff', 0],
    ['newLeader', zxid(1, 0)],
    ['proposal', zxid(1, 1)],
    ['proposal', zxid(1, 2)],
    ['commit', zxid(1, 1)],
    ['upToDate', 0],
  ] as const;
  for (const [name, at] of sent) learning.fromLeader(name, packet(name, at));
  return learning;
}

it('46 is broken when a follower does not acknowledge what came before it served', () => {
  expect(follower().unacknowledged).toBe('2 serves, has nothing more to do, and has not acknowledged 1.2');
});

it('46 is not broken when it acknowledges that, and not what was decided before', () => {
  const learning = follower();
  learning.fromLearner(packet('ack', zxid(1, 2)));
  expect(learning.unacknowledged).toBeUndefined();
});
