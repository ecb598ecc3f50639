// The lease and the expiry of sessions, with the usual timeouts. The simulator checks the same rules under random faults.

import { describe, expect, test } from 'vitest';
import { Scene } from '../testing/scene.ts';
import type { Leader } from '../zab/leading/leader.ts';

describe('a member that is cut off from its peers', () => {
  const roles = ['follower', 'observer', 'leader', 'follower of an older release'] as const;
  const cases = roles.flatMap((role) => [2000, 4000, 10_000, 40_000].map((timeoutMs) => ({ role, timeoutMs })));

  test.each(cases)('as $role, lets go of a session of $timeoutMs ms before it expires', ({ role, timeoutMs }) => {
    const scene = new Scene({ observers: 1, old: role === 'follower of an older release' ? [1] : [] });
    scene.pass(15_000);
    const node = role === 'leader' ? scene.leader : scene.cluster.node(role === 'observer' ? 4 : 1);
    expect(node === scene.leader).toBe(role === 'leader');
    const holder = scene.hold(node, timeoutMs);
    scene.pass(3000);
    scene.cutOff(node);
    scene.pass(timeoutMs + 20_000);
    expect(holder.expiredAt).toBeLessThan(Infinity);
    expect(holder.closedAt).toBeLessThan(holder.expiredAt);
    expect(holder.expiredAt - holder.heardAt).toBeGreaterThanOrEqual(timeoutMs);
  });

  test('by a long pause, does not answer an expired session under its next lease', () => {
    const scene = new Scene();
    const [follower] = scene.followers;
    const [short, long] = [4000, 20_000].map((timeoutMs) => scene.hold(follower, timeoutMs));
    short.client.submit('ping', {}, -2);
    const lagging = scene.cluster.ends.find((end) => end.node === follower && end.port === 'quorum' && !end.isClosed)!;
    scene.cluster.settle();
    lagging.isPaused = true;
    scene.pause([follower], 9000);
    const bytes = short.client.link.arrived.length;
    scene.pass(500);
    expect(follower.member.pipeline.connections.lease.isValid).toBe(true);
    expect(short.expiredAt).toBeLessThan(Infinity);
    expect([short.client.link.arrived.length, short.client.isClosed, long.client.isClosed]).toEqual([
      bytes,
      true,
      false,
    ]);
  });

  test('as leader, says of no session that it has expired', () => {
    const scene = new Scene();
    const [follower] = scene.followers;
    const old = scene.hold(follower, 2000);
    scene.cutOff(scene.leader);
    const answers = [];
    for (let ms = 0; ms < 12_000; ms += 500) {
      scene.leader.member.pipeline.expireNow(old.client.session);
      answers.push(scene.leader.connect(old.client.welcome));
      scene.pass(500);
    }
    expect(answers.map(({ link }) => link.arrived.length)).toEqual(answers.map(() => 0));
  });

  test('as leader, does not disown a session of its successor while its lease lasts', () => {
    const scene = new Scene();
    scene.cutOff(scene.leader);
    for (const follower of scene.followers) follower.restart();
    scene.pass(1000);
    const { welcome } = scene.followers[0].connect();
    expect([welcome?.timeoutMs, scene.leader.member.pipeline.connections.lease.isValid]).toEqual([10_000, true]);
    const knock = scene.leader.connect(welcome);
    scene.pass(6000);
    expect([knock.isClosed, knock.link.arrived.length]).toEqual([true, 0]);
  });
});

describe('the time of expiry', () => {
  test('is within the timeout, the lease and a tick for a client that dies with its member', () => {
    const scene = new Scene();
    const holder = scene.hold(scene.followers[0], 6000);
    scene.pass(3000);
    const diedAt = scene.cluster.now;
    scene.followers[0].stop();
    scene.pass(15_000);
    expect(holder.expiredAt - diedAt).toBeLessThanOrEqual(6000 + 3000 + 2000);
  });

  test.each([0, 700, 1400])(
    'is not postponed for a client that freezes at %i ms while another member is dark',
    (ms) => {
      const scene = new Scene();
      scene.pass(ms);
      const holders = [scene.leader, scene.followers[0]].map((node) => scene.hold(node, 4000));
      scene.followers[1].stop();
      for (const holder of holders) holder.isFrozen = true;
      scene.pass(10_000);
      for (const { expiredAt, heardAt, closedAt } of holders) {
        expect(expiredAt - heardAt).toBeLessThanOrEqual(4000 + 3000);
        expect(closedAt).toBeLessThanOrEqual(expiredAt);
      }
    },
  );

  test('waits for a member that still answers a session after a late handshake elsewhere', () => {
    const scene = new Scene();
    const [first, second] = scene.followers;
    const holder = scene.hold(first, 4000);
    scene.cutOff(first);
    second.connect(holder.client.welcome).drop();
    scene.pass(15_000);
    expect(holder.expiredAt).toBeLessThan(Infinity);
    expect(holder.expiredAt - holder.heardAt).toBeGreaterThanOrEqual(4000);
  });

  test('waits for a member that has kept a connection through a handover', () => {
    const scene = new Scene({ voters: 5 });
    const holder = scene.hold(scene.cluster.node(1), 4000);
    scene.leader.now({ kind: 'handOverTo', sid: 2 });
    scene.pass(10_000);
    expect([scene.cluster.leader?.sid, holder.closedAt]).toEqual([2, Infinity]);
    scene.cutOff(scene.cluster.node(1));
    scene.pass(15_000);
    expect(holder.expiredAt).toBeLessThan(Infinity);
    expect(holder.expiredAt - holder.heardAt).toBeGreaterThanOrEqual(4000);
  });
});

describe('a lease', () => {
  test('ends with that of a leader that has lost its quorum', () => {
    const scene = new Scene({ voters: 5 });
    const [loyal, ...others] = scene.followers;
    scene.pass(1000);
    for (const node of others) scene.cutOff(node);
    scene.pass(2000);
    expect(loyal.zab.role!.lease.end).toBeLessThanOrEqual(scene.leader.zab.role!.lease.end);
  });

  test('lasts an eighth longer for the leader, whose clock may run faster', () => {
    const scene = new Scene();
    const [follower] = scene.followers;
    scene.pass(1000);
    const answersUntil = (scene.leader.zab.role as Leader).lease.answersUntil(follower.sid, Infinity);
    expect(answersUntil - follower.zab.role!.lease.end).toBeGreaterThanOrEqual(2800 / 8);
  });
});

describe('no connection is closed, and no leader replaced unless it alone is silent,', () => {
  function expectNoLoss(scene: Scene, fault: () => void, elections = 0): void {
    for (const node of scene.cluster.nodes.values()) scene.hold(node, 10_000);
    scene.pass(3100);
    const { epochs } = scene;
    fault();
    scene.pass(20_000);
    expect(scene.epochs).toEqual(epochs.map((epoch) => epoch + elections));
    for (const { closedAt, heardAt } of scene.holders)
      expect([closedAt, scene.cluster.now - heardAt < 4000]).toEqual([Infinity, true]);
  }

  const shapes = [3, 5].flatMap((voters) => [2, 5].map((syncLimit) => ({ voters, syncLimit, observers: 1 })));
  const cases = shapes.flatMap((shape) => ['the leader', 'a follower', 'all'].map((who) => ({ ...shape, who })));

  test.each(cases)('when $who of $voters voters pauses for 3 s, with syncLimit=$syncLimit', ({ who, ...shape }) => {
    const scene = new Scene(shape);
    const { leader, followers } = scene;
    const nodes = { 'the leader': [leader], 'a follower': [followers[0]], all: [leader, ...followers] }[who]!;
    const fault = (): void => {
      scene.pause(nodes, 3000);
      // kazoo leaves if a ping waits a third of its timeout, so the leases must be back before the next timer.
      expect([leader, ...followers].every(({ member }) => member.pipeline.connections.lease.isValid)).toBe(true);
    };
    expectNoLoss(scene, fault, who === 'the leader' ? 1 : 0);
  });

  test.each([
    { ms: 5000, elections: 0 },
    { ms: 20_000, elections: 1 },
  ])('when the leader pauses for $ms ms, with syncLimit=30', ({ ms, elections }) => {
    const scene = new Scene({ syncLimit: 30 });
    expectNoLoss(scene, () => scene.pause([scene.leader], ms), elections);
  });

  test('when the election port is blocked', () => {
    const scene = new Scene();
    expectNoLoss(scene, () => scene.cutOff(scene.leader, 'election'));
  });

  test('when the first lease of a member waits 8 s behind a backlog', () => {
    const scene = new Scene();
    const {
      cluster,
      followers: [follower],
    } = scene;
    follower.restart();
    cluster.settleUntil(() => follower.zab.isServing);
    cluster.ends.findLast(({ node, port }) => node === follower && port === 'quorum')!.isPaused = true;
    const { role } = follower.zab;
    scene.pass(8000);
    expect([follower.zab.role === role, follower.member.pipeline.connections.lease.isValid]).toEqual([true, true]);
  });

  test('when the packets of the leader wait 8 s behind a backlog', () => {
    const scene = new Scene();
    const [follower] = scene.followers;
    const end = scene.cluster.ends.find(
      ({ node, port, isClosed }) => node === follower && port === 'quorum' && !isClosed,
    )!;
    expectNoLoss(scene, () => {
      end.isPaused = true;
      scene.pass(8000);
      expect(follower.member.pipeline.connections.lease.isValid).toBe(true);
      end.isPaused = false;
    });
  });
});
