// Probe clients with and without credentials, and the access that a server grants each.

import { readFileSync } from 'node:fs';
import { DEFAULT_CIPHERS, connect } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';
import { digestInitiator, saslServices } from '@corral/protocol';
import { bytes } from '../../harness/wire/jute.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { fileOf } from './files.ts';

interface ProbeClient {
  readonly port: 'client' | 'secure';
  readonly tls?: ConnectionOptions;
  readonly logIn?: (wire: Wire) => Promise<unknown>;
}

const sasl = (username: string, password: string): ProbeClient => ({
  port: 'client',
  async logIn(wire) {
    const answer = digestInitiator({ username, password }, saslServices.clients.uri, 'nonce');
    for (let token = answer(Buffer.alloc(0)); token !== null;) {
      const challenge = (await wire.call(op.sasl, bytes(Buffer.from(token)))).bytes();
      if (!challenge?.length) throw new Error('the login has failed');
      token = answer(challenge);
    }
  },
});

/** The probe clients that are relevant to a configuration. */
export function probeClientsFor(text: string, dir: string): Record<string, ProbeClient> {
  const holder = (name: string): ConnectionOptions => {
    const pem = readFileSync(fileOf(`${name}.pem`, dir));
    return { key: pem, cert: pem };
  };
  const all: Record<string, ProbeClient> = {
    anonymous: { port: 'client' },
    digest: { port: 'client', logIn: (wire) => wire.request(op.auth, body.auth('digest', 'bob:secret'), -4) },
  };
  if (text.includes('login.config'))
    Object.assign(all, { bob: sasl('bob', 'secret'), guesser: sasl('bob', 'wrong'), super: sasl('super', 'root') });
  if (!text.includes('secureClientPort')) return all;
  for (const name of ['alice', 'chain', 'untrusted', 'expired', 'server-only'])
    all[name] = { port: 'secure', tls: holder(name) };
  all['no certificate'] = { port: 'secure', tls: {} };
  all['no TLS'] = { port: 'secure' };
  all['TLS on the plain port'] = { port: 'client', tls: holder('alice') };
  // By default Apache 3.9.5 takes only TLS 1.3 from clients; see docs/guide/operate/secure.md.
  if (text.includes('ssl.enabledProtocols'))
    all['TLS 1.2'] = { port: 'secure', tls: { ...holder('alice'), maxVersion: 'TLSv1.2' } };
  return all;
}

/** The same lenient offer on every version of OpenSSL, so that only the server's settings decide. */
const anyServer: ConnectionOptions = {
  rejectUnauthorized: false,
  ciphers: `${DEFAULT_CIPHERS}:@SECLEVEL=0`,
  sigalgs: [
    ...['ECDSA', 'RSA-PSS', 'RSA'].flatMap((key) => [256, 384, 512].map((bits) => `${key}+SHA${bits}`)),
    'ed25519:ECDSA+SHA1:RSA+SHA1',
  ].join(':'),
};
const ephemeralSequential = 3;
const denyingAcl = [{ perms: 31, scheme: 'ip', id: '192.0.2.1' }];

/** `refused`, or the identities, the session timeout, whether ACLs bind it, and the certificate of the server. */
export async function visit(port: number, { tls, logIn }: Omit<ProbeClient, 'port'>): Promise<string> {
  const socket = tls && connect({ host: '127.0.0.1', port, ...anyServer, ...tls });
  let wire: Wire | undefined;
  try {
    wire = await Wire.open(port, { socket, openMs: 60_000 });
    await logIn?.(wire);
    const path = (await wire.call(op.create, body.create('/n', null, ephemeralSequential, denyingAcl))).text()!;
    const { err } = await wire.request(op.getData, body.pathWatch(path));
    const reader = await wire.call(op.whoAmI);
    const ids = Array.from({ length: reader.int() }, () => `${reader.text()}:${reader.text()}`);
    const shown = socket ? [socket.getProtocol(), socket.getPeerCertificate().subject.CN] : [];
    const identities = ids.filter((id) => !id.startsWith('super:')).sort();
    return [...identities, wire.timeout, err === 0 ? 'above ACLs' : 'bound by ACLs', ...shown].join(' | ');
  } catch {
    return 'refused';
  } finally {
    wire?.drop();
  }
}
