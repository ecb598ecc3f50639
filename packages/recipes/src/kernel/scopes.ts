// The scopes through which recipes send their requests. All retry a refused request with backoff, so it may run after
// later ones. Code that depends on the order of pipelined requests must await the first, or use the caller's own client.

import { ConnectionLossError, ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { delayAfter, requestRetries } from './backoff.ts';
import { internalsOf } from './client-internals.ts';
import { warnReadOnly, warnRetrying } from './report.ts';
import { isRefusal, needsWritableServer } from './transient.ts';
import { Waiter, pause } from './waiter.ts';

const timedScopes = new WeakMap<Client, Client>();
const untimedScopes = new WeakMap<Client, Client>();
const finishingScopes = new WeakMap<Client, Client>();

/** For one-shot operations: a client on the same session that retries refusals for up to its `callTimeout`. */
export function withRetries(zk: Client): Client {
  const known = timedScopes.get(zk);
  if (known !== undefined) return known;
  const scope = retrying(zk, 'foreground');
  timedScopes.set(zk, scope).set(scope, scope);
  return scope;
}

/** For background work and waits: a client on the same session whose calls outlast outages, refusals and read-only mode. */
export function withoutTimeout(zk: Client): Client {
  const known = untimedScopes.get(zk);
  if (known !== undefined) return known;
  const scope = retrying(zk.scope('/', { callTimeout: Infinity }), 'background');
  untimedScopes.set(zk, scope).set(scope, scope);
  timedScopes.set(scope, scope);
  return scope;
}

/**
 * For a write that finishes a caller's wait, such as a release. Like `withoutTimeout`, but fails on a read-only server: the
 * session does not expire there, so nothing else would end the wait.
 */
export function forFinishing(zk: Client): Client {
  const untimed = withoutTimeout(zk);
  const scope = finishingScopes.get(untimed) ?? retrying(untimed, 'finishing');
  finishingScopes.set(untimed, scope);
  untimedScopes.set(scope, untimed);
  return scope;
}

/**
 * Call this after each read that has watched a lasting node for `waiter`. If the node then changes while it is unreadable,
 * which uses up that watch without an event, the next change still notifies.
 */
export function keepWatch(zk: Client, path: string, { notify, signal }: Waiter): void {
  internalsOf(withoutTimeout(zk)).keepWatch(path, notify, signal);
}

/** With `offlineQueue: false`, work that has begun outlasts an outage, but none begins during one. */
export function throwIfOffline(zk: Client, path: string): void {
  const isOffline = zk.state === 'connecting' || zk.state === 'suspended' || zk.state === 'lost';
  if (!isOffline || internalsOf(zk).queuesOffline) return;
  const message = 'the client is disconnected, and offlineQueue is false';
  throw new ConnectionLossError('ConnectionLoss', { op: 'connect', path, message });
}

/** For a call that leaves its writes to background work: it must not wait for a writable server as that does. */
export function readOnlyError(zk: Client, path: string): ZkError | null {
  const isBackground = untimedScopes.get(zk) === zk;
  return zk.state === 'readonly' && !isBackground ? new ZkError('NotReadOnly', { op: 'connect', path }) : null;
}

export function throwIfReadOnly(zk: Client, path: string): void {
  const error = readOnlyError(zk, path);
  if (error !== null) throw error;
}

/** A write stays in its session. If that has ended meanwhile, the next attempt fails as after any expiry. */
async function waitOutReadOnly(zk: Client, error: unknown, signal: AbortSignal | undefined): Promise<void> {
  warnReadOnly(zk, error);
  using waiter = new Waiter(zk, '/', signal);
  const stop = zk.on('state', waiter.notify);
  try {
    while (zk.state === 'readonly') await waiter.wait();
  } finally {
    stop();
  }
}

function retrying(zk: Client, kind: 'foreground' | 'finishing' | 'background'): Client {
  const retry = async (error: unknown, failures: number, signal: AbortSignal | undefined): Promise<void> => {
    if (kind === 'background' && needsWritableServer(error)) await waitOutReadOnly(zk, error, signal);
    else if (!isRefusal(error)) throw error;
    else if (kind !== 'foreground') warnRetrying(zk, error);
    await pause(zk, delayAfter(zk, failures, requestRetries), signal);
  };
  return internalsOf(zk).withPolicy({ retry, alwaysQueue: kind !== 'foreground', needsProof: true });
}
