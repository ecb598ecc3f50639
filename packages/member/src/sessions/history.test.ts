// The bounds of the record of sessions, and its pages.

import { formatSessionId } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, it, vi } from 'vitest';
import { batchSize, endedMax } from './session-ring.ts';
import { Outages } from './outages.ts';
import { scannedAtOnce } from './reports.ts';
import type { SessionReports } from './reports.ts';
import { recordedReplica } from './testing/recorded.ts';

const alwaysDue = { isDue: () => true };

function listed(reports: SessionReports, query: Parameters<SessionReports['list']>[0]) {
  const steps = reports.list(query, alwaysDue);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

/** Sessions 1 to `count`, as transactions from elsewhere would make them. */
function withSessions(count: number) {
  const recorded = recordedReplica();
  const { replica, history } = recorded;
  const ids = Array.from({ length: count }, (_, at) => BigInt(at + 1) as SessionId);
  for (const id of ids) {
    replica.state.sessions.add(id, 5000).persisted = true;
    history.created(id, 5000, replica.wall);
  }
  const close = (id: SessionId): void => {
    history.closed(id, 'closed', 1 as Zxid, replica.wall);
    replica.state.sessions.remove(id);
  };
  return { ...recorded, ids, close };
}

it('remembers the last 10,000 sessions that ended, and no more', () => {
  const { reports, ids, close } = withSessions(endedMax + 1);
  ids.slice(0, endedMax).forEach(close);
  expect(reports.view(ids[0]).session).not.toBeNull();
  close(ids[endedMax]);
  expect([reports.view(ids[0]).session, reports.view(ids[1]).session?.id]).toEqual([null, '0x2']);
  expect(listed(reports, { state: 'ended', limit: 1 })).toMatchObject({
    total: 10_000,
    sessions: [{ id: formatSessionId(ids[endedMax]) }],
  });
  expect(listed(reports, { state: 'live', limit: 1 })).toMatchObject({ total: 0, sessions: [], next: null });
});

it('shows the same record before and after it is packed', () => {
  const { replica, history, reports, ids, close } = withSessions(batchSize);
  const client = replica.connect();
  client.authenticate('digest', 'Alice:secret');
  client.create('/e', { flags: 1 });
  client.drop();
  history.closed(client.session, 'expired', 1 as Zxid, replica.wall);
  const [record, view] = [history.find(client.session), reports.view(client.session)];
  ids.forEach(close);
  expect(history.find(client.session)).not.toBe(record);
  expect(reports.view(client.session)).toEqual(view);
});

it.each([undefined, '0X'])('pages show each lasting session once while others end (filter: %s)', (filter) => {
  const { reports, ids, close } = withSessions(3000);
  const doomed = ids.filter((id) => id % 3n !== 0n);
  const seen: string[] = [];
  let cursor: string | undefined;
  do {
    const page = listed(reports, { state: 'live', limit: 70, cursor, filter });
    seen.push(...page.sessions.map(({ id }) => id));
    doomed.splice(0, 300).forEach(close);
    cursor = page.next ?? undefined;
  } while (cursor !== undefined);
  const lasting = ids.filter((id) => id % 3n === 0n).map(formatSessionId);
  expect(seen.filter((id) => BigInt(id) % 3n === 0n)).toEqual(lasting.reverse());
  expect(new Set(seen).size).toBe(seen.length);
});

it('among 100,000 sessions, a page reads its own records and a filter pauses after each slice', () => {
  const { history, reports } = withSessions(100_000);
  const before = vi.spyOn(history.live, 'before');
  const read = (): number[] => before.mock.results.map(({ value }) => (value as unknown[]).length);
  const page = listed(reports, { state: 'live', limit: 100, cursor: '50001' });
  expect([page.total, page.sessions[0].id, read()]).toEqual([100_000, '0xc350', [101]]);
  const query = { state: 'live', limit: 5, filter: '0x100' } as const;
  const pauses = [...reports.list(query, alwaysDue)].length;
  expect([pauses, Math.max(...read())]).toEqual([100_000 / scannedAtOnce, scannedAtOnce]);
  expect(listed(reports, query)).toMatchObject({ total: 1 + 16 + 256, sessions: { length: 5 } });
});

it('a client that reconnects without end and invents long names fills a small record, without its passwords', () => {
  const { replica, reports } = recordedReplica();
  let client = replica.connect();
  const { session: sessionId, welcome } = client;
  for (let again = 0; again < 100; again++) client = replica.connect({ sessionId, password: welcome!.password });
  client.authenticate('digest', 'hidden');
  for (let user = 0; user < 10; user++) client.authenticate('digest', `${user}${'n'.repeat(500)}:hidden`);
  client.drop();
  const view = reports.view(sessionId);
  expect([view.visitCount, view.visits.length]).toEqual([101, 8]);
  expect(view.session!.identities.map(({ length }) => length)).toEqual(['digest:'.length, 128, 128, 128]);
  expect(JSON.stringify(view)).not.toContain('hidden');
});

it('shows what a connected client holds, and finds it by address and identity', () => {
  const { replica, reports } = recordedReplica();
  const [client, gone] = [replica.connect(), replica.connect()];
  gone.drop();
  client.authenticate('digest', 'Alice:secret');
  client.create('/e', { flags: 1 });
  client.exists('/a', true);
  client.exists('/b', true);
  replica.isLogHeld = true;
  client.submit('setData', { path: '/', data: null, version: -1 });
  replica.settle();
  const row = { address: '10.0.0.1', identities: ['digest:Alice'], ephemerals: 1, watches: 2, inFlight: 1 };
  expect(listed(reports, { state: 'connected', limit: 9 })).toMatchObject({ total: 1, sessions: [row] });
  const totals = ['alice', '10.0.0', 'secret'].map(
    (filter) => listed(reports, { state: 'live', limit: 9, filter }).total,
  );
  expect(totals).toEqual([1, 2, 0]);
});

it('catches up with sessions that a snapshot brought or took', () => {
  const { replica, history, reports, ids } = withSessions(1);
  replica.state.sessions.remove(ids[0]);
  replica.state.sessions.add(7n as SessionId, 4000).persisted = true;
  history.reconcile();
  expect(reports.view(ids[0]).session).toMatchObject({ end: { how: 'unseen' } });
  expect(reports.view(7n as SessionId).session).toMatchObject({ startedAt: null, end: null, timeoutMs: 4000 });
});

it('a thousand stalls push out neither the longest recent one nor an election that lasts', () => {
  const outages = new Outages();
  let now = 0;
  const stop = outages.watch(() => now);
  outages.leaderChanged(false, now);
  for (let stall = 0; stall < 1000; stall++) outages.stalledMs(0, (now += stall === 990 ? 9000 : 300));
  stop();
  const shown = outages.since(0, now);
  expect([shown.length, shown[0]]).toEqual([16, { kind: 'election', from: 0, to: Infinity }]);
  expect(shown.some(({ from, to }) => to - from === 9000)).toBe(true);
});
