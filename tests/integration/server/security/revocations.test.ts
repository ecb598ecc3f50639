// A reload ends the connections and logins of the revoked and the removed, on every port, and those of nobody else.

import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { keyStoreOf } from '@corral/authority';
import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { digestInitiator, saslServices } from '@corral/protocol';
import { Security, usersFileLine } from '@corral/security';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { restMs } from '../../../../packages/security/src/removed-users.ts';
import { until } from '../../../harness/wait.ts';
import type { WireClient } from '../wire.ts';
import * as f from './fixtures.ts';
import { Peer, greeting, memberLogin, memberSasl } from './peers.ts';
import { authority, listOf, pemOf } from './pki.ts';
import { send, withHeader } from './remote-admin.ts';

const root = await authority('root');
const issuing = await authority('issuing', { by: root });
const other = await authority('other');

/** Only the holder has the certificate of the issuing CA. */
async function holder(name: string): Promise<f.Holder> {
  const { key, cert } = await f.holder(name, { by: issuing });
  return { key, cert: cert + issuing.cert, ca: root.cert, file: f.fileWith(keyStoreOf({ key, cert }) + issuing.cert) };
}

const [own, ann, bob] = [await holder('server'), await holder('ann'), await holder('bob')];
const outsider = { ...(await f.holder('outsider', { by: other })), ca: root.cert };
const ofRoots = (await listOf(root)) + (await listOf(other));
const before = ofRoots + (await listOf(issuing));
const after = ofRoots + (await listOf(issuing, { revoked: [bob] }));

function replace(file: string, text: string): void {
  writeFileSync(`${file}.new`, text);
  renameSync(`${file}.new`, file);
}

function stores(prefix: string, { file } = own) {
  const [crl, trust] = [f.fileWith(before), f.fileWith(pemOf([root, other]))];
  const settings = {
    ...f.stores(prefix),
    [`${prefix}.keyStore.location`]: file,
    [`${prefix}.trustStore.location`]: trust,
    [`${prefix}.crl.location`]: crl,
  };
  return { crl, trust, settings };
}

const works = async (client: WireClient): Promise<boolean> => (await client.set('/', 'x')).err === 0;

async function streamOf(...request: Parameters<typeof send>): Promise<IncomingMessage> {
  const answer = await send(...request);
  expect(answer.statusCode).toBe(200);
  return answer.on('error', () => undefined).resume();
}

const events = 'GET /api/v1/events?topics=metrics';
const local = { localAddress: '127.0.0.1' };

describe('a revocation', () => {
  it.each([
    ['the TLS port', f.securePort],
    ['a unified port', { 'client.portUnification': true }],
  ])('ends the connections of that certificate on %s', async (_, port) => {
    const { crl, settings } = stores('ssl');
    await using running = await f.started({ ...port, ...settings });
    const [spared, lost] = [await running.client(ann), await running.client(bob)];
    replace(crl, after);
    await until(() => lost.socket.destroyed);
    expect(await works(spared)).toBe(true);
    expect(running.log()).toContain('client port: disconnected, because the certificate CN=bob is revoked');
  });

  it.each([
    ['ssl', { ...f.securePort, 'admin.certificates': 'clients', 'admin.serverAddress': '127.0.0.1' }],
    ['ssl.quorum', { 'admin.forceHttps': true, 'admin.needClientAuth': true }],
  ])('ends its streams on an admin port with the CA of %s.*', async (prefix, port) => {
    const { crl, settings } = stores(prefix);
    await using running = await f.started({ ...f.adminPort, ...port, ...settings });
    const [spared, lost] = await Promise.all([ann, bob].map((one) => streamOf(running, { ...one, ...local }, events)));
    replace(crl, after);
    await until(() => lost.destroyed);
    const late = await streamOf(running, { ...ann, ...local }, events);
    await once(late, 'data');
    expect(spared.destroyed).toBe(false);
  });

  it('ends a handshake that began before it, and no TLS session is resumed', async () => {
    const { crl, settings } = stores('ssl');
    await using running = await f.started({ ...f.securePort, ...settings });
    const first = connect({ ...bob, host: '127.0.0.1', port: running.server.securePort }).on('error', () => undefined);
    const [session] = (await once(first.resume(), 'session')) as [Buffer];
    const raw = (await f.idle(running.server.securePort!)).pause();
    const slow = new Duplex({ read: () => undefined, write: (bytes: Buffer, _, done) => raw.write(bytes, done) });
    const socket = connect({ ...bob, session, socket: slow, host: '127.0.0.1' }).on('error', () => undefined);
    await once(raw, 'readable');
    replace(crl, after);
    await until(() => first.destroyed);
    raw.on('data', (bytes) => slow.push(bytes)).resume();
    await once(socket, 'secureConnect');
    expect(socket.isSessionReused()).toBe(false);
    await until(() => raw.destroyed);
    expect(running.log()).toContain('failed: certificate revoked (CN=bob)');
  });

  it('is not what a dropped CA, or the expiry of a certificate or list is', async () => {
    const { crl, trust, settings } = stores('ssl');
    await using running = await f.started({ ...f.securePort, ...settings });
    const spared = [await running.client(outsider), await running.client(ann)];
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 101 * f.dayMs);
    onTestFinished(() => now.mockRestore());
    replace(trust, root.cert);
    const reloads = (): number => running.log().split('reloaded').length - 1;
    await until(() => reloads() === 1);
    replace(crl, (await listOf(root)) + (await listOf(issuing)));
    await until(() => reloads() === 2);
    expect(await Promise.all(spared.map(works))).toEqual([true, true]);
  });
});

describe.each(['election', 'quorum'] as const)('on the %s port', (port) => {
  async function link(caller: Peer, listener: Peer, number: number): Promise<void> {
    const [calls, answers] = [caller.opened, listener.opened];
    caller.network.dial(1, port, [{ host: '127.0.0.1', port: number }]);
    await until(() => caller.opened > calls && listener.opened > answers);
  }
  const peer = (settings: FlatSettings): Peer => new Peer(settings, (connection) => connection.send(greeting));
  const holding = (one: f.Holder): Peer => peer({ sslQuorum: true, ...stores('ssl.quorum', one).settings });

  it('a member drops a revoked one, whichever has called', async () => {
    const { crl, settings } = stores('ssl.quorum');
    using member = peer({ sslQuorum: true, ...settings });
    using spared = holding(ann);
    using lost = holding(bob);
    const number = await member.listen(port);
    for (const one of [spared, lost]) {
      await link(one, member, number);
      await link(member, one, await one.listen(port));
    }
    await member.watchFiles();
    replace(crl, after);
    await until(() => lost.ended === 2);
    expect([member.network.connections.size, spared.ended]).toEqual([2, 0]);
  });

  it('a member drops one whose user is removed', async () => {
    const sections = (users: string) => ({ QuorumServer: users, QuorumLearner: 'username="zk" password="pw"' });
    const [first, second] = ['user_zk="pw" user_old="pw"', 'user_zk="new"'].map((users) => f.jaas(sections(users)));
    using member = peer({ ...memberSasl, ...first });
    using spared = peer(memberSasl);
    using lost = peer({ ...memberSasl, ...memberLogin('old') });
    const number = await member.listen(port);
    for (const one of [spared, lost]) await link(one, member, number);
    await member.watchFiles();
    renameSync(second['java.security.auth.login.config'], first['java.security.auth.login.config']);
    await until(() => lost.ended === 1);
    expect([member.network.connections.size, spared.ended]).toEqual([1, 0]);
  });
});

const lineOf = (username: string, password = 'secret'): string => usersFileLine({ username, password });

it('a removed user loses its connections, streams and browser logins, and a new password ends none', async () => {
  const file = f.fileWith(lineOf('ann') + lineOf('bob'));
  await using running = await f.started({ ...f.adminPort, 'sasl.usersFile': file });
  const logIn = async (user: string) => {
    const client = await running.client();
    const { response } = await client.call('sasl', { token: new Uint8Array(0) });
    const answer = digestInitiator({ username: user, password: 'secret' }, saslServices.clients.uri, 'c');
    await client.call('sasl', { token: answer(response!.token!) });
    const login = await fetch(`${running.adminUrl}/api/v1/login`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ scheme: 'sasl', user, password: 'secret' }),
    });
    const { csrfToken } = (await login.json()) as { csrfToken: string };
    const headers = { cookie: login.headers.get('set-cookie')!.split(';')[0], 'x-csrf-token': csrfToken };
    const callers = [{ ...local, headers }, withHeader(local, `sasl ${user}:secret`)];
    const streams = await Promise.all(callers.map((caller) => streamOf(running, caller, events)));
    const me = async (): Promise<string> => (await fetch(`${running.adminUrl}/api/v1/me`, { headers })).text();
    return { client, streams, me };
  };
  const [spared, lost, anonymous] = [await logIn('ann'), await logIn('bob'), await running.client()];
  expect(await lost.me()).toContain('"bob"');
  replace(file, lineOf('ann', 'changed'));
  await until(() => [lost.client.socket, ...lost.streams].every(({ destroyed }) => destroyed));
  expect(await lost.me()).not.toContain('"bob"');
  expect(await spared.me()).toContain('"ann"');
  expect([await works(spared.client), await works(anonymous)]).toEqual([true, true]);
  expect(spared.streams.map(({ destroyed }) => destroyed)).toEqual([false, false]);
});

describe('a users file', () => {
  const whole = lineOf('ann') + lineOf('bob');

  /** `wait` returns the users that were disconnected so far. */
  async function watching() {
    const [file, { logger }] = [f.fileWith(whole), await f.keptLog()];
    vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const security = new Security(loadSettings({ dataDir: '/d', clientPort: 1, 'sasl.usersFile': file }));
    const ended: string[] = [];
    security.clientHolders.track('test', () =>
      ['ann', 'bob', 'of-kerberos'].map((user) => ({ users: [user], end: () => void ended.push(user) })),
    );
    onTestFinished(security.start(logger));
    return { file, wait: (ms: number): string[] => (vi.advanceTimersByTime(ms), [...ended]) };
  }

  it.each([
    ['is missing', (file: string) => rmSync(file), 120_000],
    ['is empty', (file: string) => writeFileSync(file, ''), 120_000],
    ['is replaced by a blank one', (file: string) => replace(file, '\n'), 120_000],
    ['ends within a line', (file: string) => writeFileSync(file, whole.slice(0, -9)), 120_000],
    ['is being written line by line', (file: string) => writeFileSync(file, lineOf('ann')), restMs - 500],
  ])('that %s ends nothing, and a removal afterwards still counts', async (_, spoil, ms) => {
    const { file, wait } = await watching();
    spoil(file);
    expect(wait(ms)).toEqual([]);
    writeFileSync(file, lineOf('bob'));
    expect(wait(restMs + 1000)).toEqual(['ann']);
  });

  it('with only a comment removes all users', async () => {
    const { file, wait } = await watching();
    replace(file, '# nobody\n');
    expect(wait(1000)).toEqual(['ann', 'bob']);
  });
});
