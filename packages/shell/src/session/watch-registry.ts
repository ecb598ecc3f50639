// Tracks the shell's active watches, so that `removewatches` can print the same events as zkCli.

import type { WatchEvent } from '@corral/client/core';

export type WatchKind = 'data' | 'children' | 'persistent' | 'persistentRecursive';
type Event = Pick<WatchEvent, 'type' | 'path'>;

/** Watches that an event removes. Persistent watches stay. */
const consumedBy: Readonly<Record<WatchEvent['type'], readonly WatchKind[]>> = {
  created: ['data'],
  changed: ['data'],
  deleted: ['data', 'children'],
  children: ['children'],
  reset: [],
};

const removedWords: Readonly<Record<WatchKind, string>> = {
  children: 'ChildWatchRemoved',
  data: 'DataWatchRemoved',
  persistent: 'PersistentWatchRemoved',
  persistentRecursive: 'PersistentWatchRemoved',
};
const order: readonly WatchKind[] = ['children', 'data', 'persistent', 'persistentRecursive'];

export class WatchBook {
  readonly #kinds = new Map<string, Set<WatchKind>>();

  add(path: string, kind: WatchKind): void {
    const kinds = this.#kinds.get(path);
    if (kinds === undefined) this.#kinds.set(path, new Set([kind]));
    else kinds.add(kind);
  }

  fired(event: Event): void {
    for (const kind of consumedBy[event.type]) this.#kinds.get(event.path)?.delete(kind);
  }

  has(path: string, wanted: readonly WatchKind[]): boolean {
    return wanted.some((kind) => this.#kinds.get(path)?.has(kind));
  }

  /** Removes these kinds of watch from a path, and returns the event types to print. */
  remove(path: string, wanted: readonly WatchKind[]): string[] {
    const kinds = this.#kinds.get(path);
    const gone = order.filter((kind) => wanted.includes(kind) && kinds?.delete(kind));
    return [...new Set(gone.map((kind) => removedWords[kind]))];
  }
}
