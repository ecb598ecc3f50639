import { X509Certificate, createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { keyStoreOf, revocationList } from '@corral/authority';
import { ConfigError, loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { reviewConfig } from '@corral/doctor';
import { errorCodes } from '@corral/protocol';
import { Security, subjectOf } from '@corral/security';
import * as fc from 'fast-check';
import { assert, describe, expect, it, vi } from 'vitest';
import { readKeyPairs } from '../../../../packages/security/src/stores.ts';
import { until } from '../../../harness/wait.ts';
import { WireClient } from '../wire.ts';
import * as f from './fixtures.ts';

const otherList = f.fileWith(await revocationList(f.otherAuthority, []));
const clientOnly = await f.holder('client', { hosts: [] });
const halfHello = Uint8Array.of(0x16, 3, 1, 2, 0, 1);

function socketOf({ socket }: WireClient): TLSSocket {
  assert(socket instanceof TLSSocket);
  return socket;
}

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('over %s', (maxVersion) => {
  it.each([
    ['no certificate', f.anonymous, 'the peer presented no certificate'],
    ['another authority', f.untrusted, 'no CA in the trust store has signed'],
    ['an expired certificate', f.expired, 'certificate has expired (CN=expired)'],
    ['a revoked certificate', f.revoked, 'certificate revoked (CN=revoked)'],
  ])('a client with %s gets no session, and the log says why', async (_, tls, reason) => {
    await using running = await f.started({ ...f.securePort, 'ssl.crl.location': f.crlFile });
    expect(await running.whoIs({ ...tls, maxVersion })).toBe('refused');
    await until(() => running.log().includes('failed: '));
    expect(running.log()).toContain(reason);
    expect(running.server.facts.gauges().global_sessions).toBe(0);
    expect(await running.whoIs({ ...f.alice, maxVersion })).toBe('x509:CN=alice');
  });

  it('an earlier TLS session does not stand in for a certificate', async () => {
    await using running = await f.started(f.securePort);
    const session = socketOf(await running.client({ ...f.alice, maxVersion })).getSession();
    expect(await running.whoIs({ ...f.anonymous, maxVersion, session })).toBe('refused');
  });
});

it('the subject of a certificate owns nodes', async () => {
  await using running = await f.started(f.securePort);
  const [alice, other] = [await running.client(f.alice), await running.client(f.elsewhere)];
  await alice.call('create', {
    path: '/a',
    data: null,
    acl: [{ perms: 31, id: { scheme: 'auth', id: '' } }],
    flags: 0,
  });
  expect((await alice.call('getACL', { path: '/a' })).response?.acl).toEqual([
    { perms: 31, id: { scheme: 'x509', id: 'CN=alice' } },
  ]);
  expect((await other.call('auth', { type: 0, scheme: 'x509', auth: Buffer.from('CN=alice') })).err).toBe(0);
  expect([(await alice.set('/a', '')).err, (await other.set('/a', '')).err]).toEqual([0, errorCodes.NoAuth]);
});

it('subjects are spelled as Java spells them', () => {
  const cases = JSON.parse(readFileSync(f.javaStore('subjects.json'), 'utf8')) as { name: string; der: string }[];
  expect(cases.map(({ der }) => subjectOf(new X509Certificate(Buffer.from(der, 'base64'))))).toEqual(
    cases.map(({ name }) => name),
  );
});

it('using the wrong kind of port is reported to the client and the log', async () => {
  await using running = await f.started(f.securePort);
  const { port, securePort } = running.server;
  expect(await text(connect(securePort!, '127.0.0.1').end('ruok'))).toBe('This port requires TLS.\n');
  await expect(WireClient.open(port, undefined, { tls: f.alice })).rejects.toThrow(
    /wrong version number|packet length/,
  );
  expect(running.log()).toMatch(
    /the peer does not use TLS, which this port requires[^]*the client uses TLS on a plaintext port/,
  );
});

it('large answers arrive whole and in order at a client that reads late', async () => {
  await using running = await f.started(f.securePort);
  const client = await running.client(f.alice);
  const values = ['a', 'b'].map((letter) => letter.repeat(900_000));
  for (const [at, value] of values.entries()) await client.create(`/${at}`, value);
  client.socket.pause();
  const answers = Promise.all(Array.from({ length: 30 }, (_, at) => client.text(`/${at % 2}`)));
  await until(() => running.server.facts.gauges().client_output_bytes > 1e6);
  client.socket.resume();
  expect((await answers).every((value, at) => value === values[at % 2])).toBe(true);
});

describe('an attacker', () => {
  it('with half a handshake is disconnected in time', async () => {
    await using running = await f.started({ ...f.securePort, 'nio.sessionlessCnxnTimeout': 50 });
    const socket = await f.idle(running.server.securePort!, halfHello);
    await until(() => socket.destroyed);
    expect(running.log()).toContain('the peer did not finish the handshake within 50 ms');
  });

  it('with many of them displaces only its own', async () => {
    await using running = await f.started({ ...f.securePort, 'netty.server.outstandingHandshake.limit': 5 });
    const socket = connect(running.server.securePort!, '127.0.0.1');
    await once(socket, 'connect');
    for (let count = 0; count < 50; count++) await f.idle(running.server.securePort!, halfHello, '127.0.0.2');
    expect(await running.whoIs({ ...f.alice, socket })).toBe('x509:CN=alice');
  });

  it('cannot exceed maxClientCnxns with them', async () => {
    await using running = await f.started({ ...f.securePort, maxClientCnxns: 2 });
    for (let count = 0; count < 2; count++) await f.idle(running.server.securePort!, halfHello);
    expect(await running.whoIs(f.alice)).toBe('refused');
  });

  it('with a huge forged chain is refused before that is parsed', async () => {
    await using running = await f.started(f.securePort);
    const forged = await f.holder(`a${' '.repeat(40_000)}b`, { by: f.otherAuthority });
    const parse = vi.spyOn(TLSSocket.prototype, 'getPeerX509Certificate');
    expect(await running.whoIs({ ...forged, cert: forged.cert.repeat(2) })).toBe('refused');
    await until(() => running.log().includes('no CA in the trust store'));
    expect(running.log()).not.toContain(' '.repeat(100));
    expect(parse, 'it leaks the chain on Node 20').not.toHaveBeenCalled();
  });

  it('leaves nothing behind with random records', async () => {
    await using running = await f.started({ ...f.securePort, maxClientCnxns: 0 });
    for (const bytes of await fc.sample(fc.uint8Array({ maxLength: 600, size: 'max' }), { numRuns: 200 })) {
      const socket = await f.idle(
        running.server.securePort!,
        Buffer.concat([halfHello.subarray(0, bytes.length % 7), bytes]),
      );
      if (bytes.length % 2 === 0) socket.end();
      else socket.resetAndDestroy();
    }
    expect(await running.whoIs(f.alice)).toBe('x509:CN=alice');
    await until(() => running.server.facts.gauges().outstanding_tls_handshake === 0);
  });
});

describe('stores', () => {
  const passwords = { 'ssl.keyStore.password': 'changeit', 'ssl.trustStore.password': 'changeit' };
  const credentialsIn = (name: string) => {
    const { pem, chain } = readKeyPairs({ file: f.javaStore(name), password: 'changeit' })[0];
    return { ...pem, ca: String(chain.at(-1)), chain };
  };

  it.each([
    ['rsa.jks', 'trust.jks'],
    ['ec.jks', 'trust.jks'],
    ['rsa.p12', 'trust.p12'],
    ['ec.p12', 'trust.p12'],
    ['legacy.p12', 'rsa.jks'],
    ['encrypted.pem', 'encrypted.pem'],
  ])('%s and %s serve', async (keys, trust) => {
    const files = { 'ssl.keyStore.location': f.javaStore(keys), 'ssl.trustStore.location': f.javaStore(trust) };
    await using running = await f.started({ ...f.securePort, ...passwords, ...files });
    expect(await running.whoIs(credentialsIn(keys))).toBe('x509:CN=localhost');
  });

  it('an RSA-PSS signature survives PKCS12', () => {
    const [certificate] = credentialsIn('pss.p12').chain;
    expect(certificate.verify(certificate.publicKey)).toBe(true);
  });

  it('a chain is sent whole, and an intermediate authority alone can be trusted', async () => {
    const { chain, ...tls } = credentialsIn('chain.p12');
    expect(chain.map(subjectOf)).toEqual(['CN=leaf', 'CN=mid', 'CN=root']);
    const files = {
      'ssl.keyStore.location': f.javaStore('chain.p12'),
      'ssl.trustStore.location': f.fileWith(String(chain[1])),
    };
    await using running = await f.started({ ...f.securePort, ...passwords, ...files });
    expect(await running.whoIs(tls)).toBe('x509:CN=leaf');
  });

  it.each([
    ['keyStore.location', '/no/such/file', 'no such file'],
    ['keyStore.location', f.newDir(), 'expected a regular file'],
    ['keyStore.location', f.fileWith(''), 'is neither PEM, PKCS12 nor JKS'],
    ['keyStore.location', f.caFile, 'holds no private key'],
    ['keyStore.location', f.fileWith(f.own.key), 'holds no certificate'],
    ['keyStore.location', f.fileWith(f.alice.key + f.own.cert), 'does not belong to any certificate'],
    ['keyStore.location', f.javaStore('encrypted.pem'), 'it needs a password'],
    ['keyStore.location', f.javaStore('ec.jks'), 'it needs a password'],
    ['keyStore.location', f.fileWith('', 'k.bcfks'), 'keytool -importkeystore'],
    ['trustStore.location', f.fileWith(f.authority.cert + f.own.cert.slice(0, 200)), 'damaged'],
    ['crl.location', f.caFile, 'is not a revocation list'],
    ['crl.location', otherList, 'has no revocation list of an authority in the trust store'],
    ['keyStore.location', clientOnly.file, 'is for clients only'],
    ['clientauth', 'need', 'did you mean ssl.clientAuth'],
    ['enabledProtocols', 'TLSv1.1', 'expected TLSv1.2, TLSv1.3 or both'],
    ['ciphersuites', 'TLS_RSA_WITH_NULL_SHA', 'is not available'],
  ])('a bad ssl.%s stops the start before anything is written (%#)', async (key, value, problem) => {
    const dataDir = f.newDir();
    await expect(f.started({ ...f.securePort, dataDir, [`ssl.${key}`]: value })).rejects.toThrow(problem);
    expect(readdirSync(dataDir)).toEqual([]);
  });

  it.each(['ec.jks', 'legacy.p12'])('%s, truncated anywhere, is refused with a clear error', (name) => {
    const bytes = readFileSync(f.javaStore(name));
    for (let length = 0; length < bytes.length; length += 23)
      expect(() => readKeyPairs({ file: f.fileWith(bytes.subarray(0, length)), password: 'changeit' })).toThrow(
        ConfigError,
      );
  });
});

describe('while the server runs', () => {
  it('a new certificate is used, a broken one is not, and no request fails', async () => {
    const file = f.fileWith(keyStoreOf(f.own));
    await using running = await f.started({ ...f.securePort, ...f.adminPort, 'ssl.keyStore.location': file });
    const writer = await running.client(f.alice);
    const writeUntil = (line: string): Promise<boolean> =>
      until(async () => {
        expect((await writer.set('/', 'x')).err).toBe(0);
        return running.log().includes(line);
      });
    const shown = async (): Promise<unknown> => socketOf(await running.client(f.alice)).getPeerCertificate().subject.CN;
    const ask = async (path: string): Promise<string> => (await fetch(running.adminUrl + path)).text();
    writeFileSync(file, f.alice.key + f.own.cert);
    await writeUntil('so the old ones stay');
    expect([await shown(), await ask('/readyz?verbose')]).toEqual(['server', expect.stringContaining('old ones stay')]);
    copyFileSync((await f.holder('renewed', { days: 10 })).file, file);
    await writeUntil('reloaded');
    expect(await shown()).toBe('renewed');
    expect(await ask('/readyz?verbose')).toMatch(/^ok\nwarning: the certificate CN=renewed in \S+ expires at .*\n$/);
    expect(await ask('/metrics')).toMatch(/^certificate_days_left 9/m);
  });

  it('a revocation takes effect', async () => {
    const file = f.fileWith(readFileSync(f.crlFile));
    await using running = await f.started({ ...f.securePort, 'ssl.crl.location': file });
    writeFileSync(file, await revocationList(f.authority, [f.alice.cert], readFileSync(file, 'utf8')));
    await until(() => running.log().includes('reloaded'));
    expect(await Promise.all([f.alice, f.revoked, f.own].map(running.whoIs))).toEqual([
      'refused',
      'refused',
      'x509:CN=server',
    ]);
  });
});

describe('warnings', () => {
  const securityOf = (settings: FlatSettings): Security =>
    new Security(loadSettings({ dataDir: '/d', clientPort: 1, ...settings }, () => '1'));

  it('report a member whose certificate is for another host', () => {
    const settings = { 'server.1': 'zk1:2:3', 'server.2': 'zk2:2:3', sslQuorum: true, ...f.stores('ssl.quorum') };
    expect(securityOf(settings).warnings()).toEqual([expect.stringContaining('does not name zk1')]);
    const dataDir = dirname(f.fileWith('1', 'myid'));
    const lines = Object.entries({ dataDir, clientPort: 1, ...settings }).map(([key, value]) => `${key}=${value}\n`);
    const found = reviewConfig({ argv: [f.fileWith(lines.join(''), 'zoo.cfg')], env: {}, cwd: dataDir });
    expect(found.find(({ text }) => text.includes('does not name zk1'))?.level).toBe('problem');
  });

  it.each([
    ['keyStore.location', f.expired.file, 'expired at'],
    ['trustStore.location', f.expired.file, 'expired at'],
    ['enabledProtocols', 'TLSv1.1,TLSv1.2', 'ignored: TLSv1.1'],
    ['ciphersuites', 'SSL_RSA_WITH_RC4_128_SHA,TLS_AES_256_GCM_SHA384', 'ignored: SSL_RSA_WITH_RC4_128_SHA'],
  ])('name a flaw of ssl.%s with which ZooKeeper starts', (key, value, warning) => {
    expect(securityOf({ ...f.securePort, [`ssl.${key}`]: value }).warnings()).toEqual([
      expect.stringContaining(warning),
    ]);
  });

  it('report that a member with an expired certificate cannot join', () => {
    const members = { 'server.1': '127.0.0.1:2:3', 'server.2': '127.0.0.1:4:5', sslQuorum: true };
    const security = securityOf({
      ...members,
      ...f.stores('ssl.quorum'),
      'ssl.quorum.keyStore.location': f.expired.file,
    });
    expect(security.joinProblems()).toEqual([expect.stringContaining('expired at')]);
  });

  it('begin 30 days before a certificate expires', () => {
    const first = Date.parse(new X509Certificate(f.own.cert).validTo) - 30 * f.dayMs;
    expect([first, first + 1].map((now) => securityOf(f.securePort).warnings(now).length)).toEqual([0, 1]);
  });

  it.each([
    ['127.0.0.1', {}, 0],
    ['127.0.0.1', { quorumListenOnAllIPs: true }, 1],
    ['zk', {}, 1],
    ['zk', { sslQuorum: true }, 0],
    ['zk', { sslQuorum: true, portUnification: true }, 1],
    ['zk', { sslQuorum: true, 'ssl.quorum.clientAuth': 'want' }, 1],
  ])('report whether members at %s with %j accept unauthenticated peers', (host, settings, count) => {
    const members = { 'server.1': '127.0.0.1:2:3', 'server.2': `${host}:4:5` };
    expect(securityOf({ ...members, ...f.stores('ssl.quorum'), ...settings }).warnings()).toHaveLength(count);
  });
});

it('the AdminServer takes a certificate as an identity', async () => {
  const settings = {
    'admin.forceHttps': true,
    'admin.needClientAuth': true,
    'X509AuthenticationProvider.superUser': 'CN=alice',
    'budget.mode': 'refuse',
  };
  await using running = await f.started({ ...f.adminPort, ...f.stores('ssl.quorum'), ...settings });
  const url = `${running.adminUrl}/commands/set_budgets?perAddress=1`;
  const asking = { method: 'POST', headers: { authorization: 'x509 CN=alice' } };
  expect(await f.https(url, { ...f.elsewhere, ...asking })).toMatch(/^403/);
  expect(await f.https(url, { ...f.alice, ...asking })).toMatch(/^200[^]*"per_address" : 1/);
  const client = await running.client();
  const answers = await Promise.all(Array.from({ length: 50 }, () => client.sync()));
  expect(answers.map(({ err }) => err)).toContain(errorCodes.ThrottledOp);
});

it('CVE-2026-24308: no password appears in the log, an error or an answer', async () => {
  const secret = 'sentinel-9f2';
  const key = createPrivateKey(f.own.key).export({
    format: 'pem',
    type: 'pkcs8',
    cipher: 'aes-128-cbc',
    passphrase: secret,
  });
  const settings = {
    ...f.securePort,
    ...f.adminPort,
    ...f.jaas({ Server: `user_bob="${secret}"` }),
    'ssl.keyStore.location': f.fileWith(key.toString() + f.own.cert),
    'ssl.keyStore.password': secret,
    'ssl.quorum.trustStore.password': secret,
    'SASLAuthenticationProvider.superPassword': secret,
  };
  await using running = await f.started(settings);
  const commands = ['configuration', 'environment', 'initial_configuration', 'system_properties'];
  const answers = await Promise.all(
    commands.map(async (name) => (await fetch(`${running.adminUrl}/commands/${name}`)).text()),
  );
  const broken = [{ 'ssl.keyStore.location': f.javaStore('ec.jks') }, f.jaas({ Server: `user_bob "${secret}"` })];
  const errors = await Promise.all(
    broken.map((more) => f.started({ ...settings, ...more }).then(() => secret, String)),
  );
  expect(answers.join()).toContain('ssl.keyStore.password');
  expect([running.log(), ...answers, ...errors].join()).not.toContain(secret);
});
