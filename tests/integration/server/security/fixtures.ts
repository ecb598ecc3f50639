// Certificates, and servers whose log a test can read. The test files of a worker share them.

import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import type { RequestOptions } from 'node:https';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ConnectionOptions } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { createAuthority, issue, keyStoreOf, revocationList } from '@corral/authority';
import type { Credentials } from '@corral/authority';
import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { Logger } from '@corral/platform';
import { CorralServer } from '../../../../packages/server/src/server.ts';
import { WireClient } from '../wire.ts';
import { atExit } from '../../../harness/process.ts';

const dir = mkdtempSync(join(tmpdir(), 'corral-security-'));
atExit(() => rmSync(dir, { recursive: true }));

export const newDir = (): string => mkdtempSync(join(dir, 'd'));

export function fileWith(content: string | Uint8Array, name = 'file'): string {
  const file = join(newDir(), name);
  writeFileSync(file, content);
  return file;
}

export const javaStore = (name: string): string =>
  fileURLToPath(new URL(`../../../../packages/security/test-data/stores/${name}`, import.meta.url));

export const dayMs = 86_400_000;
export const authority = await createAuthority(1000);
export const otherAuthority = await createAuthority(1000);

/** Serves as the TLS options of a client, too. */
export interface Holder extends Credentials {
  readonly ca: string;
  readonly file: string;
}

export async function holder(
  name: string,
  { hosts = ['127.0.0.1'], days = 100, by = authority, at = Date.now() } = {},
): Promise<Holder> {
  const credentials = await issue(by, { name, hosts, days }, at);
  return { ...credentials, ca: authority.cert, file: fileWith(keyStoreOf(credentials)) };
}

export const own = await holder('server');
export const alice = await holder('alice');
export const elsewhere = await holder('elsewhere', { hosts: ['192.0.2.1'] });
export const untrusted = await holder('untrusted', { by: otherAuthority });
export const expired = await holder('expired', { at: Date.now() - 200 * dayMs });
export const revoked = await holder('revoked');
export const anonymous = { ca: authority.cert };
export const caFile = fileWith(authority.cert);
export const crlFile = fileWith(await revocationList(authority, [revoked.cert]));

/** Long timeouts keep tests independent of machine load. */
export const stores = (prefix: string): FlatSettings => ({
  [`${prefix}.keyStore.location`]: own.file,
  [`${prefix}.trustStore.location`]: caFile,
  [`${prefix}.handshakeDetectionTimeoutMillis`]: 300_000,
  'nio.sessionlessCnxnTimeout': 300_000,
});

export const securePort = { secureClientPort: 0, secureClientPortAddress: '127.0.0.1', ...stores('ssl') };
export const adminPort = { 'admin.enableServer': true, 'admin.serverPort': 0 };

const digestModule = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/** The setting for a JAAS file with these options by section. */
export const jaas = (sections: Readonly<Record<string, string>>): { 'java.security.auth.login.config': string } => ({
  'java.security.auth.login.config': fileWith(
    Object.entries(sections)
      .map(([name, options]) => `${name} { ${digestModule} required ${options}; };\n`)
      .join(''),
  ),
});

export async function keptLog(): Promise<{ logger: Logger; log: () => string }> {
  let kept = '';
  const destination = new Writable({
    write(chunk: Buffer, _, done) {
      kept += chunk.toString();
      done();
    },
  });
  const logger = new Logger({ level: 'trace', format: 'json', destination, now: Date.now });
  await logger.open();
  return { logger, log: () => kept };
}

export interface Started extends AsyncDisposable {
  readonly server: CorralServer;
  readonly adminUrl: string;
  readonly log: () => string;
  readonly client: (tls?: ConnectionOptions) => Promise<WireClient>;
  /** The identities of a new session on the TLS port, if there is one, or `refused`. */
  readonly whoIs: (tls?: ConnectionOptions) => Promise<string>;
}

export async function started(settings: FlatSettings): Promise<Started> {
  const { logger, log } = await keptLog();
  const base = { clientPort: 0, clientPortAddress: '127.0.0.1', 'admin.enableServer': false, preAllocSize: 0 };
  const loaded = loadSettings({ ...base, dataDir: newDir(), maxSessionTimeout: 300_000, ...settings });
  const server = await CorralServer.start(loaded, logger);
  const [adminUrl] = await server.openAdmin();
  const client: Started['client'] = (tls) =>
    WireClient.open(server.securePort ?? server.port, undefined, { tls, timeoutMs: 300_000 });
  const whoIs: Started['whoIs'] = (tls) => client(tls).then(identitiesOf, () => 'refused');
  return { server, adminUrl, log, client, whoIs, [Symbol.asyncDispose]: () => server.stop() };
}

async function identitiesOf(client: WireClient): Promise<string> {
  const { response } = await client.call('whoAmI', undefined as never);
  client.socket.destroy();
  return response!
    .clientInfo!.filter(({ authScheme }) => authScheme !== 'ip')
    .map(({ authScheme, user }) => `${authScheme}:${user}`)
    .join();
}

/** A connection that has sent these bytes and stays open. */
export async function idle(
  port: number,
  bytes: Uint8Array = new Uint8Array(0),
  localAddress = '127.0.0.1',
): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', localAddress }).resume();
  await once(socket, 'connect');
  socket.on('error', () => socket.destroy()).write(bytes);
  return socket;
}

/** Status and body, or `refused`. */
export function https(url: string, options: RequestOptions): Promise<string> {
  return new Promise((resolve) => {
    request(url.replace('http:', 'https:'), { ...options, agent: false }, (answer) => {
      resolve(
        text(answer).then(
          (body) => `${answer.statusCode} ${body}`,
          () => 'refused',
        ),
      );
    })
      .on('error', () => resolve('refused'))
      .end();
  });
}
