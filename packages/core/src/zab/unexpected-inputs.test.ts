// Packets and files that no healthy ensemble produces. None may halt a server or change committed data.

import { JuteWriter, opcodes, packetTypes, writePacket, zxidOf } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, test, vi } from 'vitest';
import { ConfigFiles } from '../hosting/config-files.ts';
import { MemoryCluster } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { checkKeepsCommitted } from './learning/learner-safety.ts';

function restartAll(cluster: MemoryCluster): ClusterNode {
  for (const node of cluster.nodes.values()) node.stop();
  cluster.start();
  return cluster.elect();
}

/** Three servers in their second epoch, with two transactions of the first. */
function used(): { cluster: MemoryCluster; leader: ClusterNode; follower: ClusterNode } {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values()) node.ensemble = { reconfigEnabled: true };
  restartAll(cluster).connect().create('/a');
  return { cluster, leader: restartAll(cluster), follower: cluster.node(1) };
}

/** Puts packets into the newest connection between two servers. */
function send(from: ClusterNode, to: ClusterNode, packets: [type: number, zxid: number, data?: Uint8Array][]): void {
  const { ends } = from.cluster;
  const out = new JuteWriter();
  for (const [type, zxid, data] of packets) writePacket(out, type, zxid as Zxid, data);
  ends.findLast((end, at) => end.node === to && !end.isClosed && ends[at ^ 1].node === from)!.chunks.push(out.view());
  from.cluster.settle();
}

test('a proposed configuration that is in no log does not come back at a later start', () => {
  const { cluster, leader } = used();
  const members = new Map([...cluster.config.members].slice(1));
  new ConfigFiles(leader.files, '/data').write('next', { version: zxidOf(2, 1), members });
  restartAll(cluster).connect().create('/b');
  expect(restartAll(cluster).zab.local.quorums.committed.voters).toEqual([1, 2, 3]);
});

test.each([zxidOf(1, 9), zxidOf(2, 0)])('a COMMIT of %d, between two epochs, commits nothing new', (between) => {
  const { leader, follower } = used();
  const payload = leader.zab.local.history.at(0)!.payload.slice();
  new DataView(payload.buffer).setBigInt64(12, BigInt(zxidOf(2, 1)));
  send(leader, follower, [
    [packetTypes.proposal, zxidOf(2, 1), payload],
    [packetTypes.commit, between],
  ]);
  expect([follower.halts, follower.member.applied]).toEqual([[], zxidOf(1, 2)]);
});

test('a learner leaves a leader that sends a negative history id', () => {
  const { cluster, leader, follower } = used();
  follower.restart();
  cluster.settleUntil(() => follower.zab.role?.phase === 'synchronisation');
  send(leader, follower, [
    [packetTypes.diff, zxidOf(1, 2)],
    [packetTypes.historyId, -1, new Uint8Array(1)],
    [packetTypes.newLeader, zxidOf(2, 0)],
  ]);
  expect(follower.halts).toEqual([]);
  expect(follower.notes.map(({ message }) => message).join()).toContain('negative history id');
});

test('a learner cannot open session 0, which would own every persistent node', () => {
  const { leader } = used();
  const session = 0n as SessionId;
  leader.member.request(1, { session, cxid: 0, opcode: opcodes.createSession, body: Uint8Array.of(0, 0, 9, 0) }, null);
  expect(leader.member.inspect().sessions.get(session)).toBeUndefined();
});

test('a snapshot labeled with an epoch start is not replaced by one that lacks its last change', () => {
  const { cluster, follower } = used();
  for (const node of cluster.nodes.values()) node.stop();
  follower.start();
  const parts = { local: follower.zab.local, app: follower.member };
  parts.local.history.reset(zxidOf(2, 0));
  parts.local.history.commit(zxidOf(2, 0));
  checkKeepsCommitted(parts, 3, zxidOf(1, 2));
  expect(() => checkKeepsCommitted(parts, 3, zxidOf(1, 1))).toThrow(/would discard committed/);
});

// Otherwise a split vote would retry it, and two healthy servers could alternate in following it forever.
test('a leader with another history id counts as unreachable', () => {
  const { cluster, leader, follower } = used();
  follower.restart();
  const failed = vi.spyOn(follower.zab.election, 'didNotLead');
  cluster.settleUntil(() => follower.zab.role?.phase === 'synchronisation');
  send(leader, follower, [[packetTypes.historyId, 12345, new Uint8Array(1)]]);
  expect(failed.mock.calls[0].slice(0, 2)).toEqual([leader.sid, false]);
});

test.each(['no key', ' 1 2 12345', ' 1'.repeat(40_000)])('a malformed roster is not kept (%#)', (text) => {
  const { leader, follower } = used();
  const { role, roster } = follower.zab;
  const before = roster.text;
  send(leader, follower, [[packetTypes.roster, -1, new TextEncoder().encode(text)]]);
  expect([follower.halts, follower.zab.role === role, roster.text]).toEqual([[], false, before]);
});
