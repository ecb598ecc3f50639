// Sets and removes watches, in the client's registry and at the server.

import { addWatchModes, watcherTypes } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { OneShotKind, PersistentKind, WatchListener, Watcher } from '../calls/watch-registry.ts';
import type { CallOptions, SubmitOptions } from '../connection/call-options.ts';
import type { Connection } from '../connection/connection.ts';
import type { Root } from '../data/chroot.ts';
import { onAbort } from '../lib/abort.ts';
import { ZkError } from '../lib/errors.ts';
import { EmulatedWatch } from './emulated-watch.ts';

/** Kind of watch to remove. */
export type RemoveKind = 'data' | 'children' | 'any' | PersistentKind;

/** Maps each watcher type of removeWatches to the kinds of client-side watcher that it covers. */
const localKinds: Readonly<Record<RemoveKind, readonly Watcher['kind'][]>> = {
  data: ['data', 'exists'],
  children: ['children'],
  persistent: ['persistent'],
  persistentRecursive: ['persistentRecursive'],
  any: ['data', 'exists', 'children', 'persistent', 'persistentRecursive'],
};

const persistentKinds = ['persistent', 'persistentRecursive'] as const;

const tableOf = (kind: Watcher['kind']): RemoveKind => (kind === 'exists' ? 'data' : kind);

export interface PersistentWatch {
  readonly root: Root;
  readonly path: string;
  readonly kind: PersistentKind;
  readonly listener: WatchListener;
}

export class WatchManager {
  readonly #connection: Connection;
  /** Watchers of reads in flight, for which the server's watch was kept. If such a read fails, that watch must go. */
  readonly #heirs = new WeakSet<Watcher>();
  /** Watchers that share the server's watch with a canceled read, which may set it again after they have fired. */
  readonly #besideCanceled = new WeakSet<Watcher>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Registers a one-shot watcher; it ends when it fires or `signal` aborts. */
  oneShot(root: Root, path: string, kind: OneShotKind, listener: WatchListener, signal?: AbortSignal): Watcher {
    const watcher: Watcher = { path: root.full(path), kind, listener, root, armed: false, release: null };
    const { watches } = this.#connection.machine;
    watches.expect(watcher);
    const forgetSignal = onAbort(signal, () => this.remove(watcher));
    watcher.release = () => {
      forgetSignal();
      const isFailedHeir = watches.unexpect(watcher) && this.#heirs.has(watcher);
      // Servers before 3.9 would also remove a persistent watch of the path.
      const mayBeLeft = this.#besideCanceled.delete(watcher) && !watches.has(watcher.path, persistentKinds);
      if (mayBeLeft || isFailedHeir) this.#forgetIfUnused(watcher);
    };
    return watcher;
  }

  /** Sets a persistent watch and returns a function that removes it. */
  async addPersistent(wanted: PersistentWatch, options: CallOptions): Promise<() => void> {
    try {
      const watcher = await this.#add(wanted, options);
      return () => this.remove(watcher);
    } catch (error) {
      if (!ZkError.is(error, 'Unimplemented')) throw error;
      // Servers before 3.6 have only one-shot watches.
      return await this.#emulate(wanted, options);
    }
  }

  async #add({ root, path, kind, listener }: PersistentWatch, options: CallOptions): Promise<Watcher> {
    const watcher: Watcher = { path: root.full(path), kind, listener, root, armed: false, release: null };
    await this.arm(watcher, path, options);
    this.#removeOnAbort(watcher, options.signal);
    return watcher;
  }

  /** Registers a persistent watcher and sets its watch, possibly again. Removes the watcher if that fails. */
  async arm(watcher: Watcher, path: string, options: CallOptions): Promise<void> {
    const request = { path: watcher.path, mode: addWatchModes[watcher.kind as PersistentKind] };
    const call = makeCall('addWatch', { request, path, map: () => undefined, watcher });
    this.#connection.machine.watches.add(watcher);
    try {
      await this.#connection.submit(call, options);
      options.signal?.throwIfAborted();
    } catch (error) {
      this.remove(watcher);
      throw error;
    }
  }

  async #emulate({ root, path, kind, listener }: PersistentWatch, { signal }: CallOptions): Promise<() => void> {
    signal?.throwIfAborted();
    const emulated = new EmulatedWatch(this.#connection, this, {
      path: root.full(path),
      recursive: kind === 'persistentRecursive',
      emit: (event) => listener({ ...event, path: root.local(event.path) }),
    });
    const forget = onAbort(signal, () => emulated.stop());
    const stop = (): void => {
      forget();
      emulated.stop();
    };
    await emulated.start().catch((error: unknown) => {
      stop();
      signal?.throwIfAborted();
      throw error;
    });
    return stop;
  }

  /** Removes a watcher, and the server's watch if no other watcher needs it. */
  remove(watcher: Watcher): void {
    const { machine } = this.#connection;
    // A canceled read may still set its watch on the server, so removeWatches is sent after that read.
    const isUnderWay = machine.watches.unexpect(watcher);
    const others = isUnderWay ? machine.watches.at(watcher.path, localKinds[tableOf(watcher.kind)]) : [];
    for (const other of others) this.#besideCanceled.add(other);
    watcher.release?.();
    if (!machine.watches.remove(watcher) && !isUnderWay) return;
    this.#forgetIfUnused(watcher);
  }

  #forgetIfUnused(watcher: Watcher): void {
    const { machine } = this.#connection;
    const table = tableOf(watcher.kind);
    for (const heir of machine.watches.awaitedAt(watcher.path, localKinds[table])) this.#heirs.add(heir);
    const stillNeeded = machine.watches.has(watcher.path, localKinds[table]);
    // Without a connection there is nothing to remove: servers drop the watches of a closed connection.
    if (stillNeeded || (machine.state !== 'connected' && machine.state !== 'readonly')) return;
    // Servers before 3.9 do not know the persistent types: they would log an error, and keep the watch.
    const isLast = persistentKinds.some((kind) => kind === table) && !machine.watches.has(watcher.path, localKinds.any);
    // This is background work without a timeout, which must not hold up a drain through an outage.
    this.#forget(watcher.path, isLast ? 'any' : table, { alwaysQueue: true }).catch((error: unknown) => {
      // Ignore a failed removeWatches: the client discards events of the leftover watch. Rethrow only bugs.
      if (!ZkError.is(error)) throw error;
    });
  }

  /** Removes all watchers of a kind from a path. Rejects with NoWatcher when there are none. */
  async removeAll(root: Root, path: string, kind: RemoveKind, options: CallOptions): Promise<void> {
    const full = root.full(path);
    this.#connection.machine.watches.removeAll(full, localKinds[kind]);
    await this.#forget(full, kind, options);
  }

  async #forget(path: string, kind: RemoveKind, options: SubmitOptions): Promise<void> {
    const request = { path, type: watcherTypes[kind] };
    await this.#connection.submit(makeCall('removeWatches', { request, path, map: () => undefined }), options);
  }

  #removeOnAbort(watcher: Watcher, signal: AbortSignal | undefined): void {
    if (signal !== undefined) watcher.release = onAbort(signal, () => this.remove(watcher));
  }
}
