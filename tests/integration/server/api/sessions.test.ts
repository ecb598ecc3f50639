// The sessions behind HTTP requests: few, short-lived, and under the same limits as any other.

import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';
import { sessionLimits } from '../../../../packages/admin/src/api/session/session.ts';
import { apiServer } from './http.ts';
import type { ApiServer } from './http.ts';
import { eventually, until } from '../../../harness/wait.ts';

const sessionsMax = 128;
const pipelinedMax = 100;

const root = { query: { path: '/' } };
const viewOf = ({ server }: ApiServer) => server.host.engine.inspect();

afterEach(() => void vi.useRealTimers());

it('a session is created lazily, shared by requests, and closed when idle', async () => {
  await using server = await apiServer();
  const { sessions, connections } = viewOf(server);
  await server.http.call('GET /me');
  expect(sessions.size).toBe(0);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  await Promise.all(Array.from({ length: 20 }, () => server.http.call('GET /node', root)));
  const [connection] = connections.values();
  vi.advanceTimersToNextTimer();
  expect([sessions.size, connection.packetsReceived]).toEqual([1, 22]); // with the handshake and a ping
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + sessionLimits.idleMs + 1);
  vi.advanceTimersToNextTimer();
  clock.mockRestore();
  expect(vi.getTimerCount()).toBe(0);
  vi.useRealTimers();
  await until(() => sessions.size + connections.size === 0);
  await server.http.call('GET /node', root);
});

it('a caller who invents identities gets no more than the limit', async () => {
  await using server = await apiServer();
  vi.spyOn(server.server.facts.guesses, 'admits').mockReturnValue(true); // simulates a caller that stays below the rate limit
  for (let user = 0; user < sessionsMax + 20; user++)
    await server.http.with({ authorization: `digest user${user}:x` }).call('GET /node', root);
  expect(viewOf(server).sessions.size).toBe(sessionsMax);
});

it('a session that was ended by force is replaced', async () => {
  await using server = await apiServer();
  const { host } = server.server;
  await server.http.call('GET /node', root);
  const [{ session }] = viewOf(server).connections.values();
  host.engine.pipeline.expireNow(session!.id);
  host.step({ kind: 'tick' });
  await until(() => viewOf(server).sessions.size === 0);
  await server.http.call('POST /node', { query: { path: '/a' }, body: {} });
});

it('the session goes on when the tree is replaced by a snapshot', async () => {
  await using server = await apiServer();
  const { facts } = server.server;
  const snapshot = await facts.takeSnapshot();
  await server.http.call('POST /node', { query: { path: '/later' }, body: {} });
  await facts.restore(snapshot.read());
  expect((await server.http.call('GET /tree', root)).children).toEqual([{ name: 'zookeeper' }]);
});

it.each(['refuse', 'delay'])('the budget refuses lists and searches too, with budget.mode=%s', async (mode) => {
  await using server = await apiServer({ 'budget.perAddress': 1, 'budget.mode': mode });
  for (const route of ['GET /node', 'GET /tree', 'GET /search', 'GET /space'] as const) {
    const refusal = await eventually(() => server.http.problem(route, root), { intervalMs: 1 });
    expect(refusal).toMatchObject({ status: 429, code: 'ThrottledOp' });
  }
});

it('pipelined large reads are subject to backpressure', async () => {
  await using server = await apiServer();
  await server.http.call('POST /node', { query: { path: '/big' }, body: { data: 'x'.repeat(1_000_000) } });
  const [connection] = viewOf(server).connections.values();
  const socket = connect(Number(new URL(server.http.url).port), '127.0.0.1').pause();
  socket.write('GET /api/v1/node?path=/big HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(pipelinedMax));
  await once(socket, 'readable');
  for (let i = 0; i < 10; i++) await server.http.call('GET /me');
  expect(connection.packetsReceived).toBeLessThan(pipelinedMax / 2);
  socket.destroy();
});

it('a caller that queues requests after an event stream is disconnected', async () => {
  await using server = await apiServer();
  const request = (route: string): string => `GET /api/v1/${route} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
  const socket = connect(Number(new URL(server.http.url).port), '127.0.0.1').on('error', () => undefined);
  socket.resume().write(request('events?topics=metrics') + request('me').repeat(2 * pipelinedMax));
  await new Promise((resolve) => socket.once('close', resolve));
  expect((await server.http.call('GET /me')).can.read).toBe(true);
});
