// Tests the check that logged records continue from a zxid. The command as a whole is tested with `corral backup`.

import { zxidOf as z } from '@corral/protocol';
import { expect, it } from 'vitest';
import { checkContinuity } from './committed-log.ts';

const usual = { after: z(1, 5), upTo: z(2, 9), snapshots: [0], oldestLog: z(1, 1) };

it.each([
  ['dense records follow', { zxids: [z(1, 5), z(1, 6), z(1, 7)] }, 'follows', 3],
  ['a new epoch follows a record of the same log', { zxids: [z(1, 5), z(2, 1)] }, 'follows', 2],
  ['a page ends before a hole', { zxids: [z(1, 5), z(1, 6), z(1, 8)] }, 'follows', 2],
  ['a hole at the beginning is a loss', { zxids: [z(1, 5), z(1, 7)] }, 'lost', 0],
  ['a snapshot between two epochs may hide a hole', { zxids: [z(1, 5), z(2, 1)], snapshots: [z(1, 8)] }, 'lost', 0],
  ['the end of an epoch may have been purged', { zxids: [z(2, 1)], oldestLog: z(2, 1) }, 'lost', 0],
  ['a snapshot proves where an epoch ended', { zxids: [z(2, 1)], snapshots: [z(1, 5)] }, 'follows', 1],
  ['a log that passes a zxid without having it is another history', { zxids: [z(2, 1)] }, 'foreign', 0],
  ['the beginning of an epoch is in no log', { after: z(2, 0), zxids: [z(3, 1)], upTo: z(3, 1) }, 'lost', 0],
  ['a tree that is ahead of an empty log came from a leader', { zxids: [], oldestLog: undefined }, 'lost', 0],
  ['nothing needs to follow the last transaction', { zxids: [], upTo: z(1, 5) }, 'follows', 0],
])('%s', (_, found, reach, count) => {
  expect(checkContinuity({ ...usual, ...found })).toEqual({ reach, count });
});
