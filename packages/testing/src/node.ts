// Helpers for node:test: a server or an ensemble that ends with its test or suite.
//
//   import test from 'node:test';
//   import { serverFor } from '@corral/testing/node';
//   test('...', async (t) => { const server = await serverFor(t); ... });

import { after, before } from 'node:test';
import type { TestService } from './api/service.ts';
import { startEnsemble, startServer } from './api/start.ts';
import type { EnsembleOptions, TestEnsemble } from './api/test-ensemble.ts';
import type { ServerOptions, TestServer } from './api/test-server.ts';

/** The part of node:test's test context that `serverFor` and `ensembleFor` use. */
export interface TestLife {
  /** Registers a function that runs after the test. */
  after(work: () => Promise<void>): void;
}

/** Closes the test's clients, then the servers. Sessions that are still open fail the test. */
async function finish(service: TestService | undefined): Promise<void> {
  await service?.closeClients();
  await service?.close();
}

/**
 * Starts a server for one test.
 * @example
 * test('creates an order', async (t) => {
 *   const server = await serverFor(t);
 *   const zk = await server.connect();
 * });
 */
export async function serverFor(t: TestLife, options: ServerOptions = {}): Promise<TestServer> {
  const server = await startServer({ leaks: 'throw', ...options });
  t.after(() => finish(server));
  return server;
}

/** Starts an ensemble for one test. */
export async function ensembleFor(t: TestLife, options: EnsembleOptions = {}): Promise<TestEnsemble> {
  const ensemble = await startEnsemble({ leaks: 'throw', ...options });
  t.after(() => finish(ensemble));
  return ensemble;
}

/** Starts one server for all tests of the current suite or file. Use its `server` inside the tests. */
export function useServer(options: ServerOptions = {}): { readonly server: TestServer } {
  return forAll('server', () => startServer({ leaks: 'throw', ...options }));
}

/** Starts one ensemble for all tests of the current suite or file. Use its `ensemble` inside the tests. */
export function useEnsemble(options: EnsembleOptions = {}): { readonly ensemble: TestEnsemble } {
  return forAll('ensemble', () => startEnsemble({ leaks: 'throw', ...options }));
}

function forAll<N extends string, S extends TestService>(name: N, start: () => Promise<S>): { readonly [K in N]: S } {
  let service: S | undefined;
  before(async () => {
    service = await start();
  });
  after(() => finish(service));
  const holder = {
    get [name](): S {
      if (service === undefined) throw new Error(`the ${name} is only available inside tests`);
      return service;
    },
  };
  return holder as { readonly [K in N]: S };
}
