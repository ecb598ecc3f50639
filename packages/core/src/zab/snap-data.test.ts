import { zxidNone, zxidOf } from '@corral/protocol';
import { expect, test } from 'vitest';
import { History } from './history.ts';
import { decodeSnapData, encodeSnapData } from './snap-data.ts';

const z = zxidOf;

/** Only the last two entries are in memory, and the last one is outstanding. */
function leaderHistory(): History {
  const history = new History({ entries: 2, bytes: 1000 }, z(1, 5));
  const payloads = [z(2, 1), z(2, 2), z(4, 1), z(5, 1), z(5, 2), z(5, 3)].map((zxid) => {
    const payload = new Uint8Array(40);
    new DataView(payload.buffer).setBigInt64(12, BigInt(zxid));
    history.append({ zxid, payload });
    return payload;
  });
  history.commit(z(5, 2));
  history.trim(z(5, 2));
  for (const evicted of payloads.slice(0, 4)) evicted.fill(0xee);
  return history;
}

const forkAt = (zxid: number) => ({ fork: { zxid, beginning: expect.any(Uint8Array) } });

test.each([
  ['is behind in an earlier epoch', z(2, 1), { includesLearner: true }],
  ['is behind in this epoch', z(5, 1), {}],
  ['has a tail of an earlier epoch', z(2, 3), forkAt(z(2, 2))],
  ['has an epoch that the leader lacks', z(3, 1), forkAt(z(2, 2))],
  ['is ahead of the snapshot', z(5, 9), forkAt(z(5, 2))],
  ['has a tail after a transaction that the leader knows only by its zxid', z(1, 6), {}],
  ['reports no history', zxidNone, {}],
])('the SNAP for a learner that %s', (_, last, expected) => {
  expect(decodeSnapData(encodeSnapData(leaderHistory(), last, z(5, 2)))).toEqual(expected);
});

test('short, invalid or unknown data claims nothing', () => {
  const invalidZxid = new Uint8Array(29).fill(2);
  for (const data of [Uint8Array.of(), Uint8Array.of(2, 0), invalidZxid, Uint8Array.of(3)])
    expect(decodeSnapData(data)).toEqual({});
});
