import type { Zxid } from '@corral/protocol';
import { expect, test } from 'vitest';
import { RestoredState } from '../state/restored-state.ts';
import { MemoryReplica, plainOptions } from '../testing/memory-replica.ts';
import { open } from '../testing/test-client.ts';
import { History } from '../zab/history.ts';
import { logFileName, snapshotFileName } from './file-names.ts';
import { recover } from './recovery.ts';
import { MemoryFiles } from './testing/memory-files.ts';
import { logOf, session, snapshotOf } from './testing/sample.ts';

const dirs = { snapDir: 'data', logDir: 'data' };

/** A snapshot, and one log for each list of zxids. All are relative to `boundary`. */
function directory(boundary: number, snapshot: number, logs: readonly (readonly number[])[]): MemoryFiles {
  const files = new MemoryFiles();
  const at = (offset: number): Zxid => (boundary + offset) as Zxid;
  files.writeDurably(`data/${snapshotFileName(at(snapshot))}`, snapshotOf(at(snapshot), ['zookeeper']));
  for (const offsets of logs) {
    const records = offsets.map((offset) => ({
      header: { clientId: session, cxid: 0, zxid: at(offset), time: 0 },
      txn: { kind: 'error', code: -101 } as const,
    }));
    files.writeDurably(`data/${logFileName(at(offsets[0]))}`, logOf(records));
  }
  return files;
}

const start = (files: MemoryFiles) => recover(files, dirs, () => new RestoredState(plainOptions, 100));

test.each([
  ['inside a log', -3, [[-2, -1, 0, 1, 2]]],
  [
    'at the end of a log',
    -3,
    [
      [-2, -1, 0],
      [1, 2],
    ],
  ],
  [
    'at the start of a log',
    -3,
    [
      [-2, -1],
      [0, 1, 2],
    ],
  ],
  [
    'right after the snapshot',
    -1,
    [
      [-2, -1],
      [0, 1, 2],
    ],
  ],
  [
    'as the snapshot',
    0,
    [
      [-1, 0],
      [1, 2],
    ],
  ],
])('a transaction with counter 0 is replayed %s, and stays out of the history of Zab', (_, snapshot, logs) => {
  for (const boundary of [2 ** 32, 5 * 2 ** 32]) {
    const { lastZxid, replayed, notes, target } = start(directory(boundary, snapshot, logs));
    expect([lastZxid, replayed, notes]).toEqual([boundary + 2, 2 - snapshot, []]);
    const history = new History({ entries: 100, bytes: Infinity }, target.base);
    for (const entry of target.entries) history.append(entry);
    expect([history.base, history.last]).toEqual([boundary, boundary + 2]);
  }
});

test.each([
  ['before counter 0', [[-2, 0, 1]]],
  ['before a log that starts with counter 0', [[-2], [0, 1]]],
  ['after counter 0', [[-2, -1, 0], [2]]],
])('a transaction that is missing %s is still a gap', (_, logs) => {
  expect(() => start(directory(2 ** 32, -3, logs))).toThrow(expect.objectContaining({ name: 'RecoveryRefused' }));
});

test.each([
  [2 ** 31, [-1, 0, 1]],
  [2 ** 32, [-1, 1, 2]],
])('a standalone server passes zxid %i, and gives counter 0 to no transaction', (boundary, offsets) => {
  const state = RestoredState.fresh(plainOptions);
  state.tree.lastZxid = (boundary - 3) as Zxid;
  const world = new MemoryReplica({}, state);
  const client = world.connect();
  const paths = ['/a', '/b', '/c'];
  for (const path of paths) client.call('create', { path, data: null, acl: open, flags: 0 });
  expect(paths.map((path) => state.tree.czxid(state.tree.find(path)) - boundary)).toEqual(offsets);
});
