import { JuteWriter, writeInitialMessage, writeNotification } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { expect, test, vi } from 'vitest';
import { memberOf } from '../src/cluster/cluster.ts';
import { ElectionCluster } from './election-cluster.ts';
import type { Options } from './election-cluster.ts';
import { RawClient } from './raw-client.ts';
import { isFull } from '../../../tests/harness/tier.ts';

function started(voters: number, options?: Options): ElectionCluster {
  const cluster = new ElectionCluster(voters, options);
  cluster.startAll();
  return cluster;
}

function settled(voters: number, options?: Options): ElectionCluster {
  const cluster = started(voters, options);
  cluster.settle();
  return cluster;
}

/** Servers that have just restarted, with random differences in epoch and zxid. */
function diverged(voters: number, options: Options): ElectionCluster {
  const cluster = settled(voters, options);
  const { random } = cluster;
  if (random.chance(50)) {
    cluster.kill(cluster.leader!, ...random.shuffle(cluster.voters).slice(0, (voters - 3) / 2));
    cluster.settle();
  }
  cluster.crashDuringWrite(...cluster.voters.filter((sid) => cluster.running.includes(sid) && random.chance(50)));
  cluster.startAll();
  return cluster;
}

function initialMessage(sid: number, port = 1): Uint8Array {
  const out = new JuteWriter();
  writeInitialMessage(out, { form: 'v1', sid, addresses: [{ host: 'outsider', port }] });
  return out.toBytes();
}

function notification(leader: number, round: number, zxid = 999): Uint8Array {
  const out = new JuteWriter();
  writeNotification(out, { state: 'looking', leader, zxid: zxid as Zxid, round, peerEpoch: 1, config: '' });
  return out.toBytes();
}

test('three servers elect the one with the largest epoch, zxid and id, in this order', () => {
  const cluster = settled(3);
  // Only the first decision counts: discovery would correct a wrong one.
  const elect = (...sids: number[]): number | undefined => {
    cluster.start(...sids);
    cluster.until(() => !cluster.zab(1).election.isLooking);
    const { leader } = cluster.zab(1).election;
    cluster.settle();
    expect(cluster.leader).toBe(leader);
    return leader;
  };
  expect(cluster.leader).toBe(3);
  cluster.crashDuringWrite();
  expect(elect(1, 2)).toBe(2);
  cluster.kill(1, 2);
  cluster.startAll();
  expect(cluster.zab(3).local.history.last).toBeGreaterThan(cluster.zab(2).local.history.last);
  expect(elect(1, 2, 3), 'a later epoch beats a larger zxid').toBe(2);
  cluster.crashDuringWrite();
  expect(elect(1, 2, 3), 'a larger zxid beats a larger id').toBe(2);
});

test('five servers elect one leader, whatever the network does with their bytes', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = started(5, { seed, splitDelivery: 60 });
    const took = cluster.until(() => cluster.leaders.length > 0);
    expect(took).toBeLessThan(100);
    expect(took + cluster.settle()).toBeLessThan(300);
    expect(cluster.leader).toBe(5);
  }
});

test('none of five servers that start together waits for the finalize timeout', () => {
  for (let seed = 1; seed <= 20; seed++) expect(started(5, { seed, splitDelivery: 60 }).settle()).toBeLessThan(100);
});

test('the finalize wait is skipped only if all voters take part', () => {
  expect(started(3).settle()).toBeLessThan(30);
  const two = new ElectionCluster(3);
  two.start(1, 2);
  const took = two.settle();
  expect(took).toBeGreaterThan(200);
  expect(took).toBeLessThan(300);
});

test('a lost leader is replaced within milliseconds', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = settled(5, { seed });
    cluster.run(1000);
    cluster.kill(5);
    expect(cluster.settle()).toBeLessThan(50);
    expect(cluster.leader).toBe(4);
  }
});

test('a restarted voter finds its leader in one round trip', () => {
  const cluster = settled(3);
  cluster.run(1000);
  cluster.kill(1);
  cluster.run(3000);
  cluster.start(1);
  const { election } = cluster.zab(1);
  const lookAgain = vi.spyOn(election, 'look');
  expect(cluster.until(() => election.leader === 3)).toBeLessThan(13);
  expect(cluster.settle()).toBeLessThan(15);
  expect(lookAgain).not.toHaveBeenCalled();
});

/** A fully connected majority, with each of the two other servers isolated or connected to one of its members. */
function* bridgedMajorities(): Generator<{ core: readonly number[]; bridges: readonly (number | undefined)[] }> {
  const sids = [1, 2, 3, 4, 5];
  for (const a of sids)
    for (const b of sids.filter((sid) => sid > a)) {
      const core = sids.filter((sid) => sid !== a && sid !== b);
      for (const first of [...core, undefined])
        for (const second of [...core, undefined]) yield { core, bridges: [first, second] };
    }
}

test('three connected servers of five elect a leader, whichever other links exist', () => {
  let seed = 0;
  for (const { core, bridges } of bridgedMajorities()) {
    for (const areOutsidersConnected of [true, false]) {
      // The stride is prime, so that the sample varies in every dimension.
      if (++seed % 11 !== 0 && !isFull) continue;
      const cluster = diverged(5, { seed, delayMs: 10, electionMaxMs: 2000 });
      if (seed % 3 === 0) cluster.settle();
      else cluster.run(cluster.random.below(500));
      const outside = cluster.voters.filter((sid) => !core.includes(sid));
      outside.forEach((sid, i) => core.forEach((other) => other === bridges[i] || cluster.cut(sid, other)));
      if (!areOutsidersConnected) cluster.cut(outside[0], outside[1]);
      // Lets the resets arrive, so that a leader without a quorum does not count.
      cluster.run(50);
      // The leader's quorum is either this majority, or a part of it with the other servers.
      cluster.until(() => core.some((sid) => cluster.zab(sid).isServing), 30_000);
    }
  }
});

test('observers follow the leader that the voters elect, and are not elected', () => {
  const cluster = settled(3, { observers: 2 });
  expect(cluster.roles).toBe('1 following, 2 following, 3 leading, 4 observing, 5 observing');
  cluster.kill(3);
  cluster.settle();
  expect(cluster.roles).toBe('1 following, 2 leading, 4 observing, 5 observing');
});

test('an observer with the smallest id is called by the voters', () => {
  const cluster = new ElectionCluster(4);
  const members = new Map(cluster.config.members).set(1, memberOf(1, 'observer'));
  for (const sid of members.keys()) cluster.manualConfigs.set(sid, { ...cluster.config, members });
  cluster.auditor.ghost.server(1).isVoter = false;
  cluster.startAll();
  cluster.settle();
  expect(cluster.roles).toBe('1 observing, 2 following, 3 following, 4 leading');
});

test('a server that was away while leaders changed finds the present one', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = settled(5, { seed });
    cluster.kill(1);
    for (let i = 0; i < 4; i++) {
      const leader = cluster.leader!;
      cluster.kill(leader);
      cluster.settle();
      cluster.start(leader);
      cluster.settle();
    }
    cluster.start(1);
    expect(cluster.settle()).toBeLessThan(50);
  }
});

test('rolling restarts converge each time', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const cluster = settled(5, { seed });
    for (const sid of [5, 1, 4, 2, 3, 5]) {
      cluster.kill(sid);
      cluster.run(cluster.random.below(400));
      cluster.start(sid);
      cluster.settle(3000);
    }
  }
});

test('a notification that arrives after the decision does not undo it', () => {
  const cluster = settled(5);
  cluster.crashDuringWrite();
  cluster.start(1, 2, 3, 4);
  cluster.settle();
  const lookAgain = vi.spyOn(cluster.zab(2).election, 'look');
  cluster.network.hold(5, 2, 'notification');
  cluster.start(5);
  cluster.run(100);
  cluster.network.release();
  cluster.run(1000);
  expect(cluster.leader).toBe(4);
  expect(lookAgain).not.toHaveBeenCalled();
});

test('a majority elects a leader although it cannot reach the best candidate', () => {
  const cluster = new ElectionCluster(5);
  for (const sid of [1, 2, 3]) cluster.cut(5, sid);
  cluster.startAll();
  cluster.until(() => [1, 2, 3].every((sid) => cluster.zab(sid).isServing), 5000);
  expect(cluster.zab(1).election.leader).not.toBe(5);
});

test('a server that answers no connection attempt does not delay the others', () => {
  const cluster = new ElectionCluster(5);
  cluster.node(5).power();
  cluster.start(1, 2, 3, 4);
  expect(cluster.settle()).toBeLessThan(300);
});

test('truncated notifications and garbage do not prevent an election', () => {
  const lines: string[] = [];
  const cluster = settled(3, { note: (line) => lines.push(line) });
  const { random } = cluster;
  const whole = notification(3, 1).subarray(4);
  lines.length = 0;
  for (let length = 0; length <= whole.length; length++) {
    const frame = new JuteWriter();
    frame.buffer(whole.subarray(0, length));
    cluster.sendAsOutsider(1, initialMessage(3), frame.toBytes());
    cluster.run(10);
  }
  for (let i = 0; i < 200; i++) {
    const garbage = Uint8Array.from({ length: random.between(1, 60) }, () => random.below(256));
    cluster.sendAsOutsider(1 + (i % 3), ...(i % 2 === 0 ? [initialMessage(3)] : []), garbage);
    cluster.run(1);
  }
  cluster.run(6000);
  const logOfFirst = lines.filter((line) => line.split(' ')[1] === 'A');
  expect(logOfFirst.join()).toContain('sent a notification that is dropped');
  expect(logOfFirst.length).toBeLessThan(9);
  cluster.kill(3);
  cluster.settle();
  expect(cluster.leader).toBe(2);
});

test('a huge round number does not prevent later elections', () => {
  const cluster = settled(3);
  for (const round of [2 ** 33, 2 ** 52, Number.MAX_SAFE_INTEGER]) {
    cluster.kill(2, 3);
    cluster.until(() => cluster.zab(1).election.isLooking);
    cluster.sendAsOutsider(1, initialMessage(3), notification(3, round));
    cluster.run(20);
    for (const sid of [2, 3]) {
      cluster.start(sid);
      cluster.settle();
    }
  }
  expect(Math.max(...[1, 2, 3].map((sid) => cluster.zab(sid).election.round))).toBeLessThan(100);
});

test('three empty servers find out that they are a new ensemble', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new ElectionCluster(3, { seed });
    for (const node of cluster.nodes.values()) {
      node.disk.wipe();
      cluster.queue.after(cluster.random.below(500), () => node.start());
    }
    cluster.until(() => cluster.isConverged, 2000);
  }
});

test.each(['lagging', 'new'])('a wiped server and a %s one wait for the third, and nothing is lost', (kind) => {
  for (let seed = 1; seed <= 5; seed++) {
    const cluster = new ElectionCluster(3, { seed });
    cluster.start(1, 2, ...(kind === 'new' ? [] : [3]));
    cluster.settle();
    cluster.kill(3);
    cluster.settle();
    cluster.crashDuringWrite(1);
    const { last } = cluster.auditor.ghost.server(1).history;
    cluster.node(2).wipe();
    cluster.start(2, 3);
    expect(cluster.runUntil(() => cluster.roles !== '2 looking, 3 looking', 20_000)).toBe(false);
    cluster.start(1);
    cluster.settle();
    expect(cluster.leader).toBe(1);
    expect(cluster.zab(2).local.history.last).toBe(last);
  }
});

test('a server that was away during a reconfiguration takes the newer configuration and finds the leader', () => {
  const cluster = settled(3, { joiners: 1, reconfigs: 1 });
  cluster.kill(1);
  const client = new RawClient(cluster, 1);
  client.connect(3);
  cluster.until(() => client.isConnected);
  const joiningServers = 'server.4=10.0.0.4:2888:3888:participant;10.0.0.4:2181';
  client.send('reconfig', { joiningServers, leavingServers: null, newMembers: null, curConfigId: -1n });
  cluster.run(1000);
  const { version } = cluster.zab(3).local.quorums.committed;
  cluster.kill(2, 3, 4);
  cluster.startAll();
  expect(cluster.zab(1).local.quorums.committed.version).toBeLessThan(version);
  cluster.settle();
  expect(cluster.leader).toBe(4);
  expect(cluster.zab(1).local.quorums.committed.version).toBe(version);
});

test('servers whose connections cross many times end with one between each two', () => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = started(5, { seed, delayMs: 60 });
    cluster.run(5000);
    const pairs = [...cluster.network.connections.values()]
      .filter(({ port }) => port === 'election')
      .map(({ dialer, acceptor }) => `${dialer}>${acceptor}`);
    expect(pairs.sort().join(' ')).toBe('2>1 3>1 3>2 4>1 4>2 4>3 5>1 5>2 5>3 5>4');
    expect(cluster.leader).toBeDefined();
  }
});

test('servers that cannot elect a leader back off', () => {
  const cluster = new ElectionCluster(5, { observers: 2 });
  for (const sid of [1, 2]) cluster.node(sid).wipe();
  cluster.start(1, 2, 3, 6, 7);
  // Servers in different rounds could correct each other forever.
  for (const sid of [3, 6, 7]) {
    const { election, local } = cluster.zab(sid);
    while (election.round < sid) election.look(local.now);
  }
  cluster.run(10_000);
  const receivers = cluster.running.map((sid) => vi.spyOn(cluster.zab(sid).election, 'receive'));
  const inMinutes = [1, 2, 3].map(() => {
    for (const receive of receivers) receive.mockClear();
    cluster.run(60_000);
    return receivers.flatMap(({ mock }) => mock.calls).length;
  });
  expect(inMinutes[0]).toBeLessThan(120);
  expect(inMinutes).toEqual(inMinutes.toSorted((a, b) => b - a));
});

test('after any mix of crashes and partitions, all servers find one leader', () => {
  for (let seed = 1; seed <= (isFull ? 40 : 12); seed++) {
    const cluster = diverged(3 + 2 * (seed % 3), { seed, observers: 1, delayMs: [0.2, 1, 20, 80][seed % 4] });
    const { random, running: all } = cluster;
    for (let i = 0; i < 15; i++) {
      cluster.run(random.below(700));
      const [a, b] = random.shuffle(all);
      const fault = random.below(4);
      if (fault === 0) cluster.kill(a);
      else if (fault === 1) cluster.cut(a, b);
      else if (fault === 2) cluster.heal();
      else cluster.startAll();
    }
    cluster.heal();
    cluster.startAll();
    cluster.settle(5000);
  }
});
