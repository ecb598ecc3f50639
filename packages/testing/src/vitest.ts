// Fixtures for vitest: a server, an ensemble and a client for every test that asks for them.
//
//   import { test } from '@corral/testing/vitest';
//   test('...', async ({ zk, server }) => { ... });
//   describe('...', () => { test.override({ serverOptions: { clock: 'virtual' } }); ... });

import type { Client } from '@corral/client';
import { test as base } from 'vitest';
import type { TestAPI } from 'vitest';
import { startEnsemble, startServer } from './api/start.ts';
import type { EnsembleOptions, TestEnsemble } from './api/test-ensemble.ts';
import type { ServerOptions, TestServer } from './api/test-server.ts';

/** The fixtures that this package's `test` function offers to vitest tests. */
export interface CorralFixtures {
  /** Options of `server`. Change them with `test.override({ serverOptions: … })`. */
  serverOptions: ServerOptions;
  /** Options of `ensemble`. Change them with `test.override({ ensembleOptions: … })`. */
  ensembleOptions: EnsembleOptions;
  /** A new server for this test. */
  server: TestServer;
  /** A new ensemble for this test. */
  ensemble: TestEnsemble;
  /** A client that is connected to `server`. */
  zk: Client;
}

/**
 * Vitest's `test` with Corral fixtures. The test's clients are closed when it ends; any other session that is still
 * open fails the test.
 * @example
 * test('creates an order', async ({ zk, server }) => {
 *   await placeOrder(zk);
 *   expect(server.dump()).toMatchObject({ '/orders/1': { data: 'new' } });
 * });
 */
export const test: TestAPI<CorralFixtures> = base.extend<CorralFixtures>({
  serverOptions: {},
  ensembleOptions: {},
  server: async ({ serverOptions }, use) => {
    await using server = await startServer({ leaks: 'throw', ...serverOptions });
    await use(server);
    await server.closeClients();
  },
  ensemble: async ({ ensembleOptions }, use) => {
    await using ensemble = await startEnsemble({ leaks: 'throw', ...ensembleOptions });
    await use(ensemble);
    await ensemble.closeClients();
  },
  zk: async ({ server }, use) => {
    await use(await server.connect());
  },
});
