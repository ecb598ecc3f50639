// A port that is taken is found out before the data directory is touched.

import { createServer } from 'node:net';
import type { Config } from '../config/load.ts';

/** Rejects, as a server that listens would, when a port for clients cannot be bound. */
export async function checkPortsAreFree(config: Config): Promise<void> {
  await check(config.clientPortAddress, config.clientPort);
  await check(config.secureClientPortAddress, config.secureClientPort);
}

async function check(host: string | undefined, port = 0): Promise<void> {
  if (port === 0) return;
  const probe = createServer();
  await new Promise<void>((resolve, reject) => {
    probe.once('error', reject);
    probe.listen(port, host, () => probe.close(() => resolve()));
  });
}
