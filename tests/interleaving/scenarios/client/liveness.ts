// How a client finds, keeps and gives up its session: silence, late handshakes, and servers that lack its data.

import { connect } from '@corral/client';
import type { Client, Transport } from '@corral/client';
import { coreOptions } from '@corral/server/core-options';
import type { TestEnsemble } from '@corral/testing';
import { startServerOn } from '@corral/testing/portable';
import { countWarnings, promptly } from '../../contracts/promptness.ts';
import type { Race, Races } from '../../run/race.ts';
import { sessionTimeout } from '../../run/run.ts';
import type { Scenarios } from '../../run/run.ts';
import { needing } from '../../run/staging.ts';
import { clientRaces, codeOf, gaveUp } from './parts.ts';
import { Wire, wired } from './wire.ts';

const pingMs = sessionTimeout / 3;
export const isNear = (time: number, expected: number): boolean => Math.abs(time - expected) < 50;

export function statesOf(zk: Client): string[] {
  const states: string[] = [];
  zk.on('state', (state) => states.push(state));
  return states;
}

const timing: Races = {
  async 'a client leaves a silent server after two thirds of the timeout, although it keeps sending'(race) {
    const { zk, wire } = await wired(race);
    wire.hold();
    await race.wait(2 * pingMs - 100);
    const read = codeOf(zk.exists('/'));
    race.expectEqual(zk.state, 'connected');
    await race.wait(101);
    race.expectEqual(zk.state, 'suspended');
    await zk.close();
    await read;
  },

  async 'a short pause of the process does not break its connection'(race) {
    const { a: actor, zk } = race;
    const states = statesOf(zk);
    actor.meet('pause');
    actor.clock.pause(7000);
    actor.network.stall(7001);
    await race.wait(7100);
    race.expectEqual(states, []);
  },

  async 'the deadline counts from the sending of the last request that was answered'(race) {
    const { run, zk } = race;
    const expectSentAt = (time: number): void =>
      race.expectEqual(isNear(zk.sessionDeadline, time + sessionTimeout), true);
    const sentAt = run.clock.now();
    race.inject({ op: 'exists', when: 'afterApply', do: { delay: 500 } });
    await zk.exists('/');
    expectSentAt(sentAt);
    race.inject({ op: 'ping', when: 'afterApply', do: { delay: 500 } });
    await race.wait(pingMs - 250);
    expectSentAt(sentAt);
    await race.wait(500);
    expectSentAt(sentAt + pingMs);
  },

  async 'a ping of an earlier connection does not hold the deadline back'(race) {
    const { run, zk } = race;
    race.inject({ op: 'ping', do: 'disconnect' });
    await race.wait(2 * pingMs + 1000);
    race.expectEqual(zk.sessionDeadline >= run.clock.now() + sessionTimeout - 1100, true);
  },

  async 'only a connection that has lasted resets the backoff'(race) {
    const { zk, wire } = await wired(race);
    const attempts: number[] = [];
    zk.on('reconnecting', ({ attempt }) => attempts.push(attempt));
    for (const ms of [1100, 0, 0, 1100]) {
      await race.wait(ms);
      wire.cut();
      await zk.sync();
    }
    race.expectEqual(attempts, [0, 1, 2, 0]);
  },

  async 'the deadline follows the timeout that the server has granted'(race) {
    const { zk } = await wired(race, { sessionTimeout: 2 ** 30 });
    const { timeoutMs } = race.run.servers.sessions().find(({ id }) => id === zk.session?.id)!;
    race.expectEqual([timeoutMs < 2 ** 30, isNear(zk.sessionDeadline, race.run.clock.now() + timeoutMs)], [true, true]);
  },

  async 'a late handshake does not revive a session that was given up'(race) {
    const { zk, wire } = await wired(race, { attemptTimeout: 3 * sessionTimeout });
    const earlier = zk.session!.id;
    await race.wait(pingMs - 100);
    wire.cut();
    wire.hold();
    const write = codeOf(zk.set('/', 'late', { timeout: Infinity }));
    // The server has accepted the handshake, and its reply is held.
    await race.wait(2 * sessionTimeout - pingMs + 200);
    race.expectEqual([zk.state, await write], ['lost', 'SessionExpired']);
    wire.deliver();
    race.expectEqual([await zk.getText('/'), zk.session?.id === earlier], ['0', false]);
  },

  async 'a client closes when its retry policy gives up'(race) {
    const { zk, wire } = await wired(race, { retry: () => null });
    const waits = [zk.changed('/'), Array.fromAsync(zk.watch('/'))].map(codeOf);
    await zk.sync();
    wire.cut();
    race.expectEqual([await Promise.all(waits), zk.state, zk.closing.aborted], [['Closing', 'done'], 'closed', true]);
  },

  async 'a connect that fails leaves no client behind'(race) {
    const { servers, clock } = race.run;
    const sessions = servers.sessions().length;
    const auth = [{ scheme: 'unknown', id: 'x' }];
    const wire = new Wire(servers.clientOptions.transport!);
    const over = new AbortController();
    const options = { ...servers.clientOptions, sessionTimeout, transport: wire };
    race.expectEqual(await codeOf(connect(servers.address, { ...options, auth })), 'AuthFailed');
    wire.hold();
    clock.after(100, () => over.abort(gaveUp));
    race.expectEqual(await codeOf(connect(servers.address, { ...options, signal: over.signal })), 'gave up');
    race.expectEqual(await codeOf(connect(servers.address, { ...options, timeout: 100 })), 'OperationTimeout');
    wire.deliver();
    await race.wait(2 * sessionTimeout);
    race.expectEqual(servers.sessions().length <= sessions, true);
  },
};

/** Stands in for a server that is down, or that closes each handshake because it has no leader. */
function unavailable({ run }: Race, hasNoLeader: boolean): Transport['open'] {
  return (_, events) => {
    const refusal = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
    let cancel = run.clock.after(1, () => (hasNoLeader ? events.opened() : events.closed(refusal)));
    return { send: () => void (cancel = run.clock.after(1, () => events.closed(null))), close: () => cancel() };
  };
}

const startEmptyServer = ({ run }: Race) =>
  startServerOn({ warn: console.warn, coreOptions }, { clock: run.clock, leaks: 'ignore' });

function routeTo({ clientOptions, address }: Race['run']['servers']): Transport['open'] {
  const [host, port] = address.split(',')[0].split(':');
  return (target, events) => clientOptions.transport!.open({ ...target, host, port: Number(port) }, events);
}

/** The client's only address leads to a member, and for a while to that machine rebuilt: empty and standalone. */
async function meetRebuiltMember(race: Race): Promise<void> {
  const { run } = race;
  await using empty = await startEmptyServer(race);
  let route = routeTo(run.servers);
  const transport: Transport = { resolve: (host) => Promise.resolve([host]), open: (...args) => route(...args) };
  const { zk, wire } = await wired(race, { transport }, 'only.test:1');
  const states = statesOf(zk);
  const warnings = countWarnings(run, 'only.test:1', 'epoch 0');
  route = routeTo(empty);
  wire.cut();
  await race.wait(3 * sessionTimeout);
  race.expectEqual([states, warnings()], [['suspended', 'lost'], 1]);
  route = routeTo(run.servers);
  race.expectEqual(await zk.getText('/'), '0');
}

/** The client has two addresses. While the server with the data is away, an empty one serves at the other. */
async function meetEmptyServer(race: Race): Promise<void> {
  const { run } = race;
  const empty = await startEmptyServer(race);
  const routes = [routeTo(run.servers), unavailable(race, false)];
  const transport: Transport = {
    resolve: (host) => Promise.resolve([host]),
    open: (target, events) => routes[target.port - 1](target, events),
  };
  try {
    const { zk, wire } = await wired(race, { transport }, 'first.test:1,second.test:2');
    // The sessions of the client's probes must not bring the empty server up to its zxid.
    await Promise.all(Array.from({ length: 100 }, () => zk.set('/', 'kept')));
    const states = statesOf(zk);
    const warnings = countWarnings(run, 'went back');
    routes[1] = routeTo(empty);
    // A refused `sync` proves nothing, even if all addresses lead to the empty server.
    const refusesSync = run.pick(true, false, false);
    if (refusesSync) empty.faults.inject({ op: 'sync', times: Infinity, do: { error: 'ThrottledOp' } });
    routes[0] = refusesSync ? routes[1] : unavailable(race, run.pick(true, false));
    wire.cut();
    await race.wait(3 * sessionTimeout);
    race.expectEqual(states, ['suspended', 'lost']);
    routes[0] = routeTo(run.servers);
    race.expectEqual(await zk.getText('/'), 'kept');
    race.expectEqual(warnings(), 0);
  } finally {
    await empty.close();
  }
}

/** The test kit lacks the four-letter word `isro`. Here all but one server answer that they take writes. */
function answeringIsro(inner: Transport, { run }: Race, readOnly: string): Transport {
  const open: Transport['open'] = (target, events) => {
    const link = inner.open(target, events);
    const answer = Buffer.from(`${target.host}:${target.port}` === readOnly ? 'ro' : 'rw');
    return {
      send: (bytes) => (bytes.length === 4 ? void run.clock.after(1, () => events.received(answer)) : link.send(bytes)),
      close: () => link.close(),
    };
  };
  return { resolve: inner.resolve.bind(inner), open };
}

/** A follower is cut off from the others. For a while, two clients know only its address. */
async function meetReadOnlyMember(race: Race): Promise<void> {
  const { run } = race;
  const servers = run.servers as TestEnsemble;
  const [follower] = servers.followers;
  const all = servers.address.split(',');
  const isolated = [all[servers.members.indexOf(follower)]];
  let known = all;
  const transport = answeringIsro(servers.clientOptions.transport!, race, isolated[0]);
  const reader = await wired(race, { readOnly: 'allow', transport }, () => known);
  const writer = await wired(race, { readOnly: 'allow', transport }, () => known);
  const warnings = countWarnings(run, 'went back');
  await race.wait(100);
  for (const actor of run.everyActor) actor.meet('read-only');
  known = isolated;
  servers.isolate(follower);
  try {
    reader.wire.cut();
    await race.wait(2 * sessionTimeout);
    race.expectEqual([reader.zk.state, await codeOf(reader.zk.set('/', ''))], ['readonly', 'NotReadOnly']);
    known = all.filter((address) => address !== isolated[0]);
    await promptly(run, () => reader.zk.state === 'connected', 'a client leaves a read-only server', 70_000);
    await promptly(run, () => writer.zk.state === 'connected', 'a client leaves a read-only server', 70_000);
    await writer.zk.set('/', 'newer');
    known = isolated;
    writer.wire.cut();
    await race.wait(3 * sessionTimeout);
    race.expectEqual([writer.zk.state, warnings()], ['lost', 0]);
  } finally {
    servers.heal();
    await run.eventually(() => follower.role === 'following' && follower.isServing, 'the servers return');
  }
}

/** Together with an event, the isolation could end the quorum. */
const members = needing('ensemble', {
  'a read-only member serves only until a writable one is found, and only clients that it is not behind':
    meetReadOnlyMember,
  'after epoch 1, a client does not follow a server of epoch 0': meetRebuiltMember,
});

export const liveness: Scenarios = {
  'client.liveness': clientRaces(
    { ...timing, 'one empty server does not take a client back': meetEmptyServer },
    members,
  ),
};
