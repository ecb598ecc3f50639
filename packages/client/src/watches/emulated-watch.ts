// Emulates a persistent watch with one-shot watches, for servers before 3.6. After each event, it reads the node again,
// which sets the next watch, and compares it with the previous state. Changes between two reads become one event.

import { childPath } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { NodeEventType, OneShotKind, WatchEvent, WatchListener, Watcher } from '../calls/watch-registry.ts';
import type { Connection } from '../connection/connection.ts';
import { toNames } from '../data/results.ts';
import { Root } from '../data/chroot.ts';
import { ZkError } from '../lib/errors.ts';

/** Creates the one-shot watchers that emulate a persistent watch. */
interface OneShots {
  oneShot(root: Root, path: string, kind: OneShotKind, listener: WatchListener, signal?: AbortSignal): Watcher;
}

interface Seen {
  readonly czxid: bigint;
  readonly mzxid: bigint;
}

const wholeTree = new Root('');

export class EmulatedWatch {
  readonly #connection: Connection;
  readonly #watchers: OneShots;
  readonly #path: string;
  readonly #recursive: boolean;
  readonly #emit: WatchListener;
  readonly #over = new AbortController();
  /** Last known state of each node, by server path. */
  readonly #seen = new Map<string, Seen>();

  constructor(
    connection: Connection,
    watchers: OneShots,
    parts: { readonly path: string; readonly recursive: boolean; readonly emit: WatchListener },
  ) {
    this.#connection = connection;
    this.#watchers = watchers;
    this.#path = parts.path;
    this.#recursive = parts.recursive;
    this.#emit = parts.emit;
  }

  /** Resolves when all existing nodes are watched. */
  start(): Promise<void> {
    return this.#refresh(this.#path, 'silent');
  }

  stop(): void {
    this.#over.abort();
  }

  /** Reads a node, emits events for its changes, and watches it and its children. */
  async #refresh(path: string, mode: 'silent' | 'emit'): Promise<void> {
    const found = await this.#stat(path);
    const before = this.#seen.get(path);
    const replaced = found !== null && before !== undefined && found.czxid !== before.czxid;
    if (found === null || replaced) {
      if (before !== undefined) this.#event('deleted', path);
      this.#seen.delete(path);
      if (found === null) return;
    }
    this.#seen.set(path, found);
    if (before === undefined || replaced) {
      if (mode === 'emit') this.#event('created', path);
      await this.#list(path, mode);
    } else if (found.mzxid !== before.mzxid) this.#event('changed', path);
  }

  /** Reads czxid and mzxid and sets a watch. Only the root is watched while missing; child watches find new descendants. */
  async #stat(path: string): Promise<Seen | null> {
    const root = path === this.#path;
    const watcher = this.#watch(path, root ? 'exists' : 'data', () => this.#again(() => this.#refresh(path, 'emit')));
    const details = { path, request: { path, watch: true }, watcher };
    const call = root
      ? makeCall('exists', { ...details, map: ({ stat }) => stat })
      : makeCall('getData', { ...details, map: ({ stat }) => stat });
    try {
      const { czxid, mzxid } = await this.#connection.submit(call, { signal: this.#over.signal });
      return { czxid, mzxid };
    } catch (error) {
      if (!root) watcher.release?.();
      if (ZkError.is(error, 'NoNode')) return null;
      throw error;
    }
  }

  async #list(path: string, mode: 'silent' | 'emit'): Promise<void> {
    const watcher = this.#watch(path, 'children', ({ type }) => {
      // Only child changes matter here: the node's deletion is reported by its data watch.
      if (type !== 'children') return;
      if (!this.#recursive) this.#event('children', path);
      this.#again(() => this.#list(path, 'emit'));
    });
    const request = { path, watch: true };
    const call = makeCall('getChildren', { path, request, watcher, map: ({ children }) => toNames(children) });
    let names: string[];
    try {
      names = await this.#connection.submit(call, { signal: this.#over.signal });
    } catch (error) {
      watcher.release?.();
      // The node was deleted meanwhile, or its ACL denies reading.
      if (ZkError.is(error, 'NoNode') || ZkError.is(error, 'NoAuth')) return;
      throw error;
    }
    if (!this.#recursive) return;
    const children = names.map((name) => childPath(path, name));
    await Promise.all(children.filter((child) => !this.#seen.has(child)).map((child) => this.#refresh(child, mode)));
  }

  #watch(path: string, kind: OneShotKind, listener: WatchListener): Watcher {
    return this.#watchers.oneShot(wholeTree, path, kind, listener, this.#over.signal);
  }

  #again(step: () => Promise<void>): void {
    step().catch((error: unknown) => {
      // Expected when the watch is removed, the client closes, or an ACL now denies the read.
      if (!ZkError.is(error) && !this.#over.signal.aborted) throw error;
    });
  }

  #event(type: NodeEventType, path: string): void {
    const event: WatchEvent = { type, path, zxid: null };
    if (!this.#over.signal.aborted) this.#emit(event);
  }
}
