// The link of `console.linkPort`. Without trust in loopback, the tests arrive as they would through a published port.

import { routes } from '@corral/api';
import type { Credentials, Route } from '@corral/api';
import { afterAll, expect, it } from 'vitest';
import { apiServer } from './http.ts';
import type { ApiServer, HttpClient } from './http.ts';

const published = { 'admin.trustLoopback': false, 'console.linkPort': 8081 };
const adminToken = 'a-token-that-is-long-enough';
const bob = { scheme: 'digest', user: 'bob', password: 'secret' } as const;
const bobsId = 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0=';

const shared = await apiServer({
  ...published,
  'console.token': adminToken,
  'console.users': `write digest:${bobsId}`,
});
afterAll(() => shared[Symbol.asyncDispose]());

const tokenOf = ({ server }: ApiServer): string => server.consoleLink!.split('#token=')[1];
const openLink = (server: ApiServer): Promise<HttpClient> =>
  logIn(server.http, { scheme: 'token', token: tokenOf(server) });

async function logIn(client: HttpClient, body: Credentials): Promise<HttpClient> {
  const { headers, text } = await client.send('POST /login', { body });
  return client.with({ cookie: headers['set-cookie']![0].split(';')[0], 'x-csrf-token': JSON.parse(text).csrfToken });
}

async function can(client: HttpClient): Promise<string[]> {
  return Object.entries((await client.call('GET /me')).can).flatMap(([name, has]) => (has ? [name] : []));
}

it('is off by default, and the refusal names it', async () => {
  await using closed = await apiServer({ 'admin.trustLoopback': false });
  expect(closed.server.consoleLink).toBeUndefined();
  expect(await closed.http.raw('GET', '/ui/')).toMatchObject({
    status: 403,
    text: expect.stringContaining('--console-link'),
  });
});

it('opens the console more than once, with a cookie for the published port', async () => {
  expect(shared.server.consoleLink).toMatch(/^http:\/\/127\.0\.0\.1:8081\/ui\/#token=[\w-]{32}$/);
  expect(await can(await openLink(shared))).toEqual(['read', 'write', 'inspect', 'administer']);
  const again = await shared.http.send('POST /login', { body: { scheme: 'token', token: tokenOf(shared) } });
  expect(again.headers['set-cookie']![0]).toMatch(/^corral_8081=/);
});

it('is needed for every route, and no other credential replaces it', async () => {
  for (const [name, { needs }] of Object.entries<Route>(routes)) {
    const [method, path] = name.split(' ');
    if (needs !== 'nothing') expect((await shared.http.raw(method, `/api/v1${path}`)).status, name).toBe(401);
  }
  for (const authorization of ['Bearer ', `Bearer ${adminToken}`, 'digest bob:secret'])
    expect((await shared.http.with({ authorization }).problem('GET /me')).detail).toContain('open the link');
  expect((await shared.http.problem('POST /login', { body: bob })).detail).toContain('open the link');
  expect(await can(shared.http.with({ authorization: 'ip' }))).toEqual([]);
});

it('works neither through a proxy, nor for admin commands, nor on another server', async () => {
  const bearer = { authorization: `Bearer ${tokenOf(shared)}` };
  const proxied = shared.http.with({ ...bearer, 'x-forwarded-for': '192.0.2.1' });
  expect((await proxied.problem('GET /me')).detail).toContain('only over HTTPS');
  expect((await shared.http.with(bearer).raw('GET', '/commands/snapshot')).status).toBe(401);
  await using other = await apiServer(published);
  expect((await other.http.with(bearer).problem('GET /me')).code).toBe('AuthFailed');
});

it('passes no ACL, not even one for the address, until its holder logs in', async () => {
  const holder = await openLink(shared);
  const query = { path: '/bobs' };
  const acl = [
    { scheme: 'digest', id: bobsId, perms: 'r' },
    { scheme: 'ip', id: '127.0.0.1', perms: 'r' },
  ];
  await holder.call('POST /node', { query, body: { data: 'hidden', acl } });
  expect((await holder.problem('GET /node', { query })).code).toBe('NoAuth');
  expect((await holder.problem('GET /storage/backup')).code).toBe('Forbidden');
  await (await logIn(holder, bob)).call('GET /node', { query });
});

it('changes nothing on a read-only console', async () => {
  await using server = await apiServer({ ...published, 'console.mode': 'read' });
  expect(await can(await openLink(server))).toEqual(['read', 'inspect']);
  expect(await can(server.http.with({ authorization: `Bearer ${tokenOf(server)}` }))).toEqual(['read', 'inspect']);
});

it('grants nothing before a login that the server requires', async () => {
  await using server = await apiServer({
    ...published,
    'enforce.auth.enabled': true,
    'enforce.auth.schemes': 'digest',
  });
  const holder = await openLink(server);
  expect(await can(holder)).toEqual([]);
  expect(await can(await logIn(holder, bob))).toContain('read');
});
