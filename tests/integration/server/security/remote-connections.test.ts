// Under admin.certificates=clients: local callers, proxies, browsers, and connections that outlast their certificate.

import { writeFileSync } from 'node:fs';
import { TLSSocket } from 'node:tls';
import { expect, test, vi } from 'vitest';
import { revocationList } from '@corral/authority';
import { until } from '../../../harness/wait.ts';
import { openAcl } from '../wire.ts';
import * as f from './fixtures.ts';
import {
  ask,
  digestOf,
  disguisePeers,
  keptAlive,
  opened,
  send,
  statusOf,
  superuser,
  withHeader,
} from './remote-admin.ts';
import type { Caller } from './remote-admin.ts';

disguisePeers();

const local = { localAddress: '127.0.0.1' };
const conf = 'GET /commands/conf';
const stream = 'GET /api/v1/events?topics=metrics';

async function openStream(server: f.Started, caller: Caller) {
  const answer = await send(server, caller, stream);
  expect(answer.statusCode).toBe(200);
  return answer.on('error', () => undefined).resume();
}

test('a local caller may look, and the ACL of the root adds no right', async () => {
  await using server = await f.started(opened);
  const lines = [conf, 'GET /commands/cons', 'POST /commands/set_budgets', 'GET /ui/', 'GET /commands/txn_log'];
  const statuses = (caller: Caller) =>
    Promise.all(lines.map((line) => statusOf(server, { ...caller, ...local }, line)));
  const ids = [
    { scheme: 'x509', id: 'CN=alice' },
    { scheme: 'digest', id: digestOf('app:secret') },
    { scheme: 'ip', id: '127.0.0.1' },
  ];
  const acl = [...openAcl, ...ids.map((id) => ({ perms: 31, id }))];
  await (await server.client(f.alice)).call('setACL', { path: '/', acl, version: -1 });
  for (const caller of [withHeader({}, 'ip'), withHeader(f.alice, 'x509'), withHeader({}, 'digest app:secret')])
    expect(await statuses(caller)).toEqual([200, 200, 403, 200, 403]);
  expect(await statuses(withHeader(superuser, 'ip'))).toEqual([200, 200, 200, 200, 200]);
  await (await server.client(superuser)).call('setACL', { path: '/', acl: acl.slice(1), version: -1 });
  for (const caller of [withHeader({}, 'ip'), withHeader(f.alice, 'x509'), withHeader(f.alice, 'digest app:secret')]) {
    expect(await statuses(caller)).toEqual([200, 200, 403, 200, 403]);
    expect(await statusOf(server, { ...caller, ...local }, 'DELETE /api/v1/sessions/0x1')).toBeOneOf([401, 403]);
  }
});

test("the superuser's password reads no node if clients need a certificate, and is told why", async () => {
  const superDigest = { 'DigestAuthenticationProvider.superDigest': digestOf('root:secret') };
  await using server = await f.started({ ...opened, ...superDigest });
  const root = withHeader({ ca: f.authority.cert }, 'digest root:secret');
  expect(await statusOf(server, root, conf)).toBe(200);
  for (const line of ['GET /api/v1/node?path=/', 'GET /api/v1/txns']) {
    const { status, body } = await ask(server, root, line);
    expect([status, body], line).toEqual([403, expect.stringContaining('an identity of the scheme x509')]);
    expect(body).not.toContain('console.users');
  }
});

test('a connection ends when its CA is dropped', async () => {
  const trusted = f.fileWith(f.authority.cert + f.otherAuthority.cert);
  const crl = f.fileWith((await revocationList(f.authority, [])) + (await revocationList(f.otherAuthority, [])));
  await using server = await f.started({ ...opened, 'ssl.trustStore.location': trusted, 'ssl.crl.location': crl });
  const lost = await openStream(server, f.untrusted);
  writeFileSync(trusted, f.authority.cert);
  await until(() => lost.destroyed);
  expect(await statusOf(server, f.untrusted, 'GET /commands/vote')).toBe(403);
});

test('a proxy is not local, and its certificate is not that of its callers', async () => {
  await using server = await f.started({ ...opened, 'admin.allowedHosts': 'zk.example' });
  for (const headers of [{ 'x-forwarded-for': '192.0.2.1' }, { via: '1.1 proxy' }, { host: 'zk.example' }]) {
    expect(await statusOf(server, { ...local, headers }, conf)).toBe(401);
    expect(await statusOf(server, { ...local, headers }, 'GET /readyz')).toBe(200);
  }
  expect(await statusOf(server, { ...superuser, headers: { 'x-forwarded-for': '192.0.2.1' } }, conf)).toBe(401);
});

test("another site cannot use a browser that holds the superuser's certificate", async () => {
  await using server = await f.started({ ...opened, 'console.mode': 'write' });
  const from = (headers: Record<string, string>, line: string) => statusOf(server, { ...superuser, headers }, line);
  expect(await from({ 'sec-fetch-site': 'same-origin' }, 'GET /api/v1/sessions')).toBe(200);
  expect(await from({ 'sec-fetch-site': 'cross-site' }, conf)).toBe(403);
  expect(await from({ host: 'rebound.example', 'sec-fetch-site': 'same-origin' }, conf)).toBe(403);
  expect(await from({ origin: 'https://other.example' }, 'POST /api/v1/config')).toBe(403);
  expect(await from({ 'sec-fetch-site': 'same-site' }, 'GET /api/v1/storage/backup')).toBe(403);
  for (const line of ['GET /commands/snapshot', 'GET /commands/srst', 'POST /commands/set_budgets'])
    expect([401, 403]).toContain(await from({ 'sec-fetch-site': 'same-site' }, line));
});

test('a revocation closes the connections of that certificate, and no others', async () => {
  const crl = f.fileWith(await revocationList(f.authority, []));
  await using server = await f.started({ ...opened, 'ssl.crl.location': crl });
  const [kept, resuming] = [keptAlive(superuser), keptAlive(superuser, false)];
  const [lost, spared] = [await openStream(server, superuser), await openStream(server, f.alice)];
  expect(await statusOf(server, kept, conf)).toBe(200);
  expect(await statusOf(server, resuming, conf)).toBe(200);
  const again = await send(server, resuming, conf);
  expect(again.socket instanceof TLSSocket && !again.socket.isSessionReused()).toBe(true);
  again.destroy();
  writeFileSync(crl, await revocationList(f.authority, [superuser.cert]));
  await until(() => server.log().includes('reloaded'));
  expect([0, 403]).toContain(await statusOf(server, kept, conf));
  expect((await ask(server, resuming, conf)).body).toContain('revoked');
  await until(() => lost.destroyed);
  expect(await statusOf(server, f.alice, 'GET /commands/vote')).toBe(200);
  expect(spared.destroyed).toBe(false);
});

test('a connection ends when its certificate expires', async () => {
  await using server = await f.started(opened);
  const kept = keptAlive(superuser);
  expect((await ask(server, f.expired, conf)).body).toContain('expired');
  expect(await statusOf(server, kept, conf)).toBe(200);
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 101 * f.dayMs);
  const status = await statusOf(server, kept, conf).finally(() => now.mockRestore());
  expect(status).toBe(0);
});

test('admin.forceHttps refuses plain probes, and admin.needClientAuth those without a certificate', async () => {
  await using server = await f.started({ ...opened, 'admin.forceHttps': true, 'admin.needClientAuth': true });
  const statuses = [{}, f.anonymous, f.alice].map((caller) => statusOf(server, caller, 'GET /readyz'));
  expect(await Promise.all(statuses)).toEqual([400, 0, 200]);
});
