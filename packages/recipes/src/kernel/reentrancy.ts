// Tracks the locks that the calling code already holds, so that `run` inside `run` does not wait for itself, and so that
// deleting their nodes releases them. Uses Node's AsyncLocalStorage or a substitute.

import type { Client } from '@corral/client/core';
import { internalsOf } from './client-internals.ts';
import type { Hold } from './hold.ts';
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
  readonly held: Hold;
  /** Running calls that entered through this one. */
  readonly nested: Set<Promise<unknown>>;
  /** False once the callback has ended. The timers that it started still inherit the frame. */
  isOpen: boolean;
}

type StorageClass = new () => AsyncStorage<unknown>;

let storage: AsyncStorage<readonly Frame[]> | null | undefined;

/**
 * Sets a substitute for AsyncLocalStorage on platforms without `node:async_hooks`.
 * @param provided with null, nested calls of `run` are not recognized; undefined restores the platform's own
 */
export function setAsyncStorage(provided: AsyncStorage<unknown> | null | undefined): void {
  storage = provided as AsyncStorage<readonly Frame[]> | null | undefined;
}

function current(): AsyncStorage<readonly Frame[]> | null {
  if (storage !== undefined) return storage;
  const Class = builtin<{ AsyncLocalStorage: StorageClass }>('node:async_hooks')?.AsyncLocalStorage;
  storage = Class === undefined ? null : (new Class() as AsyncStorage<readonly Frame[]>);
  return storage;
}

const openFrames = (): Frame[] =>
  current()
    ?.getStore()
    ?.filter(({ isOpen }) => isOpen) ?? [];

const frameOf = (zk: Client, key: string): Frame | undefined =>
  openFrames().findLast((frame) => frame.key === key && frame.zk.shares(zk));

/** Returns the lock that a running, enclosing callback holds under this key; undefined if there is none. */
export const heldHere = (zk: Client, key: string): Hold | undefined => frameOf(zk, key)?.held;

function onDelete(paths: readonly string[], outcome: Promise<unknown>): void {
  for (const { held } of openFrames()) held.followOwnDelete(paths, outcome);
}

/** Runs `work` as the holder of `key`. Also waits for nested calls that it did not await, since they rely on the lock. */
export async function runHolding<R>(zk: Client, key: string, held: Hold, work: () => Promise<R> | R): Promise<R> {
  internalsOf(zk).deleteObservers.add(onDelete);
  const outer = frameOf(zk, key);
  const frame: Frame = { zk, key, held, nested: new Set(), isOpen: true };
  const run = async (): Promise<R> => {
    try {
      return await work();
    } finally {
      frame.isOpen = false;
      await Promise.allSettled(frame.nested);
    }
  };
  const running = current()?.run([...openFrames(), frame], run) ?? run();
  outer?.nested.add(running);
  return await running.finally(() => outer?.nested.delete(running));
}
