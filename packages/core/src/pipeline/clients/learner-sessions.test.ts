// Sessions whose clients are connected to a learner: how they begin, live and end.

import { errorCodes, opcodes } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryPipelines } from '../../testing/memory-pipelines.ts';
import { learning, node, order } from '../../testing/learning-pipelines.ts';

const { Ok, NodeExists } = errorCodes;

const intBody = (value: number): Uint8Array => {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setInt32(0, value);
  return bytes;
};

describe('closing a session through a learner', () => {
  test('drops the requests pipelined after it, including an ephemeral create', () => {
    const { world, leader, learner } = learning();
    const client = learner.connect();
    client.submit('closeSession', {}, 1);
    client.submit('create', node('/after', 1), 2);
    expect(order(client)).toEqual([1]);
    expect(client.isClosed).toBe(true);
    expect(world.nodes.map(({ tree }) => tree.find('/after'))).toEqual([-1, -1]);
    expect(leader.state.sessions.get(client.session)).toBeUndefined();
  });

  test('deletes an ephemeral node whose create is still in flight', () => {
    const { world, learner } = learning();
    const client = learner.connect();
    world.isHeld = true;
    client.submit('create', node('/before', 1), 1);
    client.submit('closeSession', {}, 2);
    world.settle();
    world.isHeld = false;
    expect(order(client)).toEqual([1, 2]);
    expect(world.nodes.map(({ tree }) => tree.find('/before'))).toEqual([-1, -1]);
    expect(world.nodes.map(({ state }) => state.sessions.size)).toEqual([0, 0]);
  });

  test('by expiry disconnects the client and rejects its requests in flight', () => {
    const { world, leader, learner } = learning();
    const client = learner.connect({ timeoutMs: 2000 });
    client.create('/e', { flags: 1 });
    learner.up.isHeld = true;
    client.submit('create', node('/late', 1), 9);
    client.submit('closeSession', {}, 0);
    world.settle();
    for (let i = 0; i < 5; i++) {
      world.now += 1000;
      leader.step({ kind: 'tick' });
    }
    expect(client.replies()).toEqual([]);
    expect(client.isClosed).toBe(true);
    learner.up.isHeld = false;
    world.settle();
    expect(world.nodes.map(({ tree }) => [tree.find('/e'), tree.find('/late')])).toEqual([
      [-1, -1],
      [-1, -1],
    ]);
    expect(learner.pipeline.outstandingCount).toBe(0);
    expect(learner.digest).toBe(leader.digest);
    expect(leader.notes).toEqual([{ kind: 'sessionExpired', session: client.session }]);
  });
});

describe('a session at a learner', () => {
  test('gets its handshake reply only when its createSession is applied locally', () => {
    const { world, learner } = learning();
    learner.down.isHeld = true;
    const client = learner.open();
    client.greet({});
    client.submit('exists', { path: '/', watch: false }, 1);
    expect(client.greeting()).toBeUndefined();
    learner.down.isHeld = false;
    expect(client.greeting()).toMatchObject({ timeoutMs: 10_000 });
    expect(order(client)).toEqual([1]);
    expect(world.nodes.map(({ state }) => state.sessions.get(client.session)?.persisted)).toEqual([true, true]);
    expect(client.session >> 56n).toBe(2n);
  });

  test('whose client disconnects before the commit stays until it expires', () => {
    const { world, leader, learner } = learning();
    learner.down.isHeld = true;
    const client = learner.open();
    client.greet({ timeoutMs: 2000 });
    world.settle();
    client.drop();
    learner.down.isHeld = false;
    world.settle();
    expect(leader.state.sessions.size).toBe(1);
    world.pass(5000);
    expect(world.nodes.map(({ state }) => state.sessions.size)).toEqual([0, 0]);
  });

  test('lives while the learner reports heartbeats, and is never expired by the learner', () => {
    const { world, leader, learner } = learning();
    const client = learner.connect({ timeoutMs: 2000 });
    for (let i = 0; i < 10; i++) {
      client.call('ping', {}, -2);
      world.pass(1000);
    }
    expect(client.isClosed).toBe(false);
    expect(leader.state.sessions.size).toBe(1);
    world.isHeld = true;
    world.pass(10_000);
    expect(client.isClosed).toBe(false);
    world.isHeld = false;
    world.settle();
    expect(client.isClosed).toBe(true);
  });

  test('is reported to the leader once by each learner when created, then on activity', () => {
    const world = new MemoryPipelines(2);
    const [here, there] = world.learners;
    const client = here.connect();
    expect(here.pipeline.learning!.takeTouched()).toEqual([[client.session, 10_000]]);
    expect(there.pipeline.learning!.takeTouched()).toEqual([[client.session, 10_000]]);
    expect(here.pipeline.learning!.takeTouched()).toEqual([]);
    client.exists('/');
    expect([here.pipeline.learning!.takeTouched(), there.pipeline.learning!.takeTouched()]).toEqual([
      [[client.session, 10_000]],
      [],
    ]);
    client.call('closeSession', {});
    expect([here.pipeline.learning!.takeTouched(), there.pipeline.learning!.takeTouched()]).toEqual([[], []]);
  });

  test('is not created with an id that another server has issued: its client must retry', () => {
    const world = new MemoryPipelines(2);
    const [one, two] = world.learners;
    const first = one.connect();
    Object.assign(two.pipeline.ctx.sessionIds, { take: () => first.session });
    two.down.isHeld = true; // the second learner has not learned of the first session
    two.state.sessions.remove(first.session);
    world.leader.pipeline.leading!.request(
      1,
      { session: first.session, cxid: 0, opcode: opcodes.createSession, body: intBody(4000) },
      null,
    );
    world.settle();
    expect(world.leader.state.sessions.get(first.session)?.timeoutMs).toBe(10_000);
    two.down.isHeld = false;
    const second = two.open();
    second.greet({});
    expect(second.greeting()).toBeUndefined();
    expect(second.isClosed).toBe(true);
    expect(first.create('/y').err).toBe(Ok);
    expect(first.create('/y').err).toBe(NodeExists);
  });
});

test('a revalidation reply for a closed connection changes nothing', () => {
  const { world, learner } = learning();
  const client = learner.connect();
  learner.down.isHeld = true;
  learner.reconnect(client).drop();
  learner.down.isHeld = false;
  world.settle();
  const resumed = learner.reconnect(client);
  learner.run(() => learner.pipeline.learning!.revalidated(client.session, true));
  expect(resumed.exists('/').err).toBe(Ok);
});

test('a create that cannot be read does not make a local session global', () => {
  const world = new MemoryPipelines(1, { localSessionsEnabled: true, localSessionsUpgradingEnabled: true });
  const client = world.learners[0].connect();
  expect(client.callRaw(opcodes.create, intBody(100)).err).toBe(errorCodes.MarshallingError);
  expect(world.leader.state.sessions.size).toBe(0);
});

test('a resumed local session is upgraded by its first write', () => {
  const world = new MemoryPipelines(1, { localSessionsEnabled: true, localSessionsUpgradingEnabled: true });
  const [learner] = world.learners;
  const client = learner.connect(learner.connect().welcome);
  client.submit('create', node('/ephemeral', 1), 1);
  client.submit('create', node('/next'), 2);
  expect(client.replies()).toMatchObject([
    { xid: 1, err: Ok },
    { xid: 2, err: Ok },
  ]);
});
