// The server that a configuration describes, as a program on the same machine reaches it.

import { tlsRefusalIn } from '@corral/protocol';
import { ownCredentials } from '@corral/server';
import type { Config } from '@corral/server';
import { fourLetterWord } from '@corral/server/cluster';

const hostOf = (address: string | undefined): string =>
  address === undefined || address === '0.0.0.0' || address === '::' ? 'localhost' : address;

/** The plain port, or else the one with TLS. */
export const portOf = (config: Config): { host: string; port: number; isSecure: boolean } =>
  config.clientPort === undefined
    ? { host: hostOf(config.secureClientPortAddress), port: config.secureClientPort!, isSecure: true }
    : { host: hostOf(config.clientPortAddress), port: config.clientPort, isSecure: false };

/** Asks `srvr`, the one word that no whitelist turns off. Rejects when there is no answer within `timeoutMs`. */
export function askSrvr(config: Config, timeoutMs: number): Promise<string> {
  const { isSecure, ...endpoint } = portOf(config);
  if (!isSecure) return fourLetterWord('srvr', endpoint, timeoutMs);
  // The certificate need not name localhost, and nothing secret is asked.
  const ask = (role?: 'serving'): Promise<string> =>
    fourLetterWord(
      'srvr',
      { ...endpoint, tls: { ...ownCredentials(config, role), rejectUnauthorized: false } },
      timeoutMs,
    );
  return ask().catch((error: unknown) => {
    if (tlsRefusalIn(Buffer.from((error as Error).message)) === undefined) throw error;
    return ask('serving');
  });
}
