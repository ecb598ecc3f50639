// Detects a port conflict before the server touches its data directory.

import type { LoadedConfig } from '../config/load.ts';
import { addressesToBind, tryToBind } from './bind-addresses.ts';

/** Rejects with the error of `listen` if a client port cannot be bound. */
export async function checkPortsAreFree({ config, ensemble }: LoadedConfig): Promise<void> {
  const own = ensemble?.config.members.get(ensemble.sid)?.addresses.map(({ host }) => host.toLowerCase()) ?? [];
  const failed = (error: unknown): void => {
    // A member's own host name may not resolve yet. Binding the election port retries that lookup.
    if (!own.includes((error as { hostname?: string }).hostname?.toLowerCase() ?? '')) throw error;
  };
  const check = async (host: string | undefined, port = 0): Promise<void> => {
    if (port !== 0) await tryToBind((await addressesToBind(host, config)).main, port);
  };
  await check(config.clientPortAddress, config.clientPort).catch(failed);
  await check(config.secureClientPortAddress, config.secureClientPort).catch(failed);
}
