// Session verdicts in an in-memory ensemble. tests/integration/server/autopsy.test.ts uses real processes.

import { sessionView, verdictOf } from '@corral/api';
import { opcodes } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import type { TestClient } from '../../../core/src/testing/test-client.ts';
import { recordedCluster, recordedReplica } from './testing/recorded.ts';

const timeoutMs = 3000;
const ping = (client: TestClient): unknown => client.call('ping', undefined as never, -2);
const resuming = ({ session, welcome }: TestClient) => ({ sessionId: session, password: welcome!.password, timeoutMs });

describe('an ensemble', () => {
  it('counts heartbeats, and names the leader that expired a silent client', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const client = one.connect({ timeoutMs });
    client.create('/e', { flags: 1 });
    for (const pause of [500, 1200, 300]) {
      cluster.pass(pause);
      ping(client);
    }
    const [alive] = views(client.session, one.sid);
    expect(alive.visits).toMatchObject([{ requests: 1, heartbeats: 3, clientSilenceMs: 1200, to: null }]);
    expect(verdictOf([alive]).cause).toBe('alive');
    cluster.pass(2 * timeoutMs);
    const all = views(client.session).map((view) => sessionView.parse(view));
    expect(verdictOf(all)).toMatchObject({ cause: 'client', reason: 'silent', server: one.sid });
    const [{ session }] = views(client.session, leader.sid);
    expect(session).toMatchObject({
      ephemerals: 1,
      end: { how: 'expired', decidedBy: leader.sid, lastServer: one.sid },
    });
    expect(session!.end!.silenceMs).toBeGreaterThanOrEqual(timeoutMs);
    // Each view alone claims no more than it knows.
    expect(verdictOf(views(client.session, one.sid)).reason).toBe('silent');
    expect(verdictOf(views(client.session, leader.sid))).toMatchObject({ cause: 'unknown', server: one.sid });
    expect(verdictOf(views(client.session, other.sid)).reason).toBe('partial');
  });

  it('names the nodes that an expired session lost, and finds it by them, as far as the caller may see them', () => {
    const { cluster, one, other, reports } = recordedCluster();
    const [client, rival] = [one.connect({ timeoutMs }), one.connect({ timeoutMs: 5 * timeoutMs })];
    for (const path of ['/held', '/wanted']) client.create(path);
    for (const path of ['/plain', '/secret']) client.create(path, { flags: 1 });
    for (const who of [client, rival]) who.create('/held/lock-', { flags: 3 });
    for (const who of [rival, client]) who.create('/wanted/lock-', { flags: 3 });
    cluster.pass(2 * timeoutMs);
    const [report, access] = [reports.get(other.sid)!, { seesName: (path: string) => path !== '/secret' }];
    expect(report.view(client.session, access).session!.lost).toEqual([
      { path: '/held/lock-0000000000', wasFirst: true },
      { path: '/wanted/lock-0000000001', wasFirst: false },
      { path: '/plain', wasFirst: null },
    ]);
    expect(report.view(client.session).session).not.toHaveProperty('lost');
    const found = (filter: string) =>
      report.list({ state: 'ended', filter, limit: 9 }, { isDue: () => false }, access).next().value;
    expect(['HELD', 'secret'].map(found)).toMatchObject([{ total: 1 }, { total: 0 }]);
  });

  it('finds live sessions by a lock, and takes no waiter that expires with the holder for a holder', () => {
    const { cluster, one, other, reports } = recordedCluster();
    const clients = [1, 1, 1, 3].map((factor) => one.connect({ timeoutMs: factor * timeoutMs }));
    clients[0].create('/orders');
    for (const client of clients) client.create('/orders/lock-', { flags: 3 });
    const report = reports.get(other.sid)!;
    const found = (sees: boolean) =>
      report
        .list({ state: 'live', filter: 'Orders', limit: 9 }, { isDue: () => false }, { seesName: () => sees })
        .next().value;
    expect([true, false].map(found)).toMatchObject([{ total: 4 }, { total: 0 }]);
    cluster.pass(2 * timeoutMs);
    ping(clients[3]);
    cluster.pass(5 * timeoutMs);
    const lost = clients.map(({ session }) => report.view(session, { seesName: () => true }).session!.lost![0]);
    expect(lost.map(({ wasFirst }) => wasFirst)).toEqual([true, false, false, true]);
  });

  it('follows a client that moves, and does not blame the connection that it left', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const first = one.connect({ timeoutMs });
    first.drop();
    const second = other.connect(resuming(first));
    for (let beat = 0; beat < 5; beat++) {
      cluster.pass(1000);
      ping(second);
    }
    cluster.pass(2 * timeoutMs);
    expect(views(first.session, leader.sid)[0].moves).toMatchObject([{ to: other.sid }]);
    expect(verdictOf(views(first.session))).toMatchObject({ reason: 'silent', server: other.sid });
    expect(verdictOf(views(first.session, one.sid)).cause).toBe('unknown');
  });

  it('distinguishes a client that vanished from one that reconnected too late', () => {
    const { cluster, one, other, views } = recordedCluster();
    const client = one.connect({ timeoutMs });
    client.drop();
    cluster.pass(2 * timeoutMs);
    expect(verdictOf(views(client.session))).toMatchObject({ cause: 'client', reason: 'vanished' });
    other.connect({ ...resuming(client), password: new Uint8Array(16) });
    expect(verdictOf(views(client.session)).reason, 'another client cannot change the verdict').toBe('vanished');
    other.connect(resuming(client));
    expect(verdictOf(views(client.session))).toMatchObject({ cause: 'network', reason: 'late' });
  });

  it('blames the network when the server of the client is cut off', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const client = one.connect({ timeoutMs });
    for (const { sid } of [leader, other]) cluster.cut(one.sid, sid);
    cluster.drop(one.sid);
    cluster.pass(2 * timeoutMs);
    expect(verdictOf(views(client.session))).toMatchObject({ cause: 'network', reason: 'isolated', server: one.sid });
  });

  it('does not blame an election that has kept the connection', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const client = one.connect({ timeoutMs });
    leader.stop();
    cluster.pass(3 * timeoutMs);
    const left = views(client.session, one.sid, other.sid);
    expect(verdictOf(left)).toMatchObject({ reason: 'silent', server: one.sid });
    expect(left[0]).toMatchObject({ visits: [{ closedBy: 'server' }], outages: [{ kind: 'election' }] });
  });

  it('does not blame a server for a write that has waited for a leader', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const client = one.connect({ timeoutMs: 600 });
    other.stop();
    leader.stop();
    client.submit('setData', { path: '/', data: null, version: -1 });
    cluster.pass(400);
    client.drop();
    cluster.start(leader.sid, other.sid);
    cluster.pass(3 * timeoutMs);
    const [own] = views(client.session, one.sid);
    expect(own.visits).toMatchObject([{ closedBy: 'client', unansweredMs: 400 }]);
    expect(verdictOf([own]).reason).toBe('vanished');
  });

  it('blames an election of older releases when the client does not find the next leader', () => {
    const { cluster, leader, one, other, views } = recordedCluster({}, true);
    const client = one.connect({ timeoutMs });
    leader.stop();
    cluster.pass(3 * timeoutMs);
    const left = views(client.session, one.sid, other.sid);
    expect(verdictOf(left)).toMatchObject({ cause: 'election', server: cluster.leader!.sid });
    expect(left.find(({ server }) => server === one.sid)).toMatchObject({
      visits: [{ closedBy: 'election' }],
      outages: expect.arrayContaining([expect.objectContaining({ kind: 'election' })]),
    });
  });

  it.each(['leader', 'one', 'other'] as const)(
    'lets an operator end a session through the member "%s"',
    async (via) => {
      const world = recordedCluster();
      const client = world.one.connect({ timeoutMs });
      client.create('/e', { flags: 1 });
      const reports = world.reports.get(world[via].sid)!;
      expect(await reports.end(client.session)).toMatchObject({ ephemerals: 1, end: { how: 'operator' } });
      expect([client.isClosed, world.leader.member.inspect().tree.ephemeralCount]).toEqual([true, 0]);
      expect(world.views(client.session).map((view) => verdictOf([view]).cause)).toEqual(Array(3).fill('operator'));
      expect(await reports.end(client.session)).toBe('unknown');
    },
  );

  it('catches up after an absence, by transactions or by a snapshot', () => {
    const { cluster, leader, one, other, views } = recordedCluster();
    const [missed, unseen] = [leader.connect({ timeoutMs: 20_000 }), leader.connect({ timeoutMs: 20_000 })];
    const whileAway = (client: TestClient): void => {
      one.stop();
      client.call('closeSession', undefined as never);
      one.start();
      cluster.pass(timeoutMs);
    };
    whileAway(missed);
    expect(verdictOf(views(missed.session, one.sid)).cause).toBe('closed');
    Object.assign(leader.zab.local.options, { forceSnapshotSync: true });
    whileAway(unseen);
    expect(verdictOf(views(unseen.session, one.sid)).reason).toBe('partial');
    expect(verdictOf(views(unseen.session, one.sid, other.sid)).cause).toBe('closed');
  });

  it('blames a server that has restarted and forgotten its client', () => {
    const { cluster, one, views } = recordedCluster();
    const { session } = one.connect({ timeoutMs });
    cluster.pass(2 * timeoutMs);
    const forgetful = views(session).map((view) =>
      view.server === one.sid ? { ...view, recordingSince: view.now, session: null, visits: [] } : view,
    );
    expect(verdictOf(forgetful)).toMatchObject({ cause: 'server', reason: 'restarted', server: one.sid });
  });

  it('blames the network when heartbeats reach a follower, and their reports do not reach a leader without leases', () => {
    const { cluster, one, views } = recordedCluster({}, true);
    const client = one.connect({ timeoutMs });
    one.member.pipeline.learning!.takeTouched = () => [];
    for (let ms = 0; ms < 3 * timeoutMs && !client.isClosed; ms += 500) {
      ping(client);
      cluster.pass(500);
    }
    expect(verdictOf(views(client.session))).toMatchObject({ cause: 'network', reason: 'unreported', server: one.sid });
  });

  it('cannot end a session without a leader', async () => {
    const { cluster, leader, one, other, reports } = recordedCluster();
    const client = one.connect({ timeoutMs });
    leader.stop();
    other.stop();
    cluster.pass(timeoutMs);
    expect(await reports.get(one.sid)!.end(client.session)).toBe('noLeader');
  });

  it.each([1, 0, -99])('knows that a client closed its session, even with the xid %i', (xid) => {
    const { one, views } = recordedCluster();
    const client = one.connect({ timeoutMs });
    client.callRaw(opcodes.closeSession, new Uint8Array(0), xid);
    expect(verdictOf(views(client.session)).cause).toBe('closed');
  });

  it('records local sessions at their server alone, with each of their ends', async () => {
    const { cluster, leader, one, other, reports, views } = recordedCluster({ localSessionsEnabled: true });
    const [closed, ended, expired] = [1, 2, 3].map(() => one.connect({ timeoutMs }));
    const lost = one.connect({ timeoutMs: 20_000 });
    closed.call('closeSession', undefined as never);
    await reports.get(one.sid)!.end(ended.session);
    cluster.pass(2 * timeoutMs);
    expect(views(lost.session, leader.sid)[0].session).toBeNull();
    leader.stop();
    cluster.pass(timeoutMs);
    expect(verdictOf(views(lost.session, one.sid)).reason).toBe('alive');
    other.stop();
    cluster.pass(timeoutMs);
    const reasons = [closed, ended, expired, lost].map(({ session }) => verdictOf(views(session, one.sid)).reason);
    expect(reasons).toEqual(['closed', 'operator', 'silent', 'lost']);
  });
});

describe('a standalone server', () => {
  it('takes the blame when its disk kept a client waiting', () => {
    const { replica, reports } = recordedReplica({ inFlightMax: 1 });
    const [writer, reader] = [replica.connect({ timeoutMs }), replica.connect({ timeoutMs: 20_000 })];
    replica.isLogHeld = true;
    writer.submit('setData', { path: '/', data: null, version: -1 });
    replica.settle();
    reader.submit('exists', { path: '/', watch: false });
    replica.settle();
    replica.pass(2000);
    writer.drop();
    replica.releaseLog();
    expect(reports.view(reader.session).visits).toMatchObject([{ queueWaitMs: 2000, clientSilenceMs: 0 }]);
    replica.pass(2 * timeoutMs);
    expect(verdictOf([reports.view(writer.session)])).toMatchObject({
      cause: 'server',
      reason: 'unanswered',
      ms: 2000,
    });
  });

  it('takes the blame when it has cut a client off', () => {
    const { replica, reports } = recordedReplica({ frameBytesMax: 100 });
    const client = replica.connect({ timeoutMs });
    client.submit('setData', { path: '/', data: new Uint8Array(200), version: -1 });
    replica.settle();
    replica.pass(2 * timeoutMs);
    expect(verdictOf([reports.view(client.session)])).toMatchObject({ cause: 'server', reason: 'dropped' });
  });

  it('does not count its own stall as a silence of the client', () => {
    const { replica, history, reports } = recordedReplica();
    history.start();
    const [patient, impatient] = [replica.connect({ timeoutMs }), replica.connect({ timeoutMs })];
    replica.now += 5100;
    replica.wall += 5100;
    ping(patient);
    impatient.drop();
    history.stop();
    expect(reports.view(patient.session)).toMatchObject({
      visits: [{ clientSilenceMs: 100, serverSilenceMs: 5000 }],
      outages: [{ kind: 'stall' }],
    });
    replica.pass(2 * timeoutMs);
    expect(verdictOf([reports.view(impatient.session)])).toMatchObject({ reason: 'stalled', ms: 5000 });
    expect(verdictOf([reports.view(patient.session)]).reason).toBe('silent');
  });
});
