// Retries idempotent writes across connection loss and session expiry.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { Backoff } from './backoff.ts';
import { stillAmbiguous } from './errors.ts';
import { timedOut } from './timeouts.ts';
import { isAmbiguous, isRace, isTransient } from './transient.ts';

/** Retries `work` after transient errors, for up to the client's `callTimeout`. */
export async function retry<T>(zk: Client, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const end = zk.clock.now() + zk.callTimeout;
  const backoff = new Backoff(zk);
  let lossError: ZkError | undefined;
  try {
    for (;;) {
      signal?.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        signal?.throwIfAborted();
        if (!isTransient(error)) throw error;
        if (isAmbiguous(error)) lossError = error as ZkError;
        if (zk.clock.now() >= end) throw timedOut(zk, (error as ZkError).path ?? '/', lossError ?? error);
        await backoff.after(error, signal);
      }
    }
  } catch (error) {
    // A lost race tells the caller what became of an unanswered attempt. Other errors leave that open.
    if (lossError === undefined || !ZkError.is(error) || isRace(error) || signal?.aborted === true) throw error;
    throw stillAmbiguous(error, lossError, signal);
  }
}
