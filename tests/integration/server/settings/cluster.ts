// The effects of the ensemble settings, on a virtual clock.

import type { FlatSettings } from '@corral/config';
import { coreOptions } from '@corral/server/core-options';
import { errorCodes } from '@corral/protocol';
import { ClusterNode, MemoryCluster } from '../../../../packages/core/src/testing/memory-cluster.ts';
import { bytesOf, open } from '../../../../packages/core/src/testing/test-client.ts';
import type { TestClient } from '../../../../packages/core/src/testing/test-client.ts';
import { proof } from './proof.ts';
import type { Proofs } from './proof.ts';

const tickTime = 200;
const lines = Object.fromEntries([1, 2, 3].map((sid) => [`server.${sid}`, `h${sid}:1:2`]));

function configure(node: ClusterNode, settings: FlatSettings): void {
  const all = { tickTime, initLimit: 10, syncLimit: 5, ...lines, ...settings };
  const { replica, ensemble } = coreOptions(all, { sid: node.sid, startedAt: 1_700_000_000_000 });
  node.replica = replica;
  node.ensemble = { ...ensemble!, config: node.cluster.config, electionFinalizeMs: 20 };
}

function clusterOf(settings: FlatSettings): MemoryCluster {
  const cluster = new MemoryCluster(3);
  for (const node of cluster.nodes.values()) configure(node, settings);
  cluster.start();
  return cluster;
}

interface Led {
  readonly cluster: MemoryCluster;
  readonly leader: ClusterNode;
  readonly follower: ClusterNode;
}

const led =
  (look: (led: Led) => unknown) =>
  (settings: FlatSettings): unknown => {
    const cluster = clusterOf(settings);
    const leader = cluster.elect();
    const follower = [...cluster.nodes.values()].find((node) => node !== leader)!;
    return look({ cluster, leader, follower });
  };

const create = (client: TestClient, path: string, flags = 0): number =>
  client.call('create', { path, data: bytesOf('x'), acl: open, flags }).err;

function write(client: TestClient, count: number): void {
  for (let at = 0; at < count; at++) create(client, `/n${at}`);
}

/** The sync type of a follower that missed this many transactions. */
const syncOf = (missed: number) =>
  led(({ cluster, leader, follower }) => {
    const client = leader.connect();
    const before = { ...leader.zab.local.stats.syncs };
    follower.stop();
    write(client, missed);
    follower.start();
    cluster.pass(20 * tickTime);
    const { SNAP, DIFF } = leader.zab.local.stats.syncs;
    return SNAP > before.SNAP ? 'SNAP' : DIFF > before.DIFF ? 'DIFF' : 'none';
  });

/** True if a server gives up after this many ticks without an answer. */
function givesUp(cluster: MemoryCluster, node: ClusterNode, ticks: number): boolean {
  for (const other of cluster.nodes.values()) other.isHeld = other !== node;
  const { state } = node.zab;
  for (let tick = 0; tick < ticks && node.zab.state === state; tick++) cluster.pass(tickTime);
  return node.zab.state !== state;
}

/** Counts the election notifications sent to an unresponsive peer. */
function notifications(settings: FlatSettings, ms: number): number {
  const cluster = new MemoryCluster(3);
  const [one, two] = [cluster.node(1), cluster.node(2)];
  for (const node of [one, two]) configure(node, settings);
  two.isHeld = true;
  cluster.start(1, 2);
  cluster.pass(ms);
  return cluster.ends.filter((end) => end.node === two).reduce((sum, end) => sum + end.chunks.length, 0);
}

export const clusterProofs: Proofs = {
  initLimitTicks: proof({ 3: true, 100: false }, (settings) => {
    const cluster = clusterOf(settings);
    // The highest id wins a tie. With their disks blocked, the others cannot acknowledge its epoch.
    for (const sid of [1, 2]) cluster.node(sid).isDiskHeld = true;
    const leader = cluster.node(3);
    while (leader.zab.state !== 'leading') cluster.pass(tickTime);
    return givesUp(cluster, leader, 20);
  }),
  syncLimitTicks: proof(
    { 3: true, 100: false },
    led(({ cluster, leader }) => givesUp(cluster, leader, 20)),
  ),
  // The whole seconds until a follower leaves a frozen leader. Its lease and the wait for a new one last ten.
  leaderSilenceMs: proof(
    { 300: 0, 4300: 4, 0: 9 },
    led(({ cluster, leader, follower }) => {
      cluster.pass(10 * tickTime);
      leader.isHeld = true;
      const { current } = follower.zab.local.epochs;
      let ms = 0;
      for (; follower.zab.isServing && follower.zab.local.epochs.current === current; ms += 100) cluster.pass(100);
      return Math.floor(ms / 1000);
    }),
    { syncLimit: 100 },
  ),
  notificationIntervalMinMs: proof({ 50: true, 2000: false }, (settings) => notifications(settings, 1900) > 3),
  notificationIntervalMaxMs: proof({ 200: true, 60000: false }, (settings) => notifications(settings, 60_000) > 20),
  commitLogCount: proof({ 500: 'SNAP', 2000: 'DIFF' }, syncOf(800)),
  forceSnapshotSync: proof({ true: 'SNAP', false: 'DIFF' }, syncOf(5)),
  epochTxnsMax: proof(
    { 100: true, 100000: false },
    led(({ cluster, leader }) => {
      const before = leader.zab.local.epochs.current;
      write(leader.connect(), 150);
      cluster.pass(50 * tickTime);
      return cluster.elect().zab.local.epochs.current > before;
    }),
  ),
  leaderServes: proof(
    { yes: true, no: false },
    led(({ leader }) => leader.connect().welcome !== undefined),
  ),
  localSessionsEnabled: proof(
    { true: 0, false: 1 },
    led(({ leader, follower }) => {
      follower.connect();
      return leader.member.inspect().sessions.size;
    }),
  ),
  localSessionsUpgradingEnabled: proof(
    { true: 0, false: errorCodes.EphemeralOnLocalSession },
    led(({ follower }) => create(follower.connect(), '/e', 1)),
    { localSessionsEnabled: true },
  ),
  readOnlyModeEnabled: proof(
    { true: true, false: false },
    led(({ cluster, leader }) => {
      for (const node of cluster.nodes.values()) if (node !== leader) node.stop();
      cluster.pass(50 * tickTime);
      return leader.connect({ readOnly: true }).welcome !== undefined;
    }),
  ),
  reconfigEnabled: proof(
    { true: errorCodes.NoAuth, false: errorCodes.ReconfigDisabled },
    led(({ leader }) => {
      const change = { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1n };
      return leader.connect().call('reconfig', change).err;
    }),
  ),
  // peerType applies only to a server that is not in the member list yet.
  peerType: proof({ participant: 'following', observer: 'observing' }, (settings) => {
    const cluster = clusterOf({ reconfigEnabled: true });
    cluster.elect();
    const joiner = new ClusterNode(cluster, 4);
    cluster.nodes.set(4, joiner);
    configure(joiner, { ...settings, reconfigEnabled: true });
    joiner.start();
    cluster.pass(50 * tickTime);
    return joiner.zab.state;
  }),
};
