// A graceful stop: once the caller's signal aborts, running callbacks have `stopTimeout` to finish.

import { kinds, onAbort } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { LostError } from './errors.ts';
import type { CallSignal } from './parents.ts';
import { warn } from './report.ts';

/** Options of the methods that run one callback. */
export interface RunOptions extends CallSignal {
  /**
   * Milliseconds that a running callback has to finish after `signal` aborts. Then the lock or leadership is released.
   * There is no limit by default, because `signal` is often a timeout that is meant only for the wait.
   * @default Infinity
   */
  readonly stopTimeout?: number | undefined;
}

export const runChecks = { signal: kinds.signal, stopTimeout: kinds.limit };

/** Default `stopTimeout` of workers. It leaves time to exit within Kubernetes' default grace period of 30 s. */
export const workerStopTimeout = 25_000;

export const stopTimedOut = (path: string, stopTimeout: number | undefined): LostError =>
  new LostError(path, 'released', `its callback did not finish within the stopTimeout of ${stopTimeout} ms`);

/** Calls `expire` when `stopTimeout` has passed since `signal` aborted, unless the returned function is called first. */
export function onStopTimeout(
  zk: Client,
  { signal, stopTimeout = Infinity }: RunOptions,
  expire: () => void,
): () => void {
  let cancel: () => void = () => undefined;
  const start = (): void => void (cancel = zk.clock.after(stopTimeout, expire));
  if (stopTimeout !== Infinity) {
    if (signal?.aborted === true) start();
    else cancel = onAbort(signal, start);
  }
  return () => cancel();
}

/** Runs a callback. Rejects with a LostError at the stop timeout; a later error of the callback becomes a warning. */
export async function runCallback<R>(
  zk: Client,
  path: string,
  options: RunOptions,
  work: () => Promise<R> | R,
): Promise<R> {
  if (options.stopTimeout === undefined) return await work();
  const running = new Promise<R>((resolve) => resolve(work()));
  let fail: (error: Error) => void = () => undefined;
  const expired = new Promise<never>((_, reject) => (fail = reject));
  const cancel = onStopTimeout(zk, options, () => {
    running.catch((error: unknown) => warn(`the callback of ${path} failed after its stopTimeout`, error));
    fail(stopTimedOut(path, options.stopTimeout));
  });
  return await Promise.race([running, expired]).finally(cancel);
}

/** Runs the callback of a holder. One that returns after a loss may have given up, so that is a LostError too. */
export async function unlessLost<H extends { throwIfLost(): void }, R>(
  held: H,
  work: (held: H) => Promise<R> | R,
): Promise<R> {
  held.throwIfLost();
  const result = await work(held);
  try {
    held.throwIfLost();
  } catch (error) {
    // The callback itself may release, resign, downgrade or delete its node.
    if ((error as LostError).reason !== 'released') throw error;
  }
  return result;
}

/** Ends `loop`, which releases its locks, if the caller's loop body outlasts the stop timeout. */
export async function* limitBodies<T>(
  zk: Client,
  path: string,
  options: RunOptions,
  loop: AsyncGenerator<T, void>,
): AsyncGenerator<T, void> {
  for await (const value of loop) {
    const cancel = onStopTimeout(zk, options, () => {
      warn('the body of a loop is still running', stopTimedOut(path, options.stopTimeout));
      loop.return().catch((error: unknown) => warn(`cannot release ${path}`, error));
    });
    try {
      yield value;
    } finally {
      cancel();
    }
  }
}
