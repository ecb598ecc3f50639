// In-memory servers and ensembles that import no Node module, used by the documentation's live examples. The caller
// supplies a `Platform`, a global `setImmediate`, and a build of `@corral/client` for that platform.

import { checkSize, ensembleInMemory, launchEnsemble } from './api/test-ensemble.ts';
import type { EnsembleOptions, TestEnsemble } from './api/test-ensemble.ts';
import { launchServer, serverInMemory } from './api/test-server.ts';
import type { ServerOptions, TestServer } from './api/test-server.ts';
import type { Platform, PlatformWithPorts } from './servers/platform.ts';
import { World } from './servers/world.ts';

export type { CoreOptions } from './machine/machine.ts';
export type { Platform } from './servers/platform.ts';
export type { EnsembleOptions } from './api/test-ensemble.ts';
export { testSettings } from './api/test-server.ts';
export { VirtualClock } from './time/time.ts';

/** Like `startServer`. Throws for the options `storage`, `tls` and `users`. */
export async function startServerOn(platform: Platform, options: ServerOptions = {}): Promise<TestServer> {
  refuseFiles(options);
  return launchServer(serverInMemory(new World(withoutPorts(platform), options), options), options);
}

/** Like `startEnsemble`. Throws for the options `storage`, `tls` and `users`. */
export async function startEnsembleOn(platform: Platform, options: EnsembleOptions = {}): Promise<TestEnsemble> {
  refuseFiles(options);
  checkSize(options);
  return launchEnsemble(await ensembleInMemory(new World(withoutPorts(platform), options), options), options);
}

function withoutPorts(platform: Platform): PlatformWithPorts {
  return {
    coreOptions: (settings, incarnation) => platform.coreOptions(settings, incarnation),
    warn: (problem) => platform.warn(problem),
    initialFiles: platform.initialFiles,
    portFor() {
      throw new Error('this platform has no TCP ports: use connect() of the server, or run this on Node');
    },
  };
}

function refuseFiles({ storage = 'memory', tls, users }: ServerOptions): void {
  if (storage !== 'memory' || tls !== undefined || users !== undefined)
    throw new Error('the options storage, tls and users need files or sockets: run this on Node');
}
