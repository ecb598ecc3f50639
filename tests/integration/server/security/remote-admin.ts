// A server with admin.certificates=clients, and callers that seem to come from other machines.

import { createHash } from 'node:crypto';
import { request as plainRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { Agent, request as secureRequest } from 'node:https';
import type { RequestOptions } from 'node:https';
import { Socket } from 'node:net';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, onTestFinished, vi } from 'vitest';
import type { FlatSettings } from '@corral/config';
import * as f from './fixtures.ts';

export const superuser = await f.holder('admin', { hosts: [] });

/** The settings of `corral init --tls`, on loopback. `f.untrusted` is a member, and `f.alice` an application. */
export const opened: FlatSettings = {
  ...f.securePort,
  ...f.adminPort,
  'admin.serverAddress': '127.0.0.1',
  'admin.certificates': 'clients',
  'ssl.crl.location': f.crlFile,
  'X509AuthenticationProvider.superUser': 'CN=admin',
  'enforce.auth.enabled': true,
  'enforce.auth.schemes': 'x509',
};

export const digestOf = (login: string): string =>
  `${login.split(':')[0]}:${createHash('sha1').update(login).digest('base64')}`;

/** During the tests of a file, the peer 127.0.2.N has the address 192.0.2.N. */
export function disguisePeers(): void {
  const sockets = Socket.prototype as unknown as { _getpeername(this: Socket): Partial<AddressInfo> };
  const real = Reflect.get(sockets, '_getpeername');
  beforeAll(() => {
    vi.spyOn(sockets, '_getpeername').mockImplementation(function (this: Socket) {
      const peer = real.call(this);
      return peer.address?.startsWith('127.0.2.') ? { ...peer, address: peer.address.replace('127', '192') } : peer;
    });
  });
  afterAll(() => void vi.restoreAllMocks());
}

/** With `ca`, a caller uses HTTPS. It is at 192.0.2.7, unless it has a `localAddress`. */
export type Caller = Omit<RequestOptions, 'headers'> & { readonly headers?: Record<string, string> };

/** The same caller, which reuses its connections, or without `keepAlive` only offers its last TLS session. */
export function keptAlive(caller: Caller, keepAlive = true): Caller {
  if (caller.ca === undefined) return caller;
  const agent = new Agent({ keepAlive });
  onTestFinished(() => agent.destroy());
  return { ...caller, agent };
}

export function send({ adminUrl }: f.Started, caller: Caller, line: string): Promise<IncomingMessage> {
  const [method, path] = line.split(' ');
  const target = { host: '127.0.0.1', port: new URL(adminUrl).port, method, path };
  const request = caller.ca === undefined ? plainRequest : secureRequest;
  const options = { localAddress: '127.0.2.7', agent: false, checkServerIdentity: () => undefined };
  return new Promise((resolve, reject) => {
    request({ ...options, ...caller, ...target }, resolve)
      .on('error', reject)
      .end();
  });
}

/** The status is 0 if the connection ends without one. The body of a stream is not read. */
export async function ask(server: f.Started, caller: Caller, line: string): Promise<{ status: number; body: string }> {
  const answer = await send(server, caller, line).catch(() => undefined);
  if (answer === undefined) return { status: 0, body: '' };
  const isStream = /event-stream|ndjson/.test(answer.headers['content-type'] ?? '');
  if (isStream) answer.destroy();
  return { status: answer.statusCode!, body: isStream ? '' : await text(answer).catch(() => '') };
}

export const statusOf = async (server: f.Started, caller: Caller, line: string): Promise<number> =>
  (await ask(server, caller, line)).status;

export const withHeader = (caller: Caller, authorization: string): Caller => ({
  ...caller,
  headers: { ...caller.headers, authorization },
});
