// A port that is taken is found out before the data directory is touched.

import { createServer } from 'node:net';
import type { LoadedConfig } from '../config/load.ts';
import { addressesToBind } from './listeners.ts';

/** Rejects, as a server that listens would, when a port for clients cannot be bound. */
export async function checkPortsAreFree({ config, ensemble }: LoadedConfig): Promise<void> {
  const own = ensemble?.config.members.get(ensemble.sid)?.addresses.map(({ host }) => host.toLowerCase()) ?? [];
  const failed = (error: unknown): void => {
    // A member waits for its own name when it opens the election port.
    if (!own.includes((error as { hostname?: string }).hostname?.toLowerCase() ?? '')) throw error;
  };
  await check(config.clientPortAddress, config.clientPort).catch(failed);
  await check(config.secureClientPortAddress, config.secureClientPort).catch(failed);
}

async function check(host: string | undefined, port = 0): Promise<void> {
  if (port === 0) return;
  const [address] = await addressesToBind(host);
  const probe = createServer();
  await new Promise<void>((resolve, reject) => {
    probe.once('error', reject);
    probe.listen(port, address, () => probe.close(() => resolve()));
  });
}
