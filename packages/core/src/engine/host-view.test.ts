// The parts of an engine that serve the status, the settings and the shutdown of its host.

import { openAcl } from '@corral/protocol';
import { expect, test } from 'vitest';
import type { AuditEvent } from '../contract/probe.ts';
import { MemoryCluster } from '../testing/memory-cluster.ts';
import { MemoryReplica, plainOptions } from '../testing/memory-replica.ts';
import { started } from '../testing/started-cluster.ts';

const create = { path: '/a', data: null, acl: openAcl, flags: 0 };

test('a leader is idle only once its writes are committed and on its own disk', () => {
  const { cluster, leader, others } = started();
  const { member } = leader;
  const client = leader.connect();
  const state = (): unknown => [member.isIdle, member.zab.isSettled, member.outstandingCount];
  expect(state()).toEqual([true, true, 0]);
  for (const node of others) node.isHeld = true;
  client.submit('create', create);
  cluster.settle();
  expect(state()).toEqual([false, false, 1]);
  for (const node of others) node.isHeld = false;
  cluster.settle();
  expect(state()).toEqual([true, true, 0]);
  expect(client.replies()).toHaveLength(1);
  leader.isDiskHeld = true;
  client.delete('/a');
  expect(state()).toEqual([false, false, 0]);
  leader.releaseDisk();
  cluster.settle();
  expect(state()).toEqual([true, true, 0]);
});

test('a leader counts the syncs that wait for its quorum', () => {
  const { cluster, leader, others } = started();
  const client = leader.connect();
  for (const node of others) node.isHeld = true;
  client.submit('sync', { path: '/' });
  cluster.settle();
  expect(leader.zab.role.broadcast?.pendingSyncs).toBe(1);
  for (const node of others) node.isHeld = false;
  cluster.settle();
  expect(leader.zab.role.broadcast?.pendingSyncs).toBe(0);
});

test('a reset forgets the sizes of the proposals, but not their number', () => {
  const { leader } = started();
  const { stats } = leader.zab.local;
  const client = leader.connect();
  client.create('/large', { data: 'x'.repeat(1000) });
  expect(stats.maxProposalBytes).toBeGreaterThan(1000);
  stats.reset();
  expect(stats).toMatchObject({ proposals: 2, lastProposalBytes: -1, minProposalBytes: -1, maxProposalBytes: -1 });
  client.create('/small');
  expect([stats.minProposalBytes, stats.maxProposalBytes]).toEqual([stats.lastProposalBytes, stats.lastProposalBytes]);
});

test('a shutdown reports a write in flight to the audit log, without a result', () => {
  const events: AuditEvent[] = [];
  const cluster = new MemoryCluster(1);
  const node = cluster.node(1);
  node.probe = { audited: (event) => events.push(event) };
  cluster.start();
  const client = cluster.elect().connect();
  node.isDiskHeld = true;
  client.submit('create', create);
  cluster.settle();
  expect(events.splice(0)).toMatchObject([{ operation: 'createSession' }]);
  node.member.stopped();
  expect(events).toMatchObject([{ operation: 'create', path: '/a', code: undefined }]);
});

test('a lower snapCount takes effect while the server runs', () => {
  const world = new MemoryReplica();
  const client = world.connect();
  for (const path of ['/a', '/b', '/c']) client.create(path);
  expect(world.snapshots).toHaveLength(0);
  world.step({ kind: 'tune', tuning: { ...plainOptions, snapCount: 2 } });
  client.create('/d');
  expect(world.snapshots).toHaveLength(1);
});
