// Access to the API, and its defenses against foreign pages, other machines and password guessing.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { routes } from '@corral/api';
import type { Route, RouteName } from '@corral/api';
import { loadSettings } from '@corral/config';
import { accessPath } from '@corral/core';
import { usersFileLine } from '@corral/security';
import { afterAll, describe, expect, it } from 'vitest';
import type { FastifyRequest } from 'fastify';
import { channelOf } from '../../../../packages/admin/src/api/web/channel.ts';
import { alice, fileWith, newDir, securePort, stores } from '../security/fixtures.ts';
import { apiServer, problemIn } from './http.ts';
import type { HttpClient } from './http.ts';

/** The digest of bob:secret. */
const bob = 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0=';
const token = 'a-token-that-is-long-enough';
const auditFile = join(newDir(), 'audit');
const users = ['carol', 'dave', 'eve'].map((username) => usersFileLine({ username, password: 'pässword' }));

const server = await apiServer({
  'console.mode': 'read',
  'console.users': `write digest:${bob}; admin sasl:carol; none sasl:eve`,
  'console.token': token,
  'sasl.usersFile': fileWith(users.join('')),
  'IPAuthenticationProvider.usexforwardedfor': true,
  'admin.allowedHosts': 'corral.example',
  'audit.enable': true,
  'audit.format': 'json',
  'audit.file': auditFile,
});
const { http } = server;
afterAll(() => server[Symbol.asyncDispose]());

const root = { query: { path: '/' } };
const create = (path: string) => ({ query: { path }, body: { data: 'hidden' } });
const as = (authorization: string, client = http): HttpClient =>
  client.with({ authorization: Buffer.from(authorization).toString('latin1') });
const from = (address: string): HttpClient => http.with({ 'x-forwarded-for': address, 'x-forwarded-proto': 'https' });
const can = async (client: HttpClient): Promise<string> =>
  Object.entries((await client.call('GET /me')).can)
    .flatMap(([name, has]) => (has ? [name] : []))
    .join(' ');

describe('capabilities', () => {
  it('follow from the mode, the identity and the place of the caller', async () => {
    const remote = from('192.0.2.1');
    const basic = `Basic ${Buffer.from('dave:pässword').toString('base64')}`;
    expect(await can(http)).toBe('read inspect');
    expect(await can(as('ip'))).toBe('read inspect');
    expect(await can(server.owner)).toBe('read inspect administer'); // as for the admin commands
    expect(await can(as('sasl eve:pässword'))).toBe('');
    expect(await can(remote)).toBe('');
    expect(await can(as('ip', remote))).toBe('');
    expect(await can(as(basic, remote))).toBe('read');
    expect(await can(as('digest bob:secret', remote))).toBe('read write');
    expect(await can(as('sasl carol:pässword', remote))).toBe('read write inspect administer');
    expect(await can(as(`Bearer ${token}`, remote))).toBe('read write inspect administer');
  });

  it('are checked for every route, before its input', async () => {
    for (const [name, { needs }] of Object.entries<Route>(routes)) {
      const [method, path] = (name as RouteName).split(' ');
      const statusFor = async (client: HttpClient): Promise<number> =>
        (await client.raw(method, `/api/v1${path}`)).status;
      if (needs !== 'nothing') expect([name, await statusFor(from('192.0.2.1'))]).toEqual([name, 401]);
      if (needs === 'write' || needs === 'administer') expect([name, await statusFor(http)]).toEqual([name, 403]);
    }
  });

  it('do not open a node that an ACL closes, not even to a token', async () => {
    const acl = [{ scheme: 'auth', id: '', perms: 'cdrwa' }];
    const owner = as('digest bob:secret');
    await owner.call('POST /node', { query: { path: '/bobs' }, body: { data: 'hidden', acl } });
    await owner.call('POST /node', create('/bobs/inner'));
    const admin = as(`Bearer ${token}`);
    for (const route of ['GET /node', 'GET /tree', 'GET /search', 'GET /space'] as const)
      expect((await admin.problem(route, { query: { path: '/bobs' } })).code).toBe('NoAuth');
    expect((await admin.call('GET /tree', { query: { path: '/', include: 'data' } })).children).toContainEqual({
      name: 'bobs',
    });
    expect(await admin.call('GET /search', { query: { contains: 'hidden' } })).toMatchObject({
      matches: [],
      closed: 1,
    });
    expect((await owner.call('GET /search', { query: { contains: 'hidden' } })).matches).toHaveLength(2);
  });

  it('do not open a subtree that the access rules close', async () => {
    await using own = await apiServer();
    for (const path of ['/open', '/shut', '/shut/inner']) await own.http.call('POST /node', create(path));
    const roles = {
      admin: { members: [`digest:${bob}`], rules: { '/': 'cdrwa' } },
      all: { members: ['world'], rules: { '/': 'r', '/shut': '' } },
    };
    const data = JSON.stringify({ enabled: true, roles });
    await as('digest bob:secret', own.http).call('POST /node', { query: { path: accessPath }, body: { data } });
    expect(await can(own.http)).toBe('read write');
    const paths = async (contains: string): Promise<string[]> =>
      (await own.http.call('GET /search', { query: { contains } })).matches.map(({ path }) => path);
    expect([await paths('hidden'), await paths('bob')]).toEqual([['/open'], []]);
    expect((await own.http.call('GET /space')).children).toContainEqual({
      name: 'shut',
      nodes: 1,
      bytes: 5,
      watches: 0,
    });
    expect((await own.http.problem('GET /tree', { query: { path: '/shut/missing' } })).code).toBe('NoAuth');
    using events = await own.http.events('subtree:/shut');
    expect(await events.next()).toMatchObject({ event: 'refused', data: { problem: { code: 'NoAuth' } } });
  });

  it('need the scheme that the server demands of all clients', async () => {
    await using own = await apiServer({ 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' });
    expect((await own.http.problem('GET /tree', root)).code).toBe('LoginRequired');
    expect((await own.http.problem('GET /txns')).code).toBe('LoginRequired');
    expect((await own.http.problem('GET /storage/backup')).code).toBe('Forbidden');
    await as('digest any:one', own.http).call('GET /tree', root);
    await as('digest any:one', own.http).call('GET /txns');
  });

  it.each([
    ['digest', {}, ['digest'], true],
    ['sasl', { 'sasl.usersFile': fileWith(users.join('')) }, ['digest', 'sasl'], true],
    ['x509', { ...securePort, 'console.token': token }, ['digest', 'token'], false],
  ])('are told to log in only if that gives the scheme %s', async (scheme, more, logins, helps) => {
    await using own = await apiServer({ 'enforce.auth.enabled': true, 'enforce.auth.schemes': scheme, ...more });
    expect((await own.http.call('GET /me')).admission).toEqual({ schemes: [scheme], logins });
    const { backupRefusal } = await own.http.call('GET /storage');
    const refusals = [await own.http.problem('GET /overview'), await own.http.problem('GET /txns')];
    for (const text of [backupRefusal!, ...refusals.map(({ detail }) => detail)]) {
      expect(text).toContain(`the scheme ${scheme}`);
      expect([text.includes('log in'), text.includes('corral console')]).toEqual([helps, !helps]);
    }
  });
});

describe('another machine', () => {
  it('is refused without TLS, before it can send a password', async () => {
    const proxied = [
      { 'x-forwarded-for': '192.0.2.1' },
      { 'x-forwarded-for': '127.0.0.1' },
      { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'https, http' },
      { 'x-real-ip': '192.0.2.1' },
      { forwarded: 'for=192.0.2.1' },
      { host: 'corral.example' },
    ];
    for (const headers of proxied) {
      const client = as(`Bearer ${token}`).with(headers);
      expect((await client.problem('GET /me')).detail).toContain('only over HTTPS');
      expect((await client.raw('GET', '/ui/')).status).toBe(403);
    }
  });

  it('cannot claim TLS or this machine by a header', async () => {
    const { config } = loadSettings({ dataDir: '/d', clientPort: 1 });
    const headers = { host: 'localhost', 'x-forwarded-proto': 'https', 'x-forwarded-for': '127.0.0.1' };
    const request = { socket: { remoteAddress: '192.0.2.1' }, headers } as unknown as FastifyRequest;
    expect(() => channelOf(request, config)).toThrow('only over HTTPS');
    expect(await from('127.0.0.1').call('GET /me')).toMatchObject({ identities: [], can: { read: false } });
  });

  it('does not log in by inventing a digest user', async () => {
    for (const credential of ['digest nobody:x', 'digest bob:wrong'])
      expect((await as(credential, from('192.0.2.2')).problem('GET /node', root)).code).toBe('AuthFailed');
  });

  it('gets ten guesses, which cost other addresses nothing', async () => {
    const guesser = from('192.0.2.3');
    const guess = (password: string, client = guesser) =>
      client.send('POST /login', { body: { scheme: 'sasl', user: 'dave', password } });
    const statuses = (await Promise.all(Array.from({ length: 30 }, () => guess('wrong')))).map(({ status }) => status);
    expect(statuses.filter((status) => status === 401).length).toBeLessThan(20);
    expect(statuses).toContain(429);
    expect((await guess('pässword', from('192.0.2.4'))).headers['set-cookie']![0]).toMatch(/; Secure$/);
  });

  it('logs in with its certificate, unless that is the certificate of a proxy', async () => {
    const tls = { ...stores('ssl.quorum'), 'admin.forceHttps': true, 'admin.needClientAuth': true };
    await using own = await apiServer({ ...tls, 'admin.allowedHosts': 'corral.example' });
    const options = { ...alice, checkServerIdentity: () => undefined };
    const client = own.http.with({ host: 'corral.example' }, options);
    await client.call('POST /node', { query: { path: '/a' }, body: { acl: [{ scheme: 'auth', id: '', perms: 'r' }] } });
    expect((await client.call('GET /acl', { query: { path: '/a' } })).acl).toEqual([
      { scheme: 'x509', id: 'CN=alice', perms: 'r' },
    ]);
    expect(await can(client.with({ via: '1.1 proxy' }))).toBe('');
  });
});

describe('a browser', () => {
  it('logs in once with a one-time token, and writes only with cookie and CSRF token together', async () => {
    const body = { scheme: 'token', token: server.server.oneTimeToken()! } as const;
    const login = await http.send('POST /login', { body });
    expect((await http.problem('POST /login', { body })).detail).toContain('already used');
    const [cookie] = login.headers['set-cookie']!;
    expect(cookie).toMatch(/^corral_\d+=[\w-]{32}; HttpOnly; SameSite=Strict$/);
    const browser = http.with({ cookie: `other=1; ${cookie.split(';')[0]}` });
    const csrf = { 'x-csrf-token': JSON.parse(login.text).csrfToken as string };
    for (const client of [browser, browser.with({ 'x-csrf-token': 'guess' }), http.with(csrf)])
      expect((await client.problem('POST /node', create('/w'))).status).toBe(403);
    await browser.with({ ...csrf, origin: http.url }).call('POST /node', create('/w'));
    await browser.with(csrf).call('POST /logout');
    expect(await browser.with(csrf).call('GET /me')).toMatchObject({ loggedIn: false, can: { write: false } });
  });

  it('is of no use to a foreign page', async () => {
    const foreign = [
      { origin: 'http://evil.example' },
      { origin: 'http://127.0.0.1:1' },
      { origin: 'null' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
      { host: 'evil.example', origin: 'http://evil.example' },
    ];
    for (const headers of foreign) {
      const answer = await as(`Bearer ${token}`).with(headers).send('GET /node', root);
      expect([problemIn(answer).status, answer.headers['access-control-allow-origin']]).toEqual([403, undefined]);
    }
  });
});

describe('settings', () => {
  it.each([
    ['console.users', 'write digest:bob'],
    ['console.users', 'owner sasl:carol'],
    ['console.users', 'read sasl:carol; write sasl:carol'],
    ['console.token', 'too-short'],
  ])('%s=%s is refused, and not repeated', (key, value) => {
    const load = (): unknown => loadSettings({ dataDir: '/d', clientPort: 1, [key]: value });
    expect(load).toThrow(`${key}=[secret]: expected`);
  });

  it.each(['secrets/**', '/a, /secrets/', '/a//b'])('console.mask=%s is refused: it would hide nothing', (mask) => {
    expect(() => loadSettings({ dataDir: '/d', clientPort: 1, 'console.mask': mask })).toThrow('expected globs');
  });
});

it('the audit log has writes, logins and refusals under the names of their callers, and no secret', async () => {
  await as('sasl carol:pässword', from('192.0.2.9')).call('POST /node', create('/audited'));
  await as('sasl dave:pässword', from('192.0.2.9')).problem('DELETE /node', { query: { path: '/audited' } });
  await as('sasl dave:wrong', from('192.0.2.9')).problem('GET /me');
  await server.stop();
  const log = readFileSync(auditFile, 'utf8');
  const lines = log.split('\n').filter((line) => line.includes('192.0.2.9') && !line.includes('Session'));
  expect(lines).toEqual([
    expect.stringMatching(/(?=.*carol)(?=.*"create")(?=.*\/audited)(?=.*success)/),
    expect.stringMatching(/(?=.*dave)(?=.*api.deleteNode)(?=.*failure)/),
    expect.stringMatching(/(?=.*api.login)(?=.*failure)/),
  ]);
  for (const secret of ['pässword', token, bob, 'hidden']) expect(log).not.toContain(secret);
});
