// Tracks the locks that the calling code already holds, so that `run` inside `run` does not wait for itself. Uses
// Node's AsyncLocalStorage or a substitute.

import type { Client } from '@corral/client/core';
import { builtin } from './identity.ts';

/** The part of Node's AsyncLocalStorage that recipes use. */
export interface AsyncStorage<T> {
  /** Returns the store of the current call, if there is one. */
  getStore(): T | undefined;
  /** Calls back with a store that is visible in everything the callback does. */
  run<R>(store: T, callback: () => R): R;
}

interface Frame {
  readonly zk: Client;
  readonly key: string;
  readonly held: object;
  readonly outer: Frame | undefined;
}

type StorageClass = new () => AsyncStorage<unknown>;

let storage: AsyncStorage<Frame> | null | undefined;

/**
 * Sets a substitute for AsyncLocalStorage on platforms without `node:async_hooks`.
 * @param provided with null, nested calls of `run` are not recognized; undefined restores the platform's own
 */
export function setAsyncStorage(provided: AsyncStorage<unknown> | null | undefined): void {
  storage = provided as AsyncStorage<Frame> | null | undefined;
}

function current(): AsyncStorage<Frame> | null {
  if (storage !== undefined) return storage;
  const Class = builtin<{ AsyncLocalStorage: StorageClass }>('node:async_hooks')?.AsyncLocalStorage;
  storage = Class === undefined ? null : (new Class() as AsyncStorage<Frame>);
  return storage;
}

/** Returns the lock that an enclosing `run` call holds under this key; undefined if there is none. */
export function heldHere(zk: Client, key: string): object | undefined {
  for (let frame = current()?.getStore(); frame !== undefined; frame = frame.outer) {
    if (frame.key === key && frame.zk.shares(zk)) return frame.held;
  }
  return undefined;
}

export function runHolding<R>(zk: Client, key: string, held: object, work: () => R): R {
  const inUse = current();
  if (inUse === null) return work();
  return inUse.run({ zk, key, held, outer: inUse.getStore() }, work);
}
