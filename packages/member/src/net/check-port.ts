// Waits for the addresses of the client ports, and detects a port conflict, before the server touches its data directory.

import type { LoadedConfig } from '@corral/config';
import { addressesToBind, tryToBind } from './bind-addresses.ts';
import { retryBind } from './bind-retries.ts';

/** Rejects with the error of `listen` if a client port cannot be bound. */
export async function checkPortsAreFree(
  { config, ensemble }: LoadedConfig,
  warn: (message: string) => void,
): Promise<void> {
  const peerAddresses = config.quorumListenOnAllIps ? [] : ensemble?.config.members.get(ensemble.sid)?.addresses;
  const own = peerAddresses?.map(({ host }) => host.toLowerCase()) ?? [];
  const failed = (error: unknown): void => {
    // A member's own host name may not resolve yet. Binding the election port waits longer for that.
    if (!own.includes((error as { hostname?: string }).hostname?.toLowerCase() ?? '')) throw error;
  };
  const tries = { address: config.electionPortBindRetry, name: config.electionPortBindRetry };
  const check = async (host: string | undefined, port = 0): Promise<void> => {
    const bind = async (): Promise<void> => tryToBind((await addressesToBind(host, config)).main, port);
    if (port !== 0) await retryBind(() => bind().catch(failed), { tries, warn });
  };
  await check(config.clientPortAddress, config.clientPort);
  await check(config.secureClientPortAddress, config.secureClientPort);
}
