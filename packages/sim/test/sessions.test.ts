// Sessions with pipelining clients: reply order, a close that races with other requests, and a leader failure under
// many sessions.

import { ops } from '@corral/protocol';
import type { OpRequest } from '@corral/protocol';
import { expect, test } from 'vitest';
import { SimClient } from '../src/clients/clients.ts';
import { Cluster } from '../src/cluster/cluster.ts';
import { plainKnobs } from '../src/knobs/knobs.ts';
import { memberKind } from '../src/machine/member-machine.ts';
import type { SimNode } from '../src/cluster/node.ts';
import { RawClient, textOf } from './raw-client.ts';

const none = {} as OpRequest<'closeSession'>;

function open(seed = 1, knobs = plainKnobs): { cluster: Cluster; leader: () => SimNode } {
  const cluster = new Cluster({ kind: memberKind, seed, knobs });
  cluster.startAll();
  const leader = (): SimNode => {
    if (!cluster.runUntil(() => cluster.leaders.length === 1, 20_000)) throw new Error('no leader was elected');
    return cluster.leaders[0];
  };
  leader();
  return { cluster, leader };
}

function heal(cluster: Cluster): void {
  cluster.heal();
  cluster.startAll();
  expect(cluster.runUntil(() => cluster.isConverged, 30_000)).toBe(true);
  expect(cluster.violation).toBeUndefined();
}

const ephemerals = (cluster: Cluster): number[] =>
  [...cluster.nodes.values()].map((node) => node.process!.machine!.ephemerals);

test.each([1, 2, 3, 4, 5])(
  'answers come in order and reads see the own writes, also after a move (seed %i)',
  (seed) => {
    const { cluster } = open(seed);
    const client = new RawClient(cluster, 1);
    client.join(1);
    client.answerTo(client.create('/x', { data: '0' }));
    const sent: { xid: number; written: number; isRead: boolean }[] = [];
    let written = 0;
    const sendSome = (count: number): void => {
      for (let i = 0; i < count; i++) {
        const isRead = (i + seed) % 3 !== 0;
        const xid = isRead ? client.send('getData', { path: '/x', watch: false }) : client.set('/x', String(++written));
        sent.push({ xid, written, isRead });
      }
    };
    sendSome(50);
    cluster.run(5 + seed);
    client.leave();
    client.join(2);
    sendSome(50);
    client.answerTo(sent.at(-1)!.xid);
    const { answers } = client;
    expect(answers.map(({ xid }) => xid)).toEqual([...answers].map(({ xid }) => xid).sort((a, b) => a - b));
    expect(answers.map(({ zxid }) => zxid)).toEqual([...answers].map(({ zxid }) => zxid).sort((a, b) => a - b));
    const read = answers.filter(({ xid }) => sent.find((one) => one.xid === xid)?.isRead === true);
    expect(read.length).toBeGreaterThan(20);
    let before = 0;
    for (const { xid, body } of read) {
      const value = Number(textOf(ops.getData.response.read(body).data));
      // Unanswered requests from before the move may be lost; events that already arrived on this connection are not.
      const isAfterMove = xid > sent[49].xid;
      if (!isAfterMove) expect(value).toBe(sent.find((one) => one.xid === xid)!.written);
      expect(value).toBeGreaterThanOrEqual(before);
      before = value;
    }
    heal(cluster);
  },
);

test.each([
  ['close, create', 0],
  ['create, close', 0],
  ['close, create', 1],
  ['create, close', 1],
] as const)('no ephemeral outlives its session: %s, at server %i places from the leader', (order, distance) => {
  for (let ms = 0; ms <= 12; ms++) {
    const { cluster, leader } = open(1 + ms);
    const first = leader();
    const client = new RawClient(cluster, 1, 4000);
    client.join(distance === 0 ? first.sid : 1);
    const create = (): void => void client.create('/p', { flags: 1 });
    const close = (): void => void client.send('closeSession', none);
    if (order === 'close, create') {
      close();
      create();
    } else {
      create();
      close();
    }
    cluster.run(ms);
    first.kill();
    heal(cluster);
    cluster.run(10_000);
    expect(ephemerals(cluster)).toEqual([0, 0, 0]);
    expect(cluster.violation).toBeUndefined();
  }
});

/** Sessions in memory, server by server. */
const sessions = (cluster: Cluster): number[] =>
  [...cluster.nodes.values()].map((node) => node.process!.machine!.sessions.length);

test('an idle session expires whenever its leader is partitioned (35)', () => {
  for (let ms = 1000; ms <= 2200; ms += 100) {
    const { cluster, leader } = open(ms);
    const first = leader();
    const others = [...cluster.nodes.values()].filter((node) => node !== first);
    const client = new RawClient(cluster, 1, 2000);
    client.join(first.sid);
    client.answerTo(client.create('/e', { flags: 1 }));
    client.leave();
    // The isolated leader may propose the closeSession, which the next leader truncates.
    cluster.run(ms);
    for (const { sid } of others) {
      cluster.network.cut(first.sid, sid);
      cluster.network.cut(sid, first.sid);
    }
    const isLed = (): boolean => cluster.leaders.some((node) => node !== first);
    expect(cluster.runUntil(isLed, 20_000)).toBe(true);
    cluster.network.heal();
    const isBack = (): boolean => first.process?.machine?.role === 'following' && first.process.machine.isServing;
    expect(cluster.runUntil(isBack, 20_000)).toBe(true);
    cluster.leaders[0].kill();
    heal(cluster);
    cluster.run(10_000);
    expect(sessions(cluster), `cut off after ${ms} ms`).toEqual([0, 0, 0]);
    expect(ephemerals(cluster)).toEqual([0, 0, 0]);
  }
});

test('after the leader of a herd of sessions is lost, work goes on as before and no session expires', () => {
  const { cluster, leader } = open(7);
  const clients = Array.from({ length: 100 }, (_, i) => new SimClient(cluster, i + 1, [1, 2, 3], 10_000));
  for (const client of clients) client.start();
  const keepBusy = (): void => {
    for (const [i, client] of clients.entries()) {
      if (!client.isIdle || !client.isConnected) continue;
      if (i % 10 === 0) client.submit({ kind: 'create', path: `/h${i}-${client.history.length}`, value: '' });
      else client.submit({ kind: 'get', path: '/zookeeper' });
    }
  };
  const work = (ms: number): number => {
    const before = answered(clients);
    for (const end = cluster.queue.now + ms; cluster.queue.now < end; cluster.run(20)) keepBusy();
    return answered(clients) - before;
  };
  work(1000);
  const normal = work(1000);
  leader().kill();
  leader();
  let recovered = 0;
  for (let second = 0; second < 20 && recovered < 0.95 * normal; second++) recovered = work(1000);
  expect(recovered).toBeGreaterThanOrEqual(0.95 * normal);
  expect(clients.filter(({ isExpired }) => isExpired)).toEqual([]);
  heal(cluster);
});

const answered = (clients: readonly SimClient[]): number =>
  clients.reduce((sum, { history }) => sum + history.filter(({ outcome }) => outcome === 'ok').length, 0);
