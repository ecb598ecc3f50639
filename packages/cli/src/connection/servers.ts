// The individual endpoints of --server, for commands that query each one.

import type { Port } from '@corral/admin-client';
import { parseAddress } from '@corral/client';
import type { Address, Client, Endpoint } from '@corral/client';
import { formatHostPort } from '@corral/protocol';
import type { Target } from './target.ts';
import { withClient } from './with-client.ts';

/** Upper bound on --timeout for status queries. A slower server counts as down. */
export const queryTimeoutMs = 3000;

export interface Servers extends Address {
  readonly endpoints: readonly Port[];
}

export function serversOf({ server, tls: saved }: Target): Servers {
  const address = parseAddress(server);
  const tls = saved ?? (address.tls ? {} : undefined);
  return tls === undefined ? address : { ...address, endpoints: address.endpoints.map((one) => ({ ...one, tls })) };
}

/**
 * Opens a session on one of `endpoints`, without the chroot. Keeps the target's TLS setting, which protects the
 * credentials.
 */
export async function withSession<T>(
  target: Target,
  endpoints: readonly Endpoint[],
  timeout: number,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const { credentials, tls } = parseAddress(target.server);
  const server = endpoints.map(formatHostPort).join();
  const auth = [...target.auth, ...(credentials === null ? [] : [{ scheme: 'digest', id: credentials }])];
  const chosen = { ...target, server, auth, tls: target.tls ?? (tls ? {} : undefined) };
  return withClient({ target: chosen, timeout }, 'one command', ({ client }) => work(client), { readOnly: 'allow' });
}
