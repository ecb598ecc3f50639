// A leader fails with an uncommitted write, and returns when the others' commit logs have moved on.

import { openAcl } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import type { ClusterNode, MemoryCluster } from '../testing/memory-cluster.ts';
import {
  asideDirs,
  copyFiles,
  create,
  holds,
  replaceFiles,
  stopAll,
  stoppedCluster,
} from '../testing/stopped-cluster.ts';

const textOf = (node: ClusterNode, files: RegExp): string[] =>
  copyFiles(node, files).map(([, bytes]) => new TextDecoder().decode(bytes));
const othersThan = (node: ClusterNode): ClusterNode[] =>
  [...node.cluster.nodes.values()].filter((other) => other !== node);

function started(): MemoryCluster {
  const cluster = stoppedCluster(3);
  for (const node of cluster.nodes.values()) node.ensemble = { commitLogCount: 3 };
  cluster.start();
  create(cluster, '/committed');
  return cluster;
}

function failLeader(cluster: MemoryCluster): ClusterNode {
  const failed = cluster.elect();
  const client = failed.connect();
  for (const other of othersThan(failed)) {
    cluster.cut(failed.sid, other.sid);
    other.isHeld = true;
  }
  client.submit('create', { path: '/uncommitted', data: null, acl: openAcl, flags: 0 });
  cluster.settle();
  cluster.drop(failed.sid);
  for (const other of othersThan(failed)) other.isHeld = false;
  cluster.pass(2000);
  return failed;
}

function overwrite(cluster: MemoryCluster, count: number, value = 'later'): void {
  const client = cluster.elect().connect();
  for (let i = 0; i < count; i++) client.setData('/committed', value);
}

function rejoin(node: ClusterNode): void {
  node.cluster.cuts.clear();
  node.cluster.pass(5000);
  expect(node.zab.isServing).toBe(true);
  expect(node.notes.map(({ message }) => message)).toContainEqual(expect.stringMatching(/^SNAP to .* removes/));
}

function expectOnlyTail(node: ClusterNode): void {
  const saved = textOf(node, /discarded-/);
  expect(saved).toEqual([expect.stringContaining('/uncommitted')]);
  expect(saved[0]).not.toContain('/committed');
  expect(node.member.state.tree.find('/uncommitted')).toBe(-1);
  const past = textOf(node, /history\/log/).join();
  expect(past).toContain('/committed');
  expect(past).not.toContain('/uncommitted');
}

describe.each([false, true])('a SNAP sets only the tail aside (restarted: %s)', (isRestarted) => {
  test.each([1, 3])('after %d more epochs', (epochs) => {
    const cluster = started();
    const failed = failLeader(cluster);
    for (let i = 0; i < epochs; i++) {
      cluster.drop(cluster.elect().sid);
      cluster.pass(2000);
      overwrite(cluster, 10);
    }
    if (isRestarted) failed.restart();
    rejoin(failed);
    expectOnlyTail(failed);
  });
});

test('the tail survives a crash at any step of the synchronization', () => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const cluster = started();
    const failed = failLeader(cluster);
    overwrite(cluster, 10);
    cluster.cuts.clear();
    failed.restart();
    cluster.settleUntil(() => failed.notes.some(({ message }) => message.startsWith('SNAP to')));
    for (let step = 0; step < steps; step++) isDone = !cluster.advance();
    failed.restart();
    rejoin(failed);
    expectOnlyTail(failed);
  }
});

test('a leader that has forgotten the fork makes the learner keep everything', () => {
  const cluster = started();
  const failed = failLeader(cluster);
  overwrite(cluster, 10);
  for (const node of othersThan(failed)) node.restart();
  overwrite(cluster, 10);
  rejoin(failed);
  const dir = asideDirs(failed).find((name) => name.includes('discarded-'))!;
  expect(holds(failed, dir, '/uncommitted')).toBe(true);
});

test.each([2, 4])('a member with 4 writes keeps everything if a restored quorum reuses their epoch for %d', (count) => {
  const cluster = started();
  stopAll(cluster);
  const backup = copyFiles(cluster.node(2), /./);
  cluster.start();
  overwrite(cluster, 4, 'only copy');
  const { current } = cluster.node(1).zab.local.epochs;
  stopAll(cluster);
  for (const sid of [2, 3]) replaceFiles(cluster.node(sid), backup, /./);
  cluster.start(2, 3);
  overwrite(cluster, count);
  expect(cluster.node(2).zab.local.epochs.current).toBe(current);
  cluster.drop(2);
  cluster.pass(2000);
  create(cluster, ...Array.from({ length: 10 }, (_, i) => `/later${i}`));
  cluster.start(1);
  rejoin(cluster.node(1));
  expect(textOf(cluster.node(1), /discarded-.*snapshot/)).not.toEqual([]);
  const logs = textOf(cluster.node(1), /discarded-.*log/).join();
  expect(logs.match(/only copy/g)).toHaveLength(4);
});
