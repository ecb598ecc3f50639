// Under admin.certificates=clients: who gets past the checks of each route and admin command, from another machine.

import { commands, privileged } from '@corral/admin';
import { apiBase, routes, splitKey } from '@corral/api';
import type { RouteName } from '@corral/api';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isFull } from '../../../harness/tier.ts';
import { openAcl } from '../wire.ts';
import * as f from './fixtures.ts';
import { ask, digestOf, disguisePeers, keptAlive, opened, statusOf, superuser, withHeader } from './remote-admin.ts';
import type { Caller } from './remote-admin.ts';

disguisePeers();

const commandLines = (only?: readonly string[]): string[] =>
  [...commands.map((row) => ({ ...row, method: row.guard === 'changes' ? 'POST' : 'GET' })), ...privileged]
    .filter(({ name }) => only?.includes(name) ?? true)
    .flatMap(({ name, aliases, method }) =>
      [name, ...(isFull ? aliases : [])].map((one) => `${method} /commands/${one}`),
    );

const apiLines = (only?: readonly string[]): string[] =>
  (Object.keys(routes) as RouteName[])
    .filter((name) => only?.includes(routes[name].needs) ?? true)
    .map((name) => `${splitKey(name).method} ${apiBase}${splitKey(name).path.replace(/\{\w+\}/, '0x1')}`);

const probes = ['GET /livez', 'GET /readyz', 'GET /health', 'OPTIONS /readyz', 'OPTIONS /', 'GET /metrics'];
const forAnyone = [...probes, ...commandLines(['ruok', 'is_read_only', 'monitor', 'server_stats'])];
const forApplications = [
  ...forAnyone,
  ...['GET /', 'GET /ui', 'GET /ui/', 'GET /api/v1/unknown'],
  ...commandLines(['admin_socket', 'vote']),
  ...apiLines(['nothing', 'read', 'write']),
];
const everything = [
  ...new Set([
    ...forApplications,
    ...['GET /commands', 'GET /commands/unknown', 'GET /unknown', 'GET /readyz?verbose', 'GET /readyz?%76erbose'],
    ...['HEAD /commands/conf', 'GET /%63ommands/conf', 'GET /commands/%63onf', 'GET /commands/srst'],
    ...commandLines(),
    ...apiLines(),
  ]),
];
const forSuperuserOnly = commandLines(['snapshot', 'stored_snapshots', 'txn_log', 'restore']);
const forConsoleAdmins = everything.filter((line) => !forSuperuserOnly.includes(line) && !line.endsWith('/backup'));

const operator = await f.holder('operator', { hosts: [] });
const password = 'digest app:secret';
const token = 'a-token-of-16-letters';

// A wrong password slows its address down, so each of those has its own.
const callers: [string, Caller, string[]][] = [
  ['plain HTTP', {}, forAnyone],
  ['only its address', withHeader(f.anonymous, 'ip'), forAnyone],
  ['the password of an application', withHeader({ ...f.anonymous, localAddress: '127.0.2.8' }, password), forAnyone],
  ["the superuser's password in the clear", withHeader({}, 'digest root:secret'), forAnyone],
  [
    'a token and a claim to be HTTPS',
    { headers: { authorization: `Bearer ${token}`, 'x-forwarded-proto': 'https' } },
    forAnyone,
  ],
  ["an application's certificate and address", withHeader(f.alice, 'ip'), forApplications],
  [
    "an application's certificate and password",
    withHeader({ ...f.alice, localAddress: '127.0.2.9' }, password),
    forApplications,
  ],
  ["a member's certificate for the client port", withHeader(f.own, 'ip'), forApplications],
  ["a member's certificate", withHeader(f.untrusted, 'ip'), []],
  ['a revoked certificate', withHeader(f.revoked, 'ip'), []],
  ['the level admin in console.users', withHeader(operator, 'ip'), forConsoleAdmins],
  ["the superuser's certificate", withHeader(superuser, 'ip'), everything],
];
if (isFull)
  callers.push(
    ['HTTPS without a certificate', f.anonymous, forAnyone],
    ['a claim to be local', { ...f.anonymous, headers: { authorization: 'ip', 'x-forwarded-for': '::1' } }, forAnyone],
    ["an application's certificate", withHeader(f.alice, 'x509'), forApplications],
  );

/** The application, and the certificates that are refused, have all rights in the ACL of the root and in the rules. */
async function letApplicationsIn(server: f.Started): Promise<void> {
  const ids = [
    ...['alice', 'server', 'untrusted', 'revoked'].map((name) => ({ scheme: 'x509', id: `CN=${name}` })),
    { scheme: 'digest', id: digestOf('app:secret') },
    { scheme: 'ip', id: '192.0.2.0/24' },
  ];
  const application = await server.client(f.alice);
  const acl = [...openAcl, ...ids.map((id) => ({ perms: 31, id }))];
  expect((await application.call('setACL', { path: '/', acl, version: -1 })).err).toBe(0);
  const members = [...ids.map(({ scheme, id }) => `${scheme}:${id}`), 'x509:CN=operator'];
  const rules = { enabled: true, roles: { all: { members, rules: { '/': 'cdrwa' } } } };
  expect((await application.create('/zookeeper/access', JSON.stringify(rules))).err).toBe(0);
}

describe('after an application has put itself into the tree', () => {
  let server: f.Started;
  beforeAll(async () => {
    server = await f.started({
      ...opened,
      'console.mode': 'write',
      'console.token': token,
      'console.users': 'admin x509:CN=operator',
      'DigestAuthenticationProvider.superDigest': digestOf('root:secret'),
      'admin.rateLimiterIntervalInMS': 0,
    });
    await letApplicationsIn(server);
    const secret = { path: '/secret', data: Buffer.from('hidden'), flags: 0 };
    const acl = [{ perms: 31, id: { scheme: 'x509', id: 'CN=bob' } }];
    expect((await (await server.client(superuser)).call('create', { ...secret, acl })).err).toBe(0);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  test.each(callers)('a caller with %s reaches only its share', async (_, caller, expected) => {
    const reached: string[] = [];
    const kept = keptAlive(caller);
    // A certificate that the handshake refuses reaches no route, and costs a handshake for each.
    const lines = expected.length > 0 || isFull ? everything : everything.filter((_line, at) => at % 20 === 0);
    for (const line of lines) if (![0, 401, 403, 429].includes(await statusOf(server, kept, line))) reached.push(line);
    expect(reached).toEqual(everything.filter((line) => expected.includes(line)));
  });

  test('a refusal advises the level admin only where that level is enough', async () => {
    const kept = keptAlive(withHeader(f.alice, 'x509'));
    const advised: string[] = [];
    for (const line of everything.filter((one) => !forApplications.includes(one)))
      if ((await ask(server, kept, line)).body.includes('the level admin in console.users')) advised.push(line);
    expect(advised).toContain('GET /commands/connections');
    // That level gets a backup from the API if the ACLs let it read every node, which they do not here.
    expect(advised.filter((line) => !forConsoleAdmins.includes(line))).toEqual([`GET ${apiBase}/storage/backup`]);
  });

  test('the application has its address and its certificate, and reads only what its ACLs allow', async () => {
    const get = (route: string) => ask(server, f.alice, `GET ${apiBase}${route}`);
    expect(JSON.parse((await get('/me')).body)).toMatchObject({
      identities: [{ id: '192.0.2.7' }, { id: 'CN=alice' }],
      can: { read: true, inspect: false, administer: false },
    });
    expect((await get('/node?path=/')).status).toBe(200);
    expect((await get('/node?path=/secret')).status).toBe(403);
    expect((await get('/changes?path=/secret')).status).toBe(403);
  });

  test('a password or token of the settings is an identity over HTTPS', async () => {
    expect(await statusOf(server, withHeader(f.anonymous, 'digest root:secret'), 'GET /commands/conf')).toBe(200);
    expect(await statusOf(server, withHeader(f.anonymous, `Bearer ${token}`), `GET ${apiBase}/sessions`)).toBe(200);
    const once = withHeader(f.anonymous, `Bearer ${server.server.oneTimeToken()}`);
    expect(await statusOf(server, once, `GET ${apiBase}/sessions`)).toBe(200);
    expect(await statusOf(server, once, `GET ${apiBase}/sessions`)).toBe(401);
  });

  test.each([
    [{}, '/commands/conf', 'over plain HTTP: use https://'],
    [f.anonymous, '/ui/', 'with a client certificate'],
    [f.alice, '/commands/conf', 'the ACL of / makes no administrator'],
    [f.alice, '/api/v1/sessions', "needs the superuser's certificate"],
    [superuser, '/commands/cons', 'Authorization: x509'],
    [f.revoked, '/commands/conf', 'revoked'],
  ])('refusal %# says what works', async (caller, path, advice) => {
    expect((await ask(server, caller, `GET ${path}`)).body).toContain(advice);
  });
});
