// Retries idempotent writes across connection loss and session expiry.

import type { Client, ZkError } from '@corral/client/core';
import { Backoff } from './backoff.ts';
import { timedOut } from './timeouts.ts';
import { isTransient } from './transient.ts';

/** Retries `work` after transient errors, for up to the client's `callTimeout`. */
export async function retry<T>(zk: Client, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const end = zk.clock.now() + zk.callTimeout;
  const backoff = new Backoff(zk);
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      signal?.throwIfAborted();
      if (!isTransient(error)) throw error;
      if (zk.clock.now() >= end) throw timedOut(zk, (error as ZkError).path ?? '/', error);
      await backoff.after(error, signal);
    }
  }
}
