// Session autopsy in an ensemble: the API queries the other members and lists those that did not respond.

import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { loadSettings } from '@corral/config';
import { formatSessionId } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { expect, it } from 'vitest';
import { freePorts } from '../../../harness/ports.ts';
import { listening } from '../../../harness/scoped.ts';
import { anonymous, stores, untrusted } from '../security/fixtures.ts';
import { WireClient } from '../wire.ts';
import type { ApiServer } from './http.ts';
import { apiMembers } from './members.ts';
import { until } from '../../../harness/wait.ts';

const token = 'a-token-that-is-long-enough';
const secure = { ...stores('ssl.quorum'), 'admin.forceHttps': true, 'console.token': token };
/** As the README of `corral init` has it. */
const unified = { ...stores('ssl.quorum'), 'admin.portUnification': true, 'console.token': token };

/** Retries if a member timed out on a busy machine. */
const autopsyAt = ({ http }: ApiServer, id = '0x1') =>
  until(async () => {
    const admin = http.with({ authorization: `Bearer ${token}` }, anonymous);
    const autopsy = await admin.call('GET /sessions/{id}', { params: { id } });
    return autopsy.unheard.every(({ reason }) => !reason.startsWith('no answer within')) && autopsy;
  });

it('a follower reports the move and the expiry, which it fetches from the leader over HTTPS', async () => {
  const start = await apiMembers();
  const [port] = await freePorts(1);
  const follower = await start(1, { ...secure, 'console.members': `2=https://127.0.0.1:${port}` });
  const leader = await start(2, { ...unified, 'admin.serverPort': port });
  await until(() => [follower, leader].every(({ server }) => server.facts.serving().serving));
  const first = await follower.wire();
  first.socket.destroy();
  const { sessionId } = await WireClient.open(leader.port, first);
  const admin = follower.http.with({ authorization: `Bearer ${token}` }, anonymous);
  const query = { scope: 'ensemble', ids: formatSessionId(sessionId) } as const;
  const listed = await until(async () => {
    const page = await admin.call('GET /sessions', { query });
    return page.unheard?.length === 1 && !page.sessions[0].connected && page;
  });
  expect(listed).toMatchObject({ sessions: [{ server: 2, watches: 0 }], unheard: [{ server: 3 }] });
  const { host } = leader.server;
  host.step({ kind: 'tick' });
  host.engine.pipeline.expireNow(sessionId as SessionId);
  host.step({ kind: 'tick' });
  await until(() => follower.server.facts.sessions.view(sessionId as SessionId).session?.end);

  const { end, views, unheard } = await autopsyAt(follower, formatSessionId(sessionId));
  expect(end).toMatchObject({ how: 'expired', decidedBy: 2, lastServer: 2, silenceMs: expect.any(Number) });
  expect(views.map(({ server, visitCount }) => [server, visitCount])).toEqual([
    [1, 1],
    [2, 1],
  ]);
  expect(unheard).toEqual([{ server: 3, url: null, reason: 'console.members does not name its address' }]);
});

it('names a member with another token, and one whose certificate it does not trust', async () => {
  const start = await apiMembers();
  const other = await start(2, { ...secure, 'console.token': `not-${token}` });
  const forged = await start(3, { ...secure, 'ssl.quorum.keyStore.location': untrusted.file });
  const asking = await start(1, { ...secure, 'console.members': `2=${other.http.url}, 3=${forged.http.url}` });
  expect((await autopsyAt(asking)).unheard.map(({ reason }) => reason)).toEqual([
    expect.stringContaining('the same console.token'),
    expect.stringContaining('certificate'),
  ]);
});

it('lends its token to administrators, and not to a caller who may inspect only this machine', async () => {
  const start = await apiMembers();
  const [port] = await freePorts(1);
  const asking = await start(1, { ...unified, 'console.members': `2=https://127.0.0.1:${port}` });
  const other = await start(2, { ...unified, 'admin.serverPort': port });
  await until(() => [asking, other].every(({ server }) => server.facts.serving().serving));
  const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
  await (await asking.wire()).call('setACL', { path: '/', acl, version: -1 });
  const { views, unheard } = await asking.http
    .with({}, anonymous)
    .call('GET /sessions/{id}', { params: { id: '0x1' } });
  expect(views.map(({ server }) => server)).toEqual([1]);
  expect(unheard[0]).toMatchObject({ server: 2, reason: expect.stringContaining('administrator') });
  expect((await autopsyAt(asking)).views.map(({ server }) => server)).toEqual([1, 2]);
});

it('sends no token over plaintext, and accepts only a valid view from the expected member', async () => {
  let answer: RequestListener = () => undefined;
  const seen: unknown[] = [];
  const impostor = createServer((request, response) => {
    seen.push(request.headers.authorization);
    answer(request, response);
  });
  const url = `http://${await listening(impostor)}`;
  const asking = await (await apiMembers())(1, { 'console.token': token, 'console.members': `2=${url}` });
  const view = await asking.http.call('GET /sessions/{id}/view', { params: { id: '0x1' } });
  const answers: [RequestListener, RegExp][] = [
    [(_, response) => response.end('<secret'), /^the response is not a valid session record$/],
    [(_, response) => response.end(JSON.stringify(view)), /server 1 answers at the address/],
    [(_, response) => response.writeHead(302, { location: url }).end(), /status 302/],
    [(_, response) => response.write(' '.repeat(64 * 1024 + 1)), /response exceeds 65536 bytes/],
    [(_, response) => response.write('{', () => response.destroy()), /connection reset/],
  ];
  for (const [listener, reason] of answers) {
    answer = listener;
    expect((await autopsyAt(asking)).unheard[0]).toEqual({ server: 2, url, reason: expect.stringMatching(reason) });
  }
  expect(seen).toEqual(answers.map(() => undefined));
});

it.each([
  'zk1:8080',
  '1=http://zk1:8080',
  '1=https://a:b@zk1',
  '1=https://zk1/x',
  '1=https://zk1:99999',
  '1=https://a,1=https://b',
])('refuses console.members=%s', (value) => {
  const settings = { dataDir: '/d', clientPort: 1, 'console.members': value };
  expect(() => loadSettings(settings, () => undefined)).toThrow(/console\.members.*each id once/);
});
