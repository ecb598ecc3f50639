// Kerberos logins of clients, with a real KDC. Each failure is explained on both sides, and harms no other session.

import { copyFileSync, readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { connect, digestMd5 } from '@corral/client';
import { kerberos } from '@corral/client/kerberos';
import { usersFileLine } from '@corral/security';
import { expect, test } from 'vitest';
import { aptInstall } from '../../harness/install.ts';
import { freePort } from '../../harness/ports.ts';
import { helperOf } from '../../harness/kdc.ts';
import { run } from '../../harness/process.ts';
import { fileWith, started } from '../server/security/fixtures.ts';
import { connectOnce, logIn, saslIdOf, startKdc, startSite } from './fixtures.ts';

const refused = 'the server refused the Kerberos ticket for zookeeper/localhost';

test('a keytab, a ticket cache and a password work at one server', async () => {
  const bob = { username: 'bob', password: 'secret' };
  const settings = { sessionRequireClientSASLAuth: true, 'sasl.usersFile': fileWith(usersFileLine(bob)) };
  const { kdc, alice, address } = await startSite(settings);
  const { configFile, keytab, principal } = alice;
  for (const options of [alice, { configFile, keytab }, { configFile, ticketCache: await kdc.kinit(alice) }])
    expect(await logIn(address, kerberos(options))).toBe(principal);
  expect(await logIn(address, digestMd5(bob))).toBe('bob');
  const burst = await Promise.all(Array.from({ length: 30 }, () => logIn(address, kerberos(alice))));
  expect(new Set(burst)).toEqual(new Set([principal]));
  await expect(logIn(address, kerberos({ configFile }))).rejects.toThrow('run kinit');
  await expect(logIn(address, kerberos({ ...alice, keytab: '/none' }))).rejects.toThrow(/\/none.*does not exist/);
});

test("after the first login, only the server's helper process has a low priority", async () => {
  const { alice, address } = await startSite();
  const ofServer = await helperOf(process.pid);
  for (let login = 0; login < 2; login++) await logIn(address, kerberos(alice));
  const threads = async ({ pid }: { pid: number }) =>
    new Set((await run('ps', ['-L', '-o', 'class=,nice=', '-p', `${pid}`])).trim().split(/\s+/));
  expect(await threads(ofServer)).toEqual(new Set(['B', `${Math.min(getPriority() + 10, 19)}`]));
  expect(await threads(await helperOf(process.pid))).toEqual(new Set(['TS', `${getPriority()}`]));
});

test('replayed, damaged and oversized tokens are refused', async () => {
  const { alice, address, log } = await startSite();
  const exchange = kerberos(alice).start('localhost');
  const token = (await exchange.step(new Uint8Array(0)))!;
  const send = (bytes: Uint8Array) => logIn(address, { start: () => ({ step: () => bytes }) });
  const tokens = [token, token, token.subarray(0, 99), Buffer.alloc(70_000, 0x60), new Uint8Array(0)];
  for (const bytes of tokens) await expect(send(bytes)).rejects.toMatchObject({ code: 'AuthFailed' });
  expect(log()).toMatch(/is a replay[^]*exceeds 65536 bytes[^]*another SASL mechanism/);
  expect(await logIn(address, kerberos(alice))).toBe(alice.principal);
});

test('a ticket for another service is refused, even if the keytab has its key', async () => {
  const { kdc, alice, service, address, log } = await startSite();
  const { principal: servicePrincipal } = await kdc.newKey((await kdc.add('HTTP/localhost')).principal, service.keytab);
  await expect(logIn(address, kerberos({ ...alice, servicePrincipal }))).rejects.toThrow('ticket for HTTP/localhost');
  expect(log()).toMatch(/HTTP\/localhost.*wrong principal/);
});

test.each(['zookeeper/localhost', 'zkservice'])('the key of %s works under any version number', async (name) => {
  const kdc = await startKdc();
  const [own, other] = [`${name}@CORRAL.TEST`, 'HTTP/localhost@CORRAL.TEST'];
  for (const principal of [own, other]) await kdc.admin(['addprinc', '-pw', 'right', '-kvno', '3', principal]);
  const service = kdc.addPassword(own, 'right', 1);
  kdc.addPassword(own, 'wrong', 7, service.keytab);
  kdc.addPassword(other, 'right', 1, service.keytab);
  await using site = await started(kdc.jaas({ Server: service }));
  const [address, alice] = [`localhost:${site.server.port}`, await kdc.add('alice')];
  const sasl = kerberos({ ...alice, servicePrincipal: own });
  expect(await logIn(address, sasl)).toBe(alice.principal);
  await expect(logIn(address, kerberos({ ...alice, servicePrincipal: other }))).rejects.toThrow('refused');
  const token = await sasl.start('localhost').step(new Uint8Array(0));
  for (let sent = 0; sent < 2; sent++)
    await expect(logIn(address, { start: () => ({ step: () => token }) })).rejects.toMatchObject({
      code: 'AuthFailed',
    });
  expect(site.log()).toMatch(/wrong principal[^]*is a replay/);
});

test('another realm needs trust, and keeps its name', async () => {
  const { kdc, address, log } = await startSite({ 'kerberos.removeRealmFromPrincipal': true }, ['A.TEST', 'B.TEST']);
  const foreign = await kdc.add('alice@B.TEST');
  await expect(logIn(address, kerberos(foreign))).rejects.toThrow('does not trust its realm');
  const { principal: servicePrincipal } = await kdc.add('zookeeper/localhost@B.TEST');
  await expect(logIn(address, kerberos({ ...foreign, servicePrincipal }))).rejects.toThrow(refused);
  expect(log()).toMatch(/zookeeper\/localhost@B\.TEST.*wrong principal/);
  await kdc.trust('B.TEST');
  expect(await logIn(address, kerberos({ ...foreign, servicePrincipal: 'zookeeper/_HOST@A.TEST' }))).toBe(
    'alice@B.TEST',
  );
});

test('keys can be rotated without a restart', async () => {
  const { kdc, alice, service, address, log } = await startSite();
  await using established = await connectOnce(address, kerberos(alice));
  const [bob, rotated] = [await kdc.add('bob'), await kdc.newKey(service.principal)];
  await expect(logIn(address, kerberos(bob))).rejects.toThrow(refused);
  expect(log()).toMatch(/kvno 3.*stale key version/);
  copyFileSync(rotated.keytab, service.keytab);
  // This client's cached ticket is for the old key.
  await using again = await connect(address, { sasl: kerberos(alice), timeout: 120_000 });
  expect(log()).toMatch(/kvno 2.*stale key version/);
  const { keytab } = await kdc.newKey(bob.principal);
  await expect(logIn(address, kerberos(bob))).rejects.toThrow('stale key version');
  copyFileSync(keytab, bob.keytab);
  expect(await logIn(address, kerberos(bob))).toBe(bob.principal);
  for (const client of [established, again]) expect(await saslIdOf(client)).toBe(alice.principal);
});

test('clock skew is refused', async () => {
  await aptInstall(['faketime']);
  const { kdc, alice, address, log } = await startSite();
  await using established = await connectOnce(address, kerberos(alice));
  await kdc.restart('faketime', '-f', '-1h');
  await expect(logIn(address, kerberos(await kdc.add('bob')))).rejects.toThrow(refused);
  expect(log()).toContain('clock skew: synchronize');
  expect(await saslIdOf(established)).toBe(alice.principal);
});

test('without the KDC, only clients that need a ticket fail', async () => {
  const { kdc, alice, address } = await startSite();
  const bob = await kdc.add('bob');
  await using established = await connectOnce(address, kerberos(alice));
  kdc.freeze();
  const waiting = Array.from({ length: 40 }, () => logIn(address, kerberos(bob)).catch(String));
  expect(await logIn(address, kerberos(alice))).toBe(alice.principal);
  await kdc.stop();
  for (const error of await Promise.all(waiting)) expect(error).toContain('is up and reachable');
  expect(await saslIdOf(established)).toBe(alice.principal);
  await kdc.restart();
  expect(await logIn(address, kerberos(bob))).toBe(bob.principal);
});

test('the error of a failed login names the mechanism, and that of a closed port does not', async () => {
  const { kdc, alice, address } = await startSite();
  const login = (at: string) => connectOnce(at, kerberos(alice)).catch((error: unknown) => error);
  await kdc.stop();
  expect(await login(address)).toMatchObject({ name: 'ConnectError', mechanism: 'GSSAPI' });
  expect(await login(`127.0.0.1:${await freePort()}`)).not.toHaveProperty('mechanism');
});

test('a server needs its key to start, but not the KDC', async () => {
  const kdc = await startKdc();
  const service = await kdc.add('zookeeper/localhost');
  await kdc.stop();
  const start = (changes: object) => started(kdc.jaas({ Server: { ...service, ...changes } }));
  await expect(start({ principal: 'zookeeper/other' })).rejects.toThrow(/zookeeper\/other.*wrong principal/);
  await expect(start({ principal: '*' })).rejects.toThrow('principal="service/host"');
  await expect(start({ keytab: kdc.dir })).rejects.toThrow('not a regular file');
  await expect(start({ keytab: fileWith(readFileSync(service.keytab, 'base64')) })).rejects.toThrow('format');
  await (await start({})).server.stop();
});
