// The addresses that --admin and the ensemble's configuration name.

import type { Port } from '@corral/admin-client';
import { parseEnsembleConfig } from '@corral/protocol';
import { serversOf, withSession } from '../connection/servers.ts';
import type { Servers } from '../connection/servers.ts';
import type { Target } from '../connection/target.ts';
import { UsageError } from '../lib/exit-codes.ts';
import type { ClaimedPort } from './ownership.ts';
import { defaultPort } from './reported-admin.ts';

/** Parses --admin, a list of `[https://]host[:port][/path]`. */
export function adminAddresses(text: string, { endpoints }: Servers): ClaimedPort[] {
  // Reject user:password@ before splitting the list, because a password may contain a comma.
  if (text.includes('@'))
    throw new UsageError('--admin takes no user or password; pass an identity with --auth or CORRAL_AUTH');
  return text.split(',').map((part) => {
    const [, bracketed, bare, port, commandUrl] =
      /^(?:\[([0-9a-f:.]+)\]|([^:/\s]+))(?::(\d{1,5}))?((?:\/[\w.~-]+)+)?\/?$/i.exec(
        part.trim().replace(/^https?:\/\//, ''),
      ) ?? [];
    const host = bracketed ?? bare;
    if (host === undefined)
      throw new UsageError(`--admin ${part}: expected host:port, with an IPv6 address in brackets`);
    const secure = part.trim().startsWith('https://') && { tls: endpoints.at(0)?.tls ?? {} };
    return {
      host,
      port: port === undefined ? defaultPort : Number(port),
      isNamed: true,
      ...secure,
      ...(commandUrl && { commandUrl }),
    };
  });
}

/** The client addresses of all members, with the caller's TLS settings. An unknown port is 0. */
export async function configuredMembers(target: Target, queryMs: number): Promise<Port[]> {
  const { endpoints } = serversOf(target);
  const text = await withSession(target, endpoints, queryMs, (client) => client.getConfig({ timeout: queryMs })).then(
    ({ config }) => config,
    () => '',
  );
  const members = text === '' ? [] : [...parseEnsembleConfig(text).members.values()];
  return members.map(({ addresses, client, secureClient }) => ({
    host: addresses[0].host,
    port: ((target.tls && secureClient) ?? client)?.port ?? 0,
    tls: endpoints.at(0)?.tls,
  }));
}
