// The server that a configuration describes, as a program on the same machine reaches it.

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
  // The certificate need not name localhost, and nothing secret is asked.
  const tls = isSecure ? { ...ownCredentials(config), rejectUnauthorized: false } : undefined;
  return fourLetterWord('srvr', { ...endpoint, tls }, timeoutMs);
}
