// The watches of a client. Servers keep them per connection, so the client sets them again after a reconnect, from this
// registry. Paths here are the server's, chroot included.

import { eventTypes, parentPath } from '@corral/protocol';
import type { EventType } from '@corral/protocol';
import type { Root } from '../data/chroot.ts';

/**
 * Change of a node: created, deleted, its data changed, or its list of children.
 */
export type NodeEventType = 'created' | 'deleted' | 'changed' | 'children';
/** A change of a node, or `reset`: events may have been missed while there was no connection, so read again. */
export type WatchEventType = NodeEventType | 'reset';

/** An event of a watch. It says what happened, but does not carry the data. */
export interface WatchEvent {
  /** Kind of the change. */
  readonly type: WatchEventType;
  /** Node that changed. */
  readonly path: string;
  /** Zxid of the change; null when the server does not send it (before 3.9, and after a reconnect). */
  readonly zxid: bigint | null;
}
/** Receives the events of a watch. */
export type WatchListener = (event: WatchEvent) => void;

/** `exists` is a data watch on a node that was missing. */
export type OneShotKind = 'data' | 'exists' | 'children';
/** Kind of persistent watch: for one node and its list of children, or for a whole subtree. */
export type PersistentKind = 'persistent' | 'persistentRecursive';

export interface Watcher {
  readonly path: string;
  /** An `exists` watch that found its node becomes a `data` watch. */
  kind: OneShotKind | PersistentKind;
  readonly listener: WatchListener;
  /** Chroot and scope prefix, which is stripped from event paths before the listener sees them. */
  readonly root: Root;
  /**
   * True once the server has confirmed a persistent watch. Until then, a reconnect retries addWatch instead of
   * restoring it.
   */
  armed: boolean;
  /** Detaches the watcher from its signal. Called when it is removed, or has fired as a one-shot watch. */
  release: (() => void) | null;
  /** Only on a persistent watch that merely supplements a standard one. Called when `dropSupplements` removes it. */
  readonly onDropped?: () => void;
}

/** Calls back when the watcher is removed, or has fired as a one-shot watch. */
export function afterRelease(watcher: Watcher, callback: () => void): void {
  const { release } = watcher;
  watcher.release = () => {
    release?.();
    callback();
  };
}

/** Watched paths by kind of watch, to send in setWatches after a reconnect. */
export interface Rearm {
  readonly data: string[];
  readonly exists: string[];
  readonly children: string[];
  readonly persistent: string[];
  readonly persistentRecursive: string[];
}

const eventNames: Readonly<Record<EventType, NodeEventType>> = {
  [eventTypes.nodeCreated]: 'created',
  [eventTypes.nodeDeleted]: 'deleted',
  [eventTypes.nodeDataChanged]: 'changed',
  [eventTypes.nodeChildrenChanged]: 'children',
};
export const eventNameOf = (type: number): NodeEventType | undefined => eventNames[type as EventType];

/** The kinds of one-shot watch that each event type triggers and removes. */
const consumedBy: Readonly<Record<NodeEventType, readonly OneShotKind[]>> = {
  created: ['data', 'exists'],
  changed: ['data', 'exists'],
  deleted: ['data', 'exists', 'children'],
  children: ['children'],
};

type Table = Map<string, Set<Watcher>>;

function removeFrom(table: Table, watcher: Watcher): boolean {
  const watchers = table.get(watcher.path);
  if (watchers?.delete(watcher) !== true) return false;
  if (watchers.size === 0) table.delete(watcher.path);
  return true;
}

export class WatchRegistry {
  readonly #tables: Readonly<Record<Watcher['kind'], Table>> = {
    data: new Map(),
    exists: new Map(),
    children: new Map(),
    persistent: new Map(),
    persistentRecursive: new Map(),
  };

  /** Watchers whose read requests are in flight: the server may have set their watches already. */
  readonly #awaited: Table = new Map();
  /** Watchers of children that have met a recursive watch on their node. In ZooKeeper 3.6 to 3.8, that replaces theirs. */
  readonly #besideRecursive = new WeakSet<Watcher>();

  get size(): number {
    let count = 0;
    for (const table of Object.values(this.#tables)) for (const watchers of table.values()) count += watchers.size;
    return count;
  }

  /** The same listener on the same path and kind counts once, however often it is registered. */
  add(watcher: Watcher): void {
    this.unexpect(watcher);
    const table = this.#tables[watcher.kind];
    const watchers = table.get(watcher.path);
    if (watchers === undefined) table.set(watcher.path, new Set([watcher]));
    else if (![...watchers].some(({ listener }) => listener === watcher.listener)) watchers.add(watcher);
    else watcher.release?.();
    if (!this.#tables.persistentRecursive.has(watcher.path)) return;
    for (const other of this.#tables.children.get(watcher.path) ?? []) this.#besideRecursive.add(other);
  }

  includes(watcher: Watcher): boolean {
    return this.#tables[watcher.kind].get(watcher.path)?.has(watcher) === true;
  }

  /** Registers a watcher whose read was sent. */
  expect(watcher: Watcher): void {
    this.#awaited.set(watcher.path, (this.#awaited.get(watcher.path) ?? new Set<Watcher>()).add(watcher));
  }

  /** Forgets the watcher of a read that failed or was canceled. Returns false if it was not pending. */
  unexpect(watcher: Watcher): boolean {
    return removeFrom(this.#awaited, watcher);
  }

  /** Removes a watcher. False when it was not registered. */
  remove(watcher: Watcher): boolean {
    return removeFrom(this.#tables[watcher.kind], watcher);
  }

  /** Removes all watchers of these kinds from a path and returns their number. */
  removeAll(path: string, kinds: readonly Watcher['kind'][]): number {
    let count = 0;
    for (const kind of kinds) {
      count += this.#tables[kind].get(path)?.size ?? 0;
      this.#tables[kind].delete(path);
    }
    return count;
  }

  /** True if the path has a watcher of these kinds, either registered or waiting for the reply to its read. */
  has(path: string, kinds: readonly Watcher['kind'][]): boolean {
    if (kinds.some((kind) => this.#tables[kind].has(path))) return true;
    return this.awaitedAt(path, kinds).length > 0;
  }

  /** The watchers that `has` counts. */
  at(path: string, kinds: readonly Watcher['kind'][]): Watcher[] {
    const registered = kinds.flatMap((kind) => [...(this.#tables[kind].get(path) ?? [])]);
    return [...registered, ...this.awaitedAt(path, kinds)];
  }

  /** Includes those that no server has confirmed yet. */
  persistentAt(path: string): Watcher[] {
    return [...(this.#tables.persistent.get(path) ?? []), ...(this.#tables.persistentRecursive.get(path) ?? [])];
  }

  awaitedAt(path: string, kinds: readonly Watcher['kind'][]): Watcher[] {
    return [...(this.#awaited.get(path) ?? [])].filter(({ kind }) => kinds.includes(kind));
  }

  /** The watchers that an event fires. One-shot watchers are removed. */
  take(type: NodeEventType, path: string): Watcher[] {
    const taken: Watcher[] = [];
    for (const kind of consumedBy[type]) {
      taken.push(...(this.#tables[kind].get(path) ?? []));
      this.#tables[kind].delete(path);
    }
    taken.push(...(this.#tables.persistent.get(path) ?? []));
    if (type !== 'children') this.#addRecursive(path, taken);
    return taken;
  }

  /** Removes and returns the watchers of the parent's children that may hear of this event only through a recursive watch. */
  takeAbove(type: NodeEventType, path: string): Watcher[] {
    if (this.#tables.children.size === 0 || (type !== 'created' && type !== 'deleted') || path === '/') return [];
    const watchers = [...(this.#tables.children.get(parentPath(path)) ?? [])];
    return watchers.filter((watcher) => this.#besideRecursive.has(watcher) && this.remove(watcher));
  }

  #addRecursive(path: string, taken: Watcher[]): void {
    const table = this.#tables.persistentRecursive;
    if (table.size === 0) return;
    for (let base = path; ; base = base.slice(0, base.lastIndexOf('/'))) {
      taken.push(...(table.get(base === '' ? '/' : base) ?? []));
      if (base === '' || base === '/') return;
    }
  }

  /** Returns the persistent watchers that a server has confirmed. After a reconnect, they may have missed events. */
  armedPersistent(): Watcher[] {
    const armed: Watcher[] = [];
    for (const kind of ['persistent', 'persistentRecursive'] as const) {
      for (const watchers of this.#tables[kind].values()) armed.push(...[...watchers].filter((w) => w.armed));
    }
    return armed;
  }

  /** Removes the confirmed watchers that only supplement another, which are not worth a connection. */
  dropSupplements(): void {
    for (const watcher of this.armedPersistent()) {
      if (watcher.onDropped === undefined) continue;
      this.remove(watcher);
      watcher.onDropped();
    }
  }

  rearm(): Rearm {
    const pathsOf = (kind: PersistentKind): string[] =>
      [...this.#tables[kind]].filter(([, watchers]) => [...watchers].some((w) => w.armed)).map(([path]) => path);
    return {
      data: [...this.#tables.data.keys()],
      exists: [...this.#tables.exists.keys()],
      children: [...this.#tables.children.keys()],
      persistent: pathsOf('persistent'),
      persistentRecursive: pathsOf('persistentRecursive'),
    };
  }
}
