// Where each kind of command sends a password. Every admin port denies the request, so that each login is tried.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as AdminClient from '@corral/admin-client';
import { afterAll, expect, test, vi } from 'vitest';
import type * as Connection from '../connection/servers.ts';
import type { Context } from '../lib/context.ts';
import { run } from '../run.ts';

interface Server {
  /** The response to `vote`. Without it, the server is Apache. */
  readonly vote?: object;
  readonly configuration?: object;
  /** The origin that refuses connections. */
  readonly closed?: string;
  /** The client port refuses connections. */
  readonly isDown?: boolean;
  /** The error code of every TLS handshake. */
  readonly handshake?: string;
}

const network = vi.hoisted(() => ({ server: {} as Server, received: new Set<string>() }));

vi.mock('@corral/admin-client', async (original) => {
  const real = await original<typeof AdminClient>();
  const vote = (): object => ({ client_ports: [2181], ...network.server.vote });
  const fake: AdminClient.Fetch = (url, { headers }) => {
    const { origin, pathname } = new URL(url);
    if (origin === network.server.closed) return Promise.reject(new Error('connection refused'));
    const code = network.server.handshake;
    if (code !== undefined && origin.startsWith('https:')) return Promise.reject(Object.assign(new Error(), { code }));
    if (new Headers(headers).get('authorization')?.includes('hush') === true)
      network.received.add(origin.replace('.invalid', ''));
    if (pathname.endsWith('/vote')) return Promise.resolve(Response.json(vote()));
    // Any program can say this.
    if (pathname.endsWith('/configuration'))
      return Promise.resolve(Response.json({ ...network.server.configuration, command: 'configuration' }));
    if (pathname.endsWith('/leader')) return Promise.resolve(Response.json({ is_leader: true }));
    return Promise.resolve(Response.json({ command: 'any', error: 'Not authorized' }, { status: 403 }));
  };
  const askByWord: typeof real.askByWord = (port, name, ms, init, send = fake) =>
    real.askByWord(port, name, ms, init, send);
  const sendCommand: typeof real.sendCommand = (port, name, init, send = fake) =>
    real.sendCommand(port, name, init, send);
  const fourLetterWord = (word: string): Promise<string> => {
    if (network.server.isDown === true && word.length === 4) return Promise.reject(new Error('connection refused'));
    if (word === 'srvr') return Promise.resolve(network.server.vote === undefined ? '3.9.5' : '3.9.5-corral-1');
    return Promise.resolve(word === 'vote' ? JSON.stringify(vote()) : `${word} is not executed`);
  };
  return { ...real, fetchWith: () => fake, askByWord, askCommand: askByWord, sendCommand, fourLetterWord };
});
vi.mock('../connection/servers.ts', async (original) => ({
  ...(await original<typeof Connection>()),
  withSession: () => Promise.resolve({ config: 'server.2=b.invalid:2888:3888:participant;2181\nversion=1' }),
}));

const directory = mkdtempSync(join(tmpdir(), 'passwords-'));
afterAll(() => rmSync(directory, { recursive: true }));

const commands = {
  sessions: 'sessions',
  decision: 'cluster decision 0x1',
  watchers: 'watchers --by session',
  config: 'config get',
  all: 'config get --all',
  transfer: 'cluster transfer-leader',
  top: 'top clients',
  history: 'history /',
  backup: `backup run ${directory}`,
  snapshot: `snapshot save ${directory}`,
  changes: 'changes / --no-follow',
};

/** The commands whose password has reached each origin. */
async function receivers(flags: string, server: Server): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  const ignored = { write: () => true };
  const interrupted = (): AbortSignal => new AbortController().signal;
  const context = { env: { CORRAL_CONFIG: '' }, stdout: ignored, stderr: ignored, stdin: {}, interrupted };
  for (const [name, line] of Object.entries(commands)) {
    Object.assign(network, { server, received: new Set() });
    await run(`${line} ${flags} --timeout 100ms`.split(' '), context as unknown as Context);
    for (const origin of network.received) found[origin] = `${found[origin] ?? ''} ${name}`.trim();
  }
  return found;
}

const digest = '--auth digest:ann:hush';
const sasl = '--auth sasl:ann:hush';
const own = { configuration: { client_port: 2181 } };
const at = (port: number, more = {}): Server => ({ ...own, vote: { admin_port: port, ...more } });
const https = { admin_https: true };
const apache: Server = own;
const withoutVote: Server = { ...own, vote: {} };

/** These send the identity at once. The others send a password only by HTTPS or to this machine. */
const administering = 'config all transfer top history backup snapshot changes';
const everything = `sessions decision watchers ${administering}`;

/** --server names `a`, and the configuration also has `b`. */
test.each<[string, Server, Record<string, string>]>([
  [`-s a.invalid ${digest}`, at(9090), { 'http://a:9090': administering, 'http://b:9090': 'all top' }],
  ['-s zk://ann:hush@a.invalid', at(9090), { 'http://a:9090': administering, 'http://b:9090': 'all top' }],
  [
    `-s zks://a.invalid ${digest}`,
    at(9090, https),
    { 'https://a:9090': everything, 'https://b:9090': 'decision all top' },
  ],
  [`-s a.invalid ${digest}`, apache, { 'http://a:8080': administering, 'http://b:8080': 'all top' }],
  [`-s zks://a.invalid ${digest}`, withoutVote, { 'https://a:8080': everything, 'https://b:8080': 'decision all top' }],
  [`-s 127.0.0.1 ${digest}`, at(8080), { 'http://127.0.0.1:8080': everything, 'http://b:8080': 'all' }],
  [`--admin c.invalid:1 ${digest}`, apache, { 'http://c:1': administering.replace(' all', '') }],
  [`-s 127.0.0.1 ${sasl}`, at(9090), { 'http://127.0.0.1:9090': everything }],
  [`-s a.invalid ${sasl}`, at(9090, https), { 'https://a:9090': everything, 'https://b:9090': 'decision all top' }],
  [
    `--admin https://a.invalid:1,c.invalid:1 ${sasl}`,
    apache,
    { 'https://a:1': 'sessions decision watchers config transfer top snapshot changes' },
  ],
])('with %s and the server %j, the password goes to %j', async (flags, server, expected) => {
  expect(await receivers(flags, server)).toEqual(expected);
});

test.each<[string, Server]>([
  [`-s zks://a.invalid ${digest}`, at(8080)],
  [`-s zks://a.invalid ${digest}`, at(9090)],
  [`-s zks://a.invalid ${digest}`, apache],
  [`-s zks://a.invalid ${digest}`, { ...withoutVote, handshake: 'SELF_SIGNED_CERT_IN_CHAIN' }],
  [`-s zks://a.invalid --admin c.invalid:1 ${digest}`, apache],
  [`-s a.invalid ${sasl}`, at(9090)],
  [`-s a.invalid ${sasl} ${digest}`, at(8080)],
  [`-s a.invalid --admin c.invalid:1 ${sasl}`, at(9090)],
])('with %s and the server %j, no password crosses the network in clear', async (flags, server) => {
  expect(await receivers(flags, server)).toEqual({});
});

test.each<[string, string, Server]>([
  ['has no admin port', '127.0.0.1', at(-1)],
  ['could not open it', '127.0.0.1', at(8080, { admin_addresses: [] })],
  ['does not say whether it has opened it', '127.0.0.1', { vote: { admin_port: 8080 } }],
  ['has bound another address', '127.0.0.2', at(8080, { admin_addresses: ['127.0.0.1'] })],
  ['has bound only IPv4', '[::1]', at(8080, { admin_addresses: ['0.0.0.0'] })],
  ['has another admin port, which is closed', '127.0.0.1', { ...at(9090), closed: 'http://127.0.0.1:9090' }],
  ['has another client port', '127.0.0.1:12181', { ...at(8080), configuration: { client_port: 12181 } }],
  ['is down', '127.0.0.1', { ...at(8080), isDown: true }],
  ['is Apache, and the port does not name it', '127.0.0.1', {}],
])('port 8080 gets no password, whatever it says, if the server %s', async (_, address, server) => {
  const origins = Object.keys(await receivers(`-s ${address} ${digest}`, server));
  expect(origins.filter((origin) => !origin.includes('//b:'))).toEqual([]);
});

test('a member whose admin port is closed keeps no password from the others', async () => {
  const server = { ...at(9090), closed: 'http://a.invalid:9090' };
  expect(await receivers(`-s a.invalid ${digest}`, server)).toEqual({ 'http://b:9090': 'all top' });
});

test.each([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'ERR_TLS_CERT_ALTNAME_INVALID',
  'CERT_HAS_EXPIRED',
  'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED',
])('after %s, a port that is reported to use HTTPS gets no password in clear', async (handshake) => {
  for (const server of ['a.invalid', 'zks://a.invalid', 'a.invalid:12181'])
    expect(await receivers(`-s ${server} ${digest}`, { ...at(8080, https), handshake }), server).toEqual({});
});

test('port 8080 is asked by HTTP if a proxy without TLS stands before HTTPS', async () => {
  const server = { ...at(8080, https), handshake: 'ERR_SSL_WRONG_VERSION_NUMBER' };
  expect(await receivers(`-s a.invalid ${digest}`, server)).toHaveProperty(['http://a:8080'], administering);
});
