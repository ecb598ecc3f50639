// Watches by path. A registration is a watcher id plus kind bits. A path with one watcher is a single number in a map,
// so a million watches need no objects.
//
// ZooKeeper has two tables: "data" (one-shot data and exists watches, persistent, recursive) and "child" (one-shot
// child watches, persistent). A change consults them in a fixed order, and notifies a connection at most once per
// table.

import { PathSet } from '@corral/protocol';
import { ShardedMap } from '../base/sharded-map.ts';

/** Kinds of registration, as bits. */
export const watchKinds = { data: 1, child: 2, persistent: 4, recursive: 8 } as const;
const { data, child, persistent, recursive } = watchKinds;
const allKinds = 15;
const dataTable = data | persistent | recursive;
const childTable = child | persistent;
const kindBits = 4;

/** Memory of a watch entry without its path, in bytes: measured, rounded up. */
const entryBytes = 100;
export const watchBytes = (pathLength: number): number => entryBytes + pathLength;
/** Entries of closed connections that are removed at the close, and when memory is full. */
export const swept = { atClose: 8, atLimit: 5000 } as const;
/**
 * The size above which a watcher's path list is compacted: 1.5 to 2.5 times that of its live entries. The factor varies by
 * watcher, or all clients that watch the same paths would compact during the same event.
 */
const listedBytesMax = ({ id, bytes }: Watcher): number => 16 * entryBytes + bytes * (1.5 + (id % 64) / 64);

/** The watches of one connection. It has its own id, since connection numbers may be reused before its cleanup. */
interface Watcher {
  readonly id: number;
  readonly connection: number;
  /** The connection is closed: the watcher gets no events and is not counted. */
  isGone: boolean;
  /** Paths in the order they were added, including stale ones and duplicates until `#compact`. */
  paths: string[];
  /** What `bytes` would be if all of `paths` were watched. */
  listedBytes: number;
  /** Number of watched paths. Never above `paths.length`. */
  pathCount: number;
  bytes: number;
  dataCount: number;
  count: number;
}

/** Several watchers of one path: kind bits by watcher id. */
class WatcherMap extends Map<number, number> {
  /** Number of this path's watchers that count as data watches. */
  dataCount = 0;
  /** The watched path. All its watchers list this one string. */
  path = '';
}

/** The watchers of a path. A single watcher is packed into the number `id << 4 | kinds`. */
type Watchers = number | WatcherMap;

export class WatchTable {
  readonly #byPath = new ShardedMap<Watchers>();
  readonly #byConnection = new Map<number, Watcher>();
  readonly #byId: (Watcher | undefined)[] = [];
  readonly #freeIds: number[] = [];
  /** Watchers whose connection is gone and whose entries are not all removed. */
  readonly #gone: Watcher[] = [];
  readonly #recursivePaths = new PathSet();
  /** Number of data watches (including exists, persistent and recursive), as the four-letter words count them. */
  dataCount = 0;
  /** Number of watches. A persistent watch counts twice: as a data watch and as a child watch. */
  count = 0;
  /** Estimated memory of all entries, in bytes. */
  bytes = 0;
  /** The part of `bytes` that was admitted without the reserve. It belongs to watch-limits.ts, but outlives a role. */
  admittedBytes = 0;
  /** The most that `bytes` has been since it last reached the limit. It belongs to watch-limits.ts too. */
  peakBytes = 0;
  /** Numbers of connections and of paths that have a data watch. */
  dataConnections = 0;
  dataPaths = 0;

  /** Number of watched paths. */
  get size(): number {
    return this.#byPath.size;
  }

  /** True if any child or persistent watch exists. Recursive watches get no child events. */
  get hasChildWatches(): boolean {
    return this.count > this.dataCount;
  }

  /** Adds kinds (bits of watchKinds) for a connection (a small non-negative number). */
  add(path: string, connection: number, kinds: number): void {
    const watcher = this.#byConnection.get(connection) ?? this.#addWatcher(connection);
    const watchers = this.#byPath.get(path);
    const before = this.#kinds(watchers, watcher.id);
    if (before !== (before | kinds)) this.#change(path, watcher, watchers, before, before | kinds);
  }

  #addWatcher(connection: number): Watcher {
    const id = this.#freeIds.pop() ?? this.#byId.length;
    const counts = { listedBytes: 0, pathCount: 0, bytes: 0, dataCount: 0, count: 0 };
    const watcher: Watcher = { id, connection, isGone: false, paths: [], ...counts };
    this.#byId[id] = watcher;
    this.#byConnection.set(connection, watcher);
    return watcher;
  }

  /** Removes a connection's watches of the given kinds from `path`. Returns false if it had none of them. */
  remove(path: string, connection: number, kinds: number): boolean {
    const watcher = this.#byConnection.get(connection);
    const before = this.kindsOf(path, connection);
    if (watcher === undefined || (before & kinds) === 0) return false;
    this.#set(path, watcher, before & ~kinds);
    return true;
  }

  kindsOf(path: string, connection: number): number {
    const watcher = this.#byConnection.get(connection);
    return watcher === undefined ? 0 : this.#kinds(this.#byPath.get(path), watcher.id);
  }

  #kinds(watchers: Watchers | undefined, id: number): number {
    if (watchers === undefined) return 0;
    if (typeof watchers !== 'number') return watchers.get(id) ?? 0;
    return watchers >>> kindBits === id ? watchers & allKinds : 0;
  }

  /** Memory of a connection's entries, in bytes. */
  bytesOf(connection: number): number {
    return this.#byConnection.get(connection)?.bytes ?? 0;
  }

  /** Number of a connection's watches, in which a persistent watch counts twice. */
  countOf(connection: number): number {
    return this.#byConnection.get(connection)?.count ?? 0;
  }

  /** Forgets a connection. Its entries are removed by `sweep`: there may be a million. */
  removeConnection(connection: number): void {
    const watcher = this.#byConnection.get(connection);
    if (watcher === undefined) return;
    this.#byConnection.delete(connection);
    watcher.isGone = true;
    this.count -= watcher.count;
    this.dataCount -= watcher.dataCount;
    if (watcher.dataCount > 0) this.dataConnections--;
    this.#gone.push(watcher);
  }

  /** Removes up to `entriesMax` entries of closed connections. False if some are left. */
  sweep(entriesMax: number): boolean {
    let left = entriesMax;
    for (let watcher = this.#gone.at(-1); watcher !== undefined; watcher = this.#gone.at(-1)) {
      while (watcher.paths.length > 0) {
        if (left-- <= 0) return false;
        this.#set(watcher.paths.pop()!, watcher, 0);
      }
      this.#gone.pop();
      this.#byId[watcher.id] = undefined;
      this.#freeIds.push(watcher.id);
    }
    return true;
  }

  /** False if no change at `path` can fire a watch. */
  concerns(path: string): boolean {
    return this.#recursivePaths.size > 0 || this.#byPath.has(path);
  }

  /** Fires a creation or data change: watchers of the path first, then recursive watchers of its ancestors. */
  fireData(path: string, deliver: (connection: number) => void): void {
    this.#fire(path, dataTable, undefined, deliver);
  }

  /** Fires a deletion: data watchers first, then the child watchers that were not notified yet. */
  fireDeleted(path: string, deliver: (connection: number) => void): void {
    if (this.#byPath.size === 0) return;
    const alreadyNotified = new Set<number>();
    this.#fire(path, dataTable, alreadyNotified, deliver);
    if (this.hasChildWatches) this.#fire(path, childTable, alreadyNotified, deliver);
  }

  /** Fires the child watches on `path`. */
  fireChildren(path: string, deliver: (connection: number) => void): void {
    this.#fire(path, childTable, undefined, deliver);
  }

  #fire(
    path: string,
    table: number,
    alreadyNotified: Set<number> | undefined,
    deliver: (connection: number) => void,
  ): void {
    if (this.#byPath.size === 0) return;
    const watchers = this.#byPath.get(path);
    const above = table === dataTable && this.#recursivePaths.size > 0;
    if (watchers === undefined && !above) return;
    const notified = alreadyNotified ?? (above ? new Set<number>() : undefined);
    if (watchers !== undefined) this.#fireAt(path, watchers, table, notified, deliver);
    if (above) this.#fireAbove(path, notified!, deliver);
  }

  #fireAt(
    path: string,
    watchers: Watchers,
    table: number,
    notified: Set<number> | undefined,
    deliver: (connection: number) => void,
  ): void {
    const notify = (id: number, kinds: number): void => {
      const watcher = this.#byId[id];
      if ((kinds & table) === 0 || watcher === undefined || watcher.isGone) return;
      const oneShot = table & (data | child);
      if ((kinds & oneShot) !== 0) this.#set(path, watcher, kinds & ~oneShot);
      if (notified?.has(id)) return;
      notified?.add(id);
      deliver(watcher.connection);
    };
    if (typeof watchers === 'number') notify(watchers >>> kindBits, watchers & allKinds);
    else watchers.forEach((kinds, id) => notify(id, kinds)); // safe: entries are only removed meanwhile
  }

  #fireAbove(path: string, notified: Set<number>, deliver: (connection: number) => void): void {
    const notify = (id: number, kinds: number): void => {
      const watcher = this.#byId[id];
      if ((kinds & recursive) === 0 || notified.has(id) || watcher === undefined || watcher.isGone) return;
      notified.add(id);
      deliver(watcher.connection);
    };
    for (let at = this.#recursivePaths.covering(path); at !== undefined; at = at.above) {
      if (at.path.length === path.length) continue;
      const watchers = this.#byPath.get(at.path);
      if (typeof watchers === 'number') notify(watchers >>> kindBits, watchers & allKinds);
      else for (const [id, kinds] of watchers ?? []) notify(id, kinds);
    }
  }

  #set(path: string, watcher: Watcher, kinds: number): void {
    const watchers = this.#byPath.get(path);
    const before = this.#kinds(watchers, watcher.id);
    if (before !== kinds) this.#change(path, watcher, watchers, before, kinds);
  }

  #change(path: string, watcher: Watcher, watchers: Watchers | undefined, before: number, kinds: number): void {
    this.#countChange(path, watcher, before, kinds);
    this.#store(path, watchers, watcher.id, kinds, isIn(dataTable, kinds) - isIn(dataTable, before));
    if (before !== 0 && kinds !== 0) return;
    const added = kinds === 0 ? -1 : 1;
    const bytes = added * watchBytes(path.length);
    watcher.pathCount += added;
    watcher.bytes += bytes;
    this.bytes += bytes;
    if (added > 0) watcher.listedBytes += bytes;
    if (added > 0) watcher.paths.push(typeof watchers === 'object' ? watchers.path : path);
    else if (!watcher.isGone && watcher.listedBytes > listedBytesMax(watcher)) this.#compact(watcher);
  }

  /** Removes stale and duplicate paths. A Set would avoid this, but would more than double the memory per entry. */
  #compact(watcher: Watcher): void {
    if (watcher.paths.length === watcher.pathCount) return;
    const isWatched = (path: string): boolean => this.#kinds(this.#byPath.get(path), watcher.id) !== 0;
    watcher.paths = [...new Set(watcher.paths)].filter(isWatched);
    watcher.listedBytes = watcher.bytes;
  }

  #store(path: string, watchers: Watchers | undefined, id: number, kinds: number, dataAdded: number): void {
    const packed = id * 16 + kinds;
    const hadData = hasData(watchers);
    let now: Watchers | undefined = watchers;
    if (watchers === undefined) now = packed;
    else if (typeof watchers !== 'number') {
      watchers.dataCount += dataAdded;
      if (kinds !== 0) watchers.set(id, kinds);
      else if (watchers.delete(id) && watchers.size === 0) now = undefined;
    } else if (watchers >>> kindBits !== id) {
      const several = new WatcherMap([[watchers >>> kindBits, watchers & allKinds], [id, kinds]]); // prettier-ignore
      several.dataCount = dataAdded + ((watchers & dataTable) !== 0 ? 1 : 0);
      several.path = path;
      now = several;
    } else now = kinds === 0 ? undefined : packed;
    if (now === undefined) this.#byPath.delete(path);
    else if (now !== watchers) this.#byPath.set(path, now);
    if (dataAdded !== 0) this.dataPaths += (hasData(now) ? 1 : 0) - (hadData ? 1 : 0);
  }

  #countChange(path: string, watcher: Watcher, before: number, after: number): void {
    if (((before ^ after) & recursive) !== 0) {
      if ((after & recursive) !== 0) this.#recursivePaths.add(path);
      else this.#recursivePaths.delete(path);
    }
    const dataAdded = isIn(dataTable, after) - isIn(dataTable, before);
    const added = dataAdded + isIn(childTable, after) - isIn(childTable, before);
    const hadData = watcher.dataCount > 0;
    watcher.count += added;
    watcher.dataCount += dataAdded;
    if (watcher.isGone) return;
    this.count += added;
    this.dataCount += dataAdded;
    if (hadData !== watcher.dataCount > 0) this.dataConnections += hadData ? -1 : 1;
  }

  /** Iterates over all registered watches. */
  *all(): IterableIterator<{ readonly path: string; readonly connection: number; readonly kinds: number }> {
    for (const [path, watchers] of this.#byPath)
      for (const [id, kinds] of entriesOf(watchers)) {
        const watcher = this.#byId[id];
        if (watcher?.isGone === false) yield { path, connection: watcher.connection, kinds };
      }
  }

  /** Data-table registrations by connection, for `wchc`. Lazy, so that a caller can spread the work over turns. */
  *dataWatchesByConnection(): IterableIterator<{ connection: number; paths: Iterable<string> }> {
    for (const watcher of this.#byConnection.values())
      if (watcher.dataCount > 0) yield { connection: watcher.connection, paths: this.#dataPathsOf(watcher) };
  }

  *#dataPathsOf(watcher: Watcher): Iterable<string> {
    this.#compact(watcher);
    const { paths } = watcher;
    // Fast path: if all of the connection's paths have a data watch, none has to be looked up.
    const isEach = (): boolean =>
      watcher.paths === paths && paths.length === watcher.pathCount && watcher.dataCount === watcher.pathCount;
    for (const path of paths)
      if (isEach() || (this.#kinds(this.#byPath.get(path), watcher.id) & dataTable) !== 0) yield path;
  }

  /** Data-table registrations, path by path, for `wchp`. */
  *dataWatches(): IterableIterator<{ path: string; connections: number[] }> {
    for (const [path, watchers] of this.#byPath) {
      const connections: number[] = [];
      for (const [id, kinds] of entriesOf(watchers)) {
        const watcher = this.#byId[id];
        if ((kinds & dataTable) !== 0 && watcher?.isGone === false) connections.push(watcher.connection);
      }
      if (connections.length > 0) yield { path, connections };
    }
  }
}

/** Returns 1 if the watch kinds in the bit mask `kinds` overlap those of `table`, otherwise 0. */
const isIn = (table: number, kinds: number): number => ((kinds & table) === 0 ? 0 : 1);

const hasData = (watchers: Watchers | undefined): boolean => {
  if (watchers === undefined) return false;
  return typeof watchers === 'number' ? (watchers & dataTable) !== 0 : watchers.dataCount > 0;
};

const entriesOf = (watchers: Watchers): Iterable<[number, number]> =>
  typeof watchers === 'number' ? [[watchers >>> kindBits, watchers & allKinds]] : watchers;
