// Queries the server on this machine, at the address in its configuration.

import { fourLetterWord } from '@corral/admin-client';
import type { Config } from '@corral/config';
import { tlsRefusalIn } from '@corral/protocol';
import { ownCredentials } from '@corral/security';

const hostOf = (address: string | undefined): string =>
  address === undefined || address === '0.0.0.0' || address === '::' ? 'localhost' : address;

/** The plaintext client port if there is one, else the TLS port. */
export const portOf = (config: Config): { host: string; port: number; isSecure: boolean } =>
  config.clientPort === undefined
    ? { host: hostOf(config.secureClientPortAddress), port: config.secureClientPort!, isSecure: true }
    : { host: hostOf(config.clientPortAddress), port: config.clientPort, isSecure: false };

/** Sends `srvr`, which no whitelist can disable. Rejects after `timeoutMs`. */
export async function askSrvr(config: Config, timeoutMs: number): Promise<string> {
  const { isSecure, ...endpoint } = portOf(config);
  if (!isSecure) return fourLetterWord('srvr', endpoint, timeoutMs);
  // The certificate is not verified: it may not name localhost, and the request holds no secret.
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
