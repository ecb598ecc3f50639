import { encodeText } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { expect, test } from 'vitest';
import type { SnapshotSource } from '../contract/effects.ts';
import { SnapshotReader } from '../log/snapshot-reader.ts';
import { SnapshotWriter } from '../log/snapshot-writer.ts';
import { anyone, drain, nodeAt } from '../log/testing/sample.ts';
import type { Txn } from '../log/txn.ts';
import { plainOptions } from '../testing/memory-replica.ts';
import { RestoredState } from './restored-state.ts';
import { snapshotOf } from './snapshots.ts';
import { TreeMeter } from './tree-meter.ts';

const aclOf = (name: number | string): readonly Acl[] => [{ perms: 1, id: { scheme: 'digest', id: `user:${name}` } }];

/** A snapshot in which each ACL is named after its id, and the node `/nN` has the Nth of `nodeIds`. */
function stored(tableIds: readonly number[], nodeIds: readonly number[]): Uint8Array {
  const writer = new SnapshotWriter();
  writer.begin(
    [],
    tableIds.map((id) => [id, aclOf(id)]),
  );
  writer.node(Object.assign(nodeAt('', 1), { aclId: -1 }));
  nodeIds.forEach((aclId, at) => writer.node(Object.assign(nodeAt(`/n${at}`, 1), { aclId })));
  writer.finish({ zxid: 1 as Zxid });
  return drain(writer);
}

function load<T extends RestoredState | TreeMeter>(target: T, chunks: Iterable<Uint8Array>): T {
  const reader = new SnapshotReader(target);
  for (const chunk of chunks) reader.push(chunk);
  reader.finish();
  target.snapshotDone({ zxid: 1 as Zxid });
  return target;
}

function* chunksOf(source: SnapshotSource): Generator<Uint8Array> {
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) yield chunk;
}

const stateOf = (...chunks: Uint8Array[]): RestoredState => load(new RestoredState(plainOptions), chunks);
const aclAt = ({ tree }: RestoredState, path: string): readonly Acl[] => tree.acl(tree.find(path));

function apply(state: RestoredState, txn: Txn): void {
  state.apply({ clientId: 1n as SessionId, cxid: 0, zxid: (state.tree.lastZxid + 1) as Zxid, time: 0 }, txn);
}

function create(state: RestoredState, path: string, acl: readonly Acl[]): void {
  const node = { path, data: encodeText(path), acl, ephemeral: false, parentCversion: -1, ttlMs: 0 };
  apply(state, { kind: 'create', code: 1, ...node });
}

const ids = [3, 2 ** 31 - 1, 2 ** 31, 2 ** 31 + 5, 2 ** 32, 2 ** 32 + 5, 2 ** 40 + 9];

test.each([
  ['whole ids, as Apache writes them', [...ids, 2 ** 32 - 1, 2 ** 32 + 3], (id: number) => id],
  ['only 32 bits of each id, as 0.3.0 writes them', ids, (id: number) => id | 0],
])('nodes with %s keep their ACLs through a load and a snapshot', (_, table, inNode) => {
  const bytes = stored(table, table.map(inNode));
  const state = stateOf(bytes);
  create(state, '/new', aclOf('new'));
  const again = stateOf(...chunksOf(snapshotOf(state, plainOptions)));
  expect(table.map((_id, at) => aclAt(again, `/n${at}`))).toEqual(table.map(aclOf));
  expect(aclAt(again, '/new')).toEqual(aclOf('new'));
  expect(Math.max(...state.tree.acls.entries().map(([id]) => id))).toBeLessThanOrEqual(table.length + 2);
  const meter = load(new TreeMeter(1, () => undefined), [bytes]);
  const built = stateOf(bytes);
  const deletion: Txn = { kind: 'delete', code: 2, path: '/n2' };
  const [meterBytes, treeBytes] = [meter.sizeBytes, built.tree.sizeBytes];
  meter.txn({ clientId: 1n as SessionId, cxid: 0, zxid: 2 as Zxid, time: 0 }, deletion);
  apply(built, deletion);
  expect(meterBytes - meter.sizeBytes).toBe(treeBytes - built.tree.sizeBytes);
});

const closedAcl = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

test('a truncated id is not guessed if it has a meaning of its own, or fits two ACLs', () => {
  const state = stateOf(stored([3, 2 ** 32 + 3, 2 ** 32 - 1, 2 ** 32 + 7, 2 ** 33 + 7], [3, -1, 7]));
  expect(['/n0', '/n1', '/n2'].map((path) => aclAt(state, path))).toEqual([aclOf(3), anyone, closedAcl]);
  expect(() => stateOf(stored([2 ** 31, 2 ** 32 + 2 ** 31], [-(2 ** 31)]))).toThrow('invalid ACL id -2147483648');
});

test('a node of a fuzzy snapshot waits for the log, however high its id', () => {
  const state = stateOf(stored([2 ** 32], [2 ** 32, 2 ** 32 + 1]));
  expect([aclAt(state, '/n1'), state.tree.acls.missing]).toEqual([closedAcl, 1]);
  create(state, '/n1', aclOf('late'));
  create(state, '/other', aclOf('other'));
  expect([aclAt(state, '/n1'), state.tree.acls.missing]).toEqual([aclOf('late'), 0]);
});

test('a node that was given an ACL without permissions does not count as missing', () => {
  const state = stateOf(stored([1], [1, 2]));
  create(state, '/other', closedAcl);
  expect(state.tree.acls.missing).toBe(1);
});

test('a snapshot in progress stays exact while its ids are given to other ACLs', () => {
  const state = stateOf(stored([1, 2], [1, 2]));
  const before = state.tree.acls.entries().map(([id]) => id);
  const source = snapshotOf(state, plainOptions);
  for (let round = 0; round < 10; round++) {
    apply(state, { kind: 'delete', code: 2, path: '/n0' });
    create(state, '/n0', aclOf(`round ${round}`));
    apply(state, { kind: 'setAcl', path: '/n1', acl: anyone, version: 1 });
    apply(state, { kind: 'setAcl', path: '/n1', acl: aclOf(`set ${round}`), version: 2 });
  }
  expect(state.tree.acls.entries().map(([id]) => id)).toEqual(before);
  const loaded = stateOf(...chunksOf(source));
  expect([aclAt(loaded, '/n0'), aclAt(loaded, '/n1')]).toEqual([aclOf(1), aclOf(2)]);
});
