// A replay skips most of a large ACL table, and must still give each node the ACL that recovery gives it.

import { Readable } from 'node:stream';
import { SnapshotReader, SnapshotWriter } from '@corral/core/storage';
import type { Acl, Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { drain, nodeAt as storedNode } from '../../core/src/log/testing/sample.ts';
import { replayState } from './archive.ts';
import type { Archive } from './archive.ts';
import { nodeAt } from './nodes.ts';
import { PastTree } from './past-tree.ts';
import { subtreeScope } from './scope.ts';

const aclOf = (id: number): Acl[] => [{ perms: 1, id: { scheme: 'digest', id: `user:${id}` } }];
/** The replay loads only this entry at once. */
const first: [number, Acl[]] = [1, [{ perms: 1, id: { scheme: 'digest', id: 'x'.repeat(1 << 19) } }]];
const aged = [2 ** 31, 9, 2 ** 32 + 5, 2 ** 40 + 7];

/** The node `/nN` has the Nth of `nodeIds`. */
function snapshotWith(tableIds: readonly number[], nodeIds: readonly number[], acl = aclOf): Uint8Array {
  const writer = new SnapshotWriter();
  writer.begin([], [first, ...tableIds.map((id): [number, Acl[]] => [id, acl(id)])]);
  writer.node(Object.assign(storedNode('', 1), { aclId: -1 }));
  nodeIds.forEach((aclId, at) => writer.node(Object.assign(storedNode(`/n${at}`, 1), { aclId })));
  writer.finish({ zxid: 1 as Zxid, lastZxid: 1 as Zxid });
  return drain(writer);
}

function* chunksOf(bytes: Uint8Array): Generator<Uint8Array> {
  const cut = bytes.length - 1000;
  yield bytes.subarray(0, cut);
  for (let at = cut; at < bytes.length; at += 13) yield bytes.subarray(at, at + 13);
}

it.each([
  ['unordered ids, and several nodes for one', snapshotWith([8, 3, 70, 4], [70, 1, 3, 70, -1]), 0],
  ['ids beyond 32 bits', snapshotWith(aged, aged), 0],
  [
    'ids that 0.3.0 truncated',
    snapshotWith(
      aged,
      aged.map((id) => id | 0),
    ),
    0,
  ],
  ['a truncated id that fits two ACLs', snapshotWith([3, 2 ** 32 + 3, 2 ** 32 + 7, 2 ** 33 + 7], [3, 7]), 1],
  ['ids that a fuzzy table lacks', snapshotWith([2, 3], [4, 3, 5, 2, 4]), 3],
  ['equal ACLs under two ids', snapshotWith([2, 3], [2, 3], () => aclOf(2)), 0],
])('a snapshot with %s', async (_, bytes, missing) => {
  const whole = replayState('on');
  const reader = new SnapshotReader(whole);
  reader.push(bytes);
  reader.finish();
  whole.snapshotDone({ zxid: 1 as Zxid });
  const paths = [0, 1, 2, 3, 4].map((at) => `/n${at}`);
  const snapshot = { zxid: 1, time: 0, read: () => Readable.from(chunksOf(bytes)) };
  for (const liveAcls of [undefined, whole.tree.acls]) {
    const archive = { snapshots: [snapshot], ttlNodes: 'on', memoryMax: Infinity, liveAcls } as Archive;
    const { tree } = (await PastTree.load(archive, subtreeScope('/', Infinity), snapshot))!;
    expect(paths.map((path) => nodeAt(tree, path))).toEqual(paths.map((path) => nodeAt(whole.tree, path)));
    expect(tree.acls.missing).toBe(missing);
  }
});
