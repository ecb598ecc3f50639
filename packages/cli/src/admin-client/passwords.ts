// Decides which login a request carries, and which connections are private enough for a password. The Authorization
// header holds it in clear, and the client connection may not. passwords.test.ts has the resulting table.

import type { Port } from '@corral/admin-client';
import { isLoopbackAddress } from '@corral/platform';
import { trim } from '@corral/protocol';
import { serversOf } from '../connection/servers.ts';
import type { Target } from '../connection/target.ts';
import { UsageError } from '../lib/exit-codes.ts';

/**
 * `identity` is sent at once, and `identity if private` only by HTTPS or to this machine. `after denial` is for commands
 * that most servers answer without a login: the caller's address and certificate go first, and passwords follow under
 * the same condition. The SASL login comes last, because Apache rejects it for admin commands; only `api` prefers it.
 * A `header` is sent as it is.
 */
export type Login = 'identity' | 'identity if private' | 'after denial' | 'api' | { readonly header: string };

/** The header of a caller that is known only by its address and certificate. */
export const noLogin = 'ip';

export const anonymous: Login = { header: noLogin };

export const withoutTls =
  "the password was not sent, because this connection has no TLS: use --admin https://HOST:PORT, or run the command on the server's machine";

/** The first --auth identity, else the credentials in the URL. */
export function identityOf(target: Target): string {
  const [first] = target.auth;
  if (first !== undefined)
    return `${first.scheme} ${typeof first.id === 'string' ? first.id : Buffer.from(first.id).toString()}`;
  const { credentials } = serversOf(target);
  return credentials === null ? noLogin : `digest ${credentials}`;
}

export const saslLoginOf = ({ sasl }: Target): string | undefined =>
  sasl !== undefined && 'password' in sasl ? `sasl ${sasl.username}:${sasl.password}` : undefined;

export const hasPassword = (header: string): boolean => ![noLogin, 'x509'].includes(header.split(' ')[0]);

/** True if nobody on the network can read a request. */
export const isPrivate = ({ host, tls }: Port): boolean =>
  tls !== undefined || host === 'localhost' || isLoopbackAddress(host);

/** True if the header has no password, or nobody on the network can read it. */
export const revealsNothing = (header: string, port: Port): boolean => !hasPassword(header) || isPrivate(port);

/** True if the user keeps passwords off the network, so that none may go to another machine in clear. */
export const hidesPasswords = (target: Target): boolean =>
  target.sasl !== undefined || serversOf(target).endpoints.some(({ tls }) => tls !== undefined);

/** True if the caller's identity is as well protected at `port` as on the client connection. */
export const isSafeFor = (target: Target, port: Port): boolean =>
  revealsNothing(identityOf(target), port) || !(hidesPasswords(target) || serversOf(target).endpoints.every(isPrivate));

/**
 * The headers to try in turn while the server denies, and whether one was left out for lack of TLS. On the client
 * connection SASL sends no password, so its login always needs a private port.
 */
export function headersFor(login: Login, target: Target, port: Port): { headers: string[]; isWithheld: boolean } {
  const [identity, sasl] = [identityOf(target), saslLoginOf(target)];
  if (typeof login === 'object') return { headers: [login.header], isWithheld: false };
  if (login === 'api') {
    const header = sasl !== undefined && isPrivate(port) ? sasl : identity;
    return { headers: [Buffer.from(header).toString('latin1')], isWithheld: false };
  }
  const first = login === 'after denial' ? [noLogin, identity].filter(fitsHeader) : [identity];
  const wanted = sasl !== undefined && fitsHeader(sasl) ? [...first, sasl] : first;
  const allowed = wanted.filter((header, at) => (login === 'identity' && at === 0) || revealsNothing(header, port));
  const headers = [...new Set(allowed)];
  return { headers: headers.length === 0 ? [noLogin] : headers, isWithheld: allowed.length < wanted.length };
}

/** The HTTP client's error for other characters would quote the password. */
const fitsHeader = (header: string): boolean => /^[ -~\xa0-\xff]+$/.test(header);

export function checkHeader(header: string): string {
  if (fitsHeader(trim(header))) return trim(header);
  throw new UsageError('the credentials have a character that HTTP cannot carry in a header, such as a line break');
}
