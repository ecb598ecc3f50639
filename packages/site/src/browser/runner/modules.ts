// The modules that an example can import: the real packages, with an in-memory transport.

import * as client from '@corral/client/core';
import type { AddressInput, CommonClientOptions, ConnectLimits, Transport } from '@corral/client/core';
import * as recipes from '@corral/recipes';
import { VirtualClock, startEnsembleOn, startServerOn } from '@corral/testing/portable';
import type { pageModules } from '../../common/runs.ts';
import { pagePlatform } from './platform.ts';

const firstPort = 2181;

/** Starts three servers, and returns the modules by name. */
export async function startModules(): Promise<Record<(typeof pageModules)[number], object>> {
  // Browsers have no AsyncLocalStorage. An approximation could admit two callers to one lock, so locks are not
  // reentrant here: a nested `run` deadlocks.
  recipes.setAsyncStorage(null);
  const ensemble = await startEnsembleOn(pagePlatform);
  const transport = onLoopback(ensemble.clientOptions.transport!, ensemble.address);
  return {
    '@corral/client': {
      ...client,
      connect: (address: AddressInput, options?: CommonClientOptions & ConnectLimits) =>
        client.connect(address, { transport, ...options }),
      createClient: (address: AddressInput, options?: CommonClientOptions) =>
        client.createClient(address, { transport, ...options }),
    },
    '@corral/recipes': recipes,
    '@corral/testing': {
      VirtualClock,
      startServer: startServerOn.bind(undefined, pagePlatform),
      startEnsemble: startEnsembleOn.bind(undefined, pagePlatform),
    },
  };
}

/** Maps 127.0.0.1:2181 to 2183, the addresses of `npm run ensemble`, to the in-memory members. */
function onLoopback(transport: Transport, members: string): Transport {
  const hosts = client.parseAddress(members).endpoints.map(({ host }) => host);
  const hint = `the servers of this page are at 127.0.0.1:${firstPort} to ${firstPort + hosts.length - 1}`;
  return {
    async resolve(host) {
      if (host === '127.0.0.1' || host === 'localhost') return ['127.0.0.1'];
      throw new Error(hint);
    },
    open(target, events) {
      const host = hosts[target.port - firstPort];
      if (host !== undefined) return transport.open({ ...target, host }, events);
      setTimeout(() => events.closed(new Error(hint)));
      return { send: () => undefined, close: () => undefined };
    },
  };
}
