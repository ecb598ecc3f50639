// Timeouts of recipes. A call that somebody waits for fails with OperationTimeout when no server answers within the client's
// `callTimeout`. Work that waits for others, or runs in the background, outlasts an outage: it uses a scope without timeout.

import { OperationTimeoutError, ZkError, onAbort } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import type { CallSignal } from './parents.ts';

const patients = new WeakMap<Client, Client>();

/** The same client without a timeout. */
export function patient(zk: Client): Client {
  if (zk.callTimeout === Infinity) return zk;
  const scope = patients.get(zk) ?? zk.scope('/', { callTimeout: Infinity });
  patients.set(zk, scope);
  return scope;
}

/** The error for an operation that got no answer in time. */
export const timedOut = (zk: Client, path: string, cause?: unknown): ZkError =>
  new OperationTimeoutError('OperationTimeout', {
    op: ZkError.is(cause) ? cause.op : 'connect',
    path,
    message: `no server answered within ${zk.callTimeout} ms`,
    ambiguous: ZkError.is(cause) && cause.ambiguous,
    cause,
  });

/**
 * Runs work whose end depends on other processes. It may take any time while there is a connection, and fails with
 * OperationTimeout when there was none for as long as a call may take.
 */
export async function whileServed<T>(
  zk: Client,
  path: string,
  caller: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  caller?.throwIfAborted();
  const over = new AbortController();
  let cancel: (() => void) | null = null;
  const look = (): void => {
    const isServed = zk.state === 'connected' || zk.state === 'readonly';
    if (isServed) {
      cancel?.();
      cancel = null;
    } else if (zk.callTimeout !== Infinity) {
      cancel ??= zk.clock.after(zk.callTimeout, () => over.abort(timedOut(zk, path)));
    }
  };
  const stops = [zk.on('state', look), onAbort(caller, () => over.abort(caller?.reason))];
  look();
  try {
    return await work(over.signal);
  } finally {
    for (const stop of stops) stop();
    (cancel as (() => void) | null)?.();
  }
}

/** Options of a loop. */
export interface LoopOptions extends CallSignal {
  /**
   * Whether the loop throws when `signal` aborts, instead of ending.
   * @default false
   */
  readonly throwOnAbort?: boolean | undefined;
}

/** Ends a loop without an error when the caller's signal aborts. */
export async function* quietly<T>(
  { signal, throwOnAbort = false }: LoopOptions,
  loop: AsyncGenerator<T, void>,
): AsyncGenerator<T, void> {
  try {
    yield* loop;
  } catch (error) {
    const isOurs = error === signal?.reason || (ZkError.is(error, 'Aborted') && error.cause === signal?.reason);
    if (signal?.aborted !== true || !isOurs) throw error;
  }
  if (throwOnAbort) signal?.throwIfAborted();
}
