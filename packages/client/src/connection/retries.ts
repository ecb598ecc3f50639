// Sends a failed call again, if its scope has a policy for that. Only the scopes of recipes have one.

import type { Clock } from '../lib/clock.ts';

/** Waits until the call may be sent again, or rejects to fail it. `failures` counts from 1. */
export type RetryPolicy = (error: unknown, failures: number, signal: AbortSignal | undefined) => Promise<void>;

interface Limits {
  readonly signal?: AbortSignal | undefined;
  readonly timeout?: number | undefined;
}

/** Rejects with the last error once `timeout` has passed. */
export async function retried<T>(
  send: () => Promise<T>,
  policy: RetryPolicy,
  clock: Clock,
  limits: Limits,
): Promise<T> {
  const end = clock.now() + (limits.timeout ?? Infinity);
  for (let failures = 1; ; failures++) {
    try {
      return await send();
    } catch (error) {
      if (clock.now() >= end) throw error;
      await policy(error, failures, limits.signal);
    }
  }
}
