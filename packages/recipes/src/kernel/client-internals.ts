// The internal members of the client that recipes use. The client's declarations omit them.

import type { CallOptions, Children, Client, DataInput, Multi, RepeatOptions, Stat } from '@corral/client/core';

/** See `CallPolicy` in the client. */
interface CallPolicy {
  readonly retry: (error: unknown, failures: number, signal: AbortSignal | undefined) => Promise<void>;
  readonly alwaysQueue: boolean;
  readonly needsProof: boolean;
}

/** See `CallNeeds` in the client. */
type CallNeeds = 'requests' | 'anything';

interface ClientInternals {
  readonly requestBytesMax: number;
  readonly replyBytesMax: number;
  readonly writableDeadline: () => number;
  readonly allChildren: (path: string, options: CallOptions) => Promise<Children>;
  readonly addToDrain: <T>(call: Promise<T>, needs: CallNeeds) => Promise<T>;
  readonly keepWatch: (path: string, listener: () => void, signal: AbortSignal) => void;
  readonly queuesOffline: boolean;
  setAt(path: string, data: DataInput, version: number, options: RepeatOptions & CallOptions): Promise<Stat>;
  withPolicy(policy: CallPolicy): Client;
  readonly deleteObservers: Set<(paths: readonly string[], outcome: Promise<unknown>) => void>;
}

interface Conditional<T> {
  onlyIf(path: string, version: number | 'any'): T;
}

export function internalsOf(zk: Client): ClientInternals {
  const { forRecipes } = zk as unknown as { forRecipes?: Partial<ClientInternals> };
  // This is the newest member. An older client would fail halfway through a recipe.
  if (forRecipes?.keepWatch !== undefined) return forRecipes as ClientInternals;
  throw new TypeError('the recipes need @corral/client 0.5.0 or newer: upgrade the package that created this client');
}

/** Lets `close({ drain: true })` wait for a call whose number of requests has no small bound. */
export const addToDrain = <T>(zk: Client, needs: CallNeeds, call: Promise<T>): Promise<T> =>
  internalsOf(zk).addToDrain(call, needs);

/** A second check for a `guard`, which may add only one result to its transaction. */
export const onlyIf = <R extends unknown[]>(tx: Multi<R>, path: string, version: number | 'any'): Multi<R> =>
  (tx as unknown as Conditional<Multi<R>>).onlyIf(path, version);
