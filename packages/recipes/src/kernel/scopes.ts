// The scopes through which recipes send their requests. Both retry a refused request with backoff, so it may run after
// later ones. Code that depends on the order of pipelined requests must await the first, or use the caller's own client.

import { ConnectionLossError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { delayAfter, requestRetries } from './backoff.ts';
import { internalsOf } from './client-internals.ts';
import { warnRetrying } from './report.ts';
import { isRefusal } from './transient.ts';
import { pause } from './waiter.ts';

const timedScopes = new WeakMap<Client, Client>();
const untimedScopes = new WeakMap<Client, Client>();

/** For one-shot operations: a client on the same session that retries refusals for up to its `callTimeout`. */
export function withRetries(zk: Client): Client {
  const known = timedScopes.get(zk);
  if (known !== undefined) return known;
  const scope = retrying(zk, 'foreground');
  timedScopes.set(zk, scope).set(scope, scope);
  return scope;
}

/** For background work and waits: a client on the same session whose calls outlast any outage or refusal. */
export function withoutTimeout(zk: Client): Client {
  const known = untimedScopes.get(zk);
  if (known !== undefined) return known;
  const scope = retrying(zk.scope('/', { callTimeout: Infinity }), 'background');
  untimedScopes.set(zk, scope).set(scope, scope);
  timedScopes.set(scope, scope);
  return scope;
}

/** With `offlineQueue: false`, work that has begun outlasts an outage, but none begins during one. */
export function throwIfOffline(zk: Client, path: string): void {
  const isOffline = zk.state === 'connecting' || zk.state === 'suspended' || zk.state === 'lost';
  if (!isOffline || internalsOf(zk).queuesOffline) return;
  const message = 'the client is disconnected, and offlineQueue is false';
  throw new ConnectionLossError('ConnectionLoss', { op: 'connect', path, message });
}

function retrying(zk: Client, kind: 'foreground' | 'background'): Client {
  const retry = async (error: unknown, failures: number, signal: AbortSignal | undefined): Promise<void> => {
    if (!isRefusal(error)) throw error;
    if (kind === 'background') warnRetrying(zk, error);
    await pause(zk, delayAfter(zk, failures, requestRetries), signal);
  };
  return internalsOf(zk).withPolicy({ retry, alwaysQueue: kind === 'background', needsProof: true });
}
