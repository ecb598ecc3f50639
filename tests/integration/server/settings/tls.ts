// The settings of TLS, seen by clients that connect. Those below both prefixes have the same proofs, each on its own port.

import { copyFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { keyStoreOf, revocationList } from '@corral/authority';
import { ConfigError } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { ownCredentials } from '@corral/security';
import type { TlsPrefix } from '../../../../packages/config/src/settings-security.ts';
import { until } from '../../../harness/wait.ts';
import { freePorts } from '../../../harness/ports.ts';
import * as f from '../security/fixtures.ts';
import { Peer, call, memberTls } from '../security/peers.ts';
import { proof } from './proof.ts';
import type { Proof, Proofs } from './proof.ts';

const onServer =
  (look: (server: f.Started, value: string) => unknown, base: FlatSettings = {}): Proof['look'] =>
  async (settings, value) => {
    await using server = await f.started({ ...base, ...settings });
    return await look(server, value);
  };

type AtPort = (look: (port: number, value: string) => unknown) => Proof['look'];

const atClientPort: AtPort = (look) => onServer(({ server }, value) => look(server.securePort!, value), f.securePort);

const atQuorumPort: AtPort = (look) => async (settings, value) => {
  using peer = new Peer({ ...memberTls, ...settings }, (connection) => connection.send(Buffer.from('imok')));
  return await look(await peer.listen('quorum'), value);
};

/** The outcome of a handshake that the server has accepted, or false. */
const shake =
  (options: ConnectionOptions, see: (socket: TLSSocket) => unknown = () => true) =>
  (port: number) =>
    new Promise((resolve) => {
      const socket = connect({ host: '127.0.0.1', port, ...options }, () => socket.write('ruok'));
      socket.on('error', () => resolve(false)).on('close', () => resolve(false));
      socket.on('data', (bytes: Buffer) => {
        resolve(bytes.toString() === 'imok' && see(socket));
        socket.destroy();
      });
    });

const [right, wrong] = [f.fileWith('changeit\n'), f.fileWith('other')];

const succeeds =
  (look: Proof['look']): Proof['look'] =>
  (settings, value) =>
    (look(settings, value) as Promise<unknown>).then(
      () => true,
      (error: unknown) => (error instanceof ConfigError ? false : error),
    );

/** True if the server accepts the client key of a local tool or of another member. */
const calls: Record<TlsPrefix, Proof['look']> = {
  ssl: onServer(
    ({ server }) => shake({ ...f.anonymous, ...ownCredentials(server.config) })(server.securePort!),
    f.securePort,
  ),
  'ssl.quorum': async (settings) => (await call({ ...memberTls, ...settings }, memberTls)) === 'received',
};

function storeProofs(prefix: TlsPrefix, starts: Proof['look']): Record<string, Proof> {
  const proofs: Record<string, Proof> = {
    clientKeyStore: proof({ [f.alice.file]: true, [f.untrusted.file]: false }, calls[prefix]),
  };
  for (const [name, key, file, opens] of [
    ['keyStore', 'keyStore', 'rsa.jks', starts],
    ['trustStore', 'trustStore', 'trust.jks', starts],
    ['clientKeyStore', 'client.keyStore', 'rsa.jks', succeeds(calls[prefix])],
    ['serverTrustStore', 'server.trustStore', 'trust.jks', starts],
  ] as const) {
    const [pem, locked] = [f.own.file, f.javaStore(file)].map((one) => ({ [`${prefix}.${key}.location`]: one }));
    proofs[`${name}Type`] = proof({ PEM: true, JKS: false, BCFKS: false }, opens, pem);
    proofs[`${name}Password`] = proof({ changeit: true, other: false }, opens, locked);
    proofs[`${name}PasswordPath`] = proof({ [right]: true, [wrong]: false }, opens, locked);
  }
  return proofs;
}

function proofsBelow(prefix: TlsPrefix, at: AtPort): Proofs {
  const starts = succeeds(at(() => true));
  const version = at(shake(f.alice, (socket) => socket.getProtocol()));
  const suites = [
    'TLS_AES_256_GCM_SHA384',
    'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256',
    'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
  ];
  const proofs = {
    keyStore: proof({ [f.own.file]: true, [f.untrusted.file]: false }, at(shake(f.alice))),
    ...storeProofs(prefix, starts),
    trustStore: proof({ [f.caFile]: false, [f.fileWith(f.otherAuthority.cert)]: true }, at(shake(f.untrusted))),
    serverTrustStore: proof({ [f.caFile]: false, [f.fileWith(f.otherAuthority.cert)]: true }, at(shake(f.untrusted))),
    clientAuth: proof(
      { none: [true, true], want: [true, false], need: [false, false] },
      at(async (port) => [await shake(f.anonymous)(port), await shake(f.untrusted)(port)]),
    ),
    protocol: proof({ 'TLSv1.2': 'TLSv1.2', 'TLSv1.3': 'TLSv1.3' }, version),
    enabledProtocols: proof(
      { 'TLSv1.3': false, 'TLSv1.3,TLSv1.2': true },
      at(shake({ ...f.alice, maxVersion: 'TLSv1.2' })),
    ),
    cipherSuites: proof(
      Object.fromEntries(suites.map((suite) => [suite, suite])),
      at(shake(f.alice, (socket) => socket.getCipher().standardName)),
    ),
    verifiesHosts: proof({ true: false, false: true }, at(shake(f.elsewhere)), {
      [`${prefix}.clientHostnameVerification`]: true,
    }),
    verifiesCallers: proof({ true: false, false: true }, at(shake(f.elsewhere))),
    crl: proof({ true: false, false: true }, starts),
    crlFile: proof({ [f.crlFile]: false, [emptyList]: true }, at(shake(f.revoked))),
    firstByteMs: proof(
      { 1: true, 300000: false },
      at(async (port, value) => {
        const socket = await f.idle(port);
        await (value === '1' ? until(() => socket.destroyed) : sleep(100));
        return socket.destroyed;
      }),
    ),
  };
  return Object.fromEntries(Object.entries(proofs).map(([name, one]) => [`${prefix}.${name}`, one]));
}

const emptyList = f.fileWith(await revocationList(f.authority, []));

/** The users file is polled after the stores, so its reload line proves that they have been polled. */
const reloads = (prefix: TlsPrefix, base: FlatSettings) => async (settings: FlatSettings) => {
  const [store, users] = [f.fileWith(keyStoreOf(f.own)), f.fileWith('')];
  await using running = await f.started({
    ...base,
    [`${prefix}.keyStore.location`]: store,
    'sasl.usersFile': users,
    ...settings,
  });
  copyFileSync((await f.holder('server', { days: 500 })).file, store);
  copyFileSync(f.fileWith('# changed'), users);
  await until(() => running.log().includes('users reloaded'));
  return running.server.facts.security.daysLeft();
};

const [portA, portB] = await freePorts(2);
const admin = { ...f.adminPort, ...f.stores('ssl.quorum') };
const adminAnswers = onServer(
  async ({ adminUrl }) => [
    (await fetch(`${adminUrl.replace('https', 'http')}/readyz`)).status,
    await f.https(`${adminUrl}/readyz`, f.anonymous),
  ],
  admin,
);
const accepts = (caller: FlatSettings) => async (settings: FlatSettings) =>
  (await call(caller, { ...memberTls, ...settings })) === 'received';

export const tlsProofs: Proofs = {
  ...proofsBelow('ssl', atClientPort),
  ...proofsBelow('ssl.quorum', atQuorumPort),
  secureClientPort: proof(
    { [portA]: true, [portB]: false },
    atClientPort(() => shake(f.alice)(portA)),
  ),
  secureClientPortAddress: proof({ '127.0.0.1': true, '127.0.0.2': false }, atClientPort(shake(f.alice))),
  clientPortUnification: proof(
    { true: ['', 'x509:CN=alice'], false: ['', 'refused'] },
    onServer(async ({ whoIs }) => [await whoIs(), await whoIs(f.alice)], f.stores('ssl')),
  ),
  certReload: proof({ true: 499, false: 99 }, reloads('ssl', f.securePort)),
  quorumCertReload: proof({ true: 499, false: 99 }, reloads('ssl.quorum', { ...admin, 'admin.forceHttps': true })),
  handshakesMax: proof(
    { 3: 2, 4: 3, '-1': 3 },
    onServer(async ({ server, whoIs }) => {
      for (let count = 0; count < 3; count++) await f.idle(server.securePort!);
      await whoIs(f.alice);
      return server.facts.gauges().outstanding_tls_handshake;
    }, f.securePort),
  ),
  x509SuperUser: proof(
    { 'CN=alice': 0, 'CN=alic': -102 },
    onServer(async ({ client }) => (await (await client(f.alice)).set('/zookeeper/config', '')).err, f.securePort),
  ),
  x509SuperUsers: proof(
    { 'CN=alice': 0, 'CN=bob,CN=alice': -102 },
    onServer(async ({ client }) => (await (await client(f.alice)).set('/zookeeper/config', '')).err, f.securePort),
  ),
  sslQuorum: proof({ true: false, false: true }, accepts({})),
  quorumPortUnification: proof({ true: true, false: false }, accepts({})),
  adminForceHttps: proof({ true: [400, '200 ok\n'], false: [200, 'refused'] }, adminAnswers),
  adminPortUnification: proof({ true: [200, '200 ok\n'], false: [200, 'refused'] }, adminAnswers),
  adminCertificates: proof(
    { clients: '200 ok\n', members: 'refused' },
    onServer(({ adminUrl }) => f.https(`${adminUrl}/readyz`, f.alice), {
      ...f.securePort,
      ...f.adminPort,
      'admin.serverAddress': '127.0.0.1',
    }),
  ),
  adminNeedClientAuth: proof({ true: [400, 'refused'], false: [400, '200 ok\n'] }, adminAnswers, {
    'admin.forceHttps': true,
  }),
};
