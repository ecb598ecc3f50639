// A server inside this process, for tests and for programs that embed one.

import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import type { HeldPorts } from '@corral/member';
import { Logger } from '@corral/platform';
import { CorralServer } from './server.ts';

export interface RunningServer {
  readonly port: number;
  readonly server: CorralServer;
  /** The URLs of the AdminServer and the metrics port; empty if both are disabled. */
  readonly adminUrls: readonly string[];
  stop(): Promise<void>;
}

/**
 * Starts a server that logs only errors. The admin server is disabled by default. `held` contains quorum and election
 * ports that the caller has already bound.
 */
export async function startServer(settings: FlatSettings, held: HeldPorts = new Map()): Promise<RunningServer> {
  const { clientPortAddress = '127.0.0.1' } = settings;
  const loaded = loadSettings({
    clientPortAddress,
    'metricsProvider.httpHost': clientPortAddress,
    ...('admin.certificates' in settings && { 'admin.serverAddress': clientPortAddress }),
    ...('secureClientPort' in settings && { secureClientPortAddress: '127.0.0.1' }),
    'admin.enableServer': false,
    ...settings,
  });
  const logger = new Logger({ level: 'error', format: 'json', destination: process.stderr, now: () => Date.now() });

  // The admin ports open as a step of the start, so that a failure or a halt meanwhile stops the server and rejects.
  let adminUrls: readonly string[] = [];
  const beforeServing = async (opening: CorralServer): Promise<void> => {
    adminUrls = await opening.openAdmin();
  };
  const server = await CorralServer.start(loaded, logger, { held, beforeServing });
  return { port: server.port, server, adminUrls, stop: () => server.stop() };
}
