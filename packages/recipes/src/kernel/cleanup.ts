// Deleting a recipe's nodes after the caller aborts. While connected, the caller waits until the nodes are gone; during
// an outage, the deletion continues in the background.

import { onAbort } from '@corral/client/core';
import type { Client } from '@corral/client/core';

/** Waits for `cleanup`, or until the signal has aborted and the client is disconnected. */
export async function awaitCleanup(zk: Client, cleanup: PromiseLike<unknown>, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return void (await cleanup);
  const stops: (() => void)[] = [];
  const detached = new Promise<void>((resolve) => {
    const check = (): void => {
      if (signal.aborted && zk.state !== 'connected') resolve();
    };
    stops.push(zk.on('state', check), onAbort(signal, check));
    check();
  });
  try {
    await Promise.race([cleanup, detached]);
  } finally {
    for (const stop of stops) stop();
  }
}

/** For `await using`: disposes of `held`, but stops waiting once `signal` has aborted and the client is offline. */
export const releasing = <H extends AsyncDisposable>(
  zk: Client,
  held: H,
  signal?: AbortSignal,
): AsyncDisposable & { readonly held: H } => ({
  held,
  [Symbol.asyncDispose]: () => awaitCleanup(zk, held[Symbol.asyncDispose](), signal),
});
