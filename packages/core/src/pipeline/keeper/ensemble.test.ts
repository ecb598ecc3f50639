import { errorCodes, opcodes } from '@corral/protocol';
import { expect, test } from 'vitest';
import type { ReplicaOptions } from '../../contract/options.ts';
import { alone, hasStat, hexOf, ifMissing, isMissing, removeAll, together, tryRemove } from '../../testing/keeper.ts';
import { MemoryCluster } from '../../testing/memory-cluster.ts';
import { multiBody } from '../../testing/multi.ts';
import { digests } from '../../testing/started-cluster.ts';

const sids = { follower: 1, leader: 3, observer: 4 };
const roles = Object.entries(sids);

/** All servers but `without` have the extensions. `audited` has each server's audit events that name a path. */
function ensemble(without = 0, options: Partial<ReplicaOptions> = {}) {
  const cluster = new MemoryCluster(3, 1);
  const audited: Record<number, string[]> = {};
  for (const [sid, node] of cluster.nodes) {
    node.replica = { keeperExtensions: sid !== without, ...options };
    audited[sid] = [];
    node.probe = {
      audited: ({ operation, path, code, createMode = '-' }) => {
        if (path !== undefined) audited[sid].push(`${operation} ${path} ${code} ${createMode}`);
      },
    };
  }
  cluster.start();
  expect(cluster.elect().sid).toBe(sids.leader);
  return { cluster, audited };
}

test.each(roles)('writes through the %s are answered, and each change is audited', (_, sid) => {
  const { cluster, audited } = ensemble(2);
  const client = cluster.node(sid).connect();
  for (const part of [ifMissing('/a'), ifMissing('/a'), isMissing('/b'), ifMissing('/a/b'), tryRemove('/a')])
    expect(alone(client, part)).toBe(0);
  const unchanged = hasStat('/a', client.exists('/a').result.stat);
  expect(together(client, unchanged, removeAll('/a'), ifMissing('/c'), ifMissing('/c/e', 1))).toEqual([0, 0, 0, 0]);
  expect(together(client, removeAll('/c'), ifMissing('/x/y'))).toEqual([0, errorCodes.NoNode]);
  expect([1, 2].map((limit) => alone(client, removeAll('/c', limit)))).toEqual([errorCodes.NotEmpty, 0]);
  expect(audited[sid]).toEqual([
    ...['create /a 0 0', 'create /a/b 0 0', 'delete /a/b 0 -', 'delete /a 0 -', 'create /c 0 0', 'create /c/e 0 1'],
    ...['multiOperation /x/y -101 -', 'delete /c -111 -', 'delete /c/e 0 -', 'delete /c 0 -'],
  ]);
  expect(audited[sids.leader]).toEqual(audited[sid]);
  expect(digests(cluster).size).toBe(1);
});

test.each(roles)('an ephemeral createIfNotExists at the %s upgrades a local session', (_, sid) => {
  const node = ensemble(0, { localSessionsEnabled: true, localSessionsUpgradingEnabled: true }).cluster.node(sid);
  expect([alone(node.connect(), ifMissing('/a', 1)), ...together(node.connect(), ifMissing('/b', 1))]).toEqual([0, 0]);
});

test.each([sids.follower, sids.observer])('under a leader without the setting, server %i offers only reads', (sid) => {
  const node = ensemble(sids.leader).cluster.node(sid);
  const [one, other] = [node.connect(), node.connect()];
  expect(hexOf(one.getData('/keeper/feature_flags').result.data)).toBe('c422');
  expect(one.call('filteredList', { path: '/', watch: false, filter: 1 }).result.children).toEqual(['zookeeper']);
  expect(alone(one, ifMissing('/a'))).toBe(errorCodes.Unimplemented);
  expect(other.callRaw(opcodes.multi, multiBody([ifMissing('/a')])).err).toBe(errorCodes.Unimplemented);
  expect([one.isClosed, other.isClosed, node.member.pipeline.outstandingCount]).toEqual([true, true, 0]);
});

test('the leader rejects an extended multi from a follower without the setting, which could not answer it', () => {
  const client = ensemble(sids.follower).cluster.node(sids.follower).connect();
  expect(client.callRaw(opcodes.multi, multiBody([ifMissing('/a')])).err).toBe(errorCodes.MarshallingError);
});
