// An up-to-date copy of a subtree. An event only says which node to read again. After a reconnect, servers do not replay
// missed events of a persistent watch, so the whole subtree is read again and compared.

import { kinds, ZkError } from '@corral/client/core';
import type { Client, Stat, WatchStream } from '@corral/client/core';
import { delayAfter } from '../kernel/backoff.ts';
import { namesIn } from '../kernel/children.ts';
import { toError } from '../kernel/errors.ts';
import { checkRecipe, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { join, nameOf, parentOf } from '../kernel/paths.ts';
import { warnStopped } from '../kernel/report.ts';
import { withoutTimeout, throwIfOffline } from '../kernel/scopes.ts';
import { endOnAbort } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { Notifier, Waiter, abortable, linkedTo, pause, watchesCanceled } from '../kernel/waiter.ts';

/** Options of a tree cache. */
export interface CacheOptions {
  /**
   * If true, caches the whole subtree; if false, only the node and its children.
   * @default true
   */
  readonly recursive?: boolean | undefined;
  /** Returns false for a node that is left out, together with everything below it. */
  readonly filter?: ((path: string) => boolean) | undefined;
  /**
   * `keep` caches the data and Stat of each node; `skip` caches only the Stat.
   * @default 'keep'
   */
  readonly data?: 'keep' | 'skip' | undefined;
  /**
   * Largest number of nodes. The cache fails when there are more.
   * @default 100_000
   */
  readonly maxNodes?: number | undefined;
}

/** A node in the cache. */
export interface CachedNode {
  /** Data of the node; empty if the cache skips it. */
  readonly data: Uint8Array;
  /** Metadata of the node. */
  readonly stat: Stat;
}

/** A change in the cache. */
export interface CacheChange {
  /** Kind of the change. `replaced`: the node was deleted and created again. */
  readonly type: 'added' | 'changed' | 'replaced' | 'removed';
  /** Path of the node. */
  readonly path: string;
  /** The new state; null for a removed node. */
  readonly node: CachedNode | null;
}

const defaultMaxNodes = 100_000;
const readsInFlightMax = 256;
const noData = new Uint8Array(0);

const known: Checks<CacheOptions> = {
  recursive: kinds.boolean,
  filter: kinds.callback,
  data: kinds.oneOf('keep', 'skip'),
  maxNodes: kinds.bound,
};

/** An up-to-date copy of a subtree, see `treeCache`. */
export class TreeCache implements AsyncDisposable {
  /** Root of the subtree. */
  readonly path: string;
  /** Resolves when the cache is complete for the first time; rejects when it cannot read the subtree. */
  readonly ready: Promise<void>;
  readonly #zk: Client;
  readonly #options: CacheOptions;
  readonly #nodes = new Map<string, CachedNode>();
  readonly #names = new Map<string, Set<string>>();
  readonly #notifier = new Notifier();
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  readonly #dirty = new Set<string>();
  /** Paths that each loop over `changes` has not seen yet. */
  readonly #unseen = new Set<Set<string>>();
  #mustScan = true;
  #isFresh = false;
  /** Until then, `ready` receives a failure. */
  #wasReady = false;
  /** Number of reconnects: data from an older connection may be outdated. */
  #resets = 0;

  /** @internal */
  constructor(zk: Client, path: string, options: CacheOptions = {}) {
    checkRecipe('a tree cache', { zk, path, options }, known);
    this.#zk = withoutTimeout(zk);
    this.path = path;
    this.#options = options;
    let settle: (error: Error | null) => void = () => undefined;
    this.ready = new Promise((resolve, reject) => {
      settle = (error) => (error === null ? resolve() : reject(error));
    });
    this.ready.catch(() => undefined);
    this.#done = this.#run(zk, () => settle(null)).then(
      () => this.#finish(null, settle),
      (error: unknown) => this.#finish(toError(error), settle),
    );
  }

  /** Earlier name of `ready`. @deprecated Use `ready`. */
  whenReady(signal?: AbortSignal): Promise<void> {
    return abortable(this.ready, signal);
  }

  /** True if the cache may be outdated, because there is no connection or watch, or missed changes are still being read. */
  get stale(): boolean {
    return !this.#isFresh || (this.#zk.state !== 'connected' && this.#zk.state !== 'readonly');
  }

  /** Number of nodes in the cache. */
  get size(): number {
    return this.#nodes.size;
  }

  /** Returns a node; null when it is not in the cache. */
  get(path: string): CachedNode | null {
    return this.#nodes.get(path) ?? null;
  }

  /** Returns the names of a node's children, sorted. */
  children(path: string): string[] {
    return [...(this.#names.get(path) ?? [])].sort();
  }

  /** Returns all nodes by path, parents before their children. */
  tree(): ReadonlyMap<string, CachedNode> {
    return new Map([...this.#nodes].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** Yields every cached node as `added`, then every change. Several changes of one node may arrive as one. */
  async *changes(options: LoopOptions = {}): AsyncGenerator<CacheChange, void> {
    for await (const batch of this.batches(options)) yield* batch;
  }

  /** Like `changes`, but yields simultaneous changes as one list. */
  async *batches(options: LoopOptions = {}): AsyncGenerator<readonly CacheChange[], void> {
    const signal = signalOf('batches', options);
    const known = new Map<string, Stat>();
    const unseen = new Set(this.#nodes.keys());
    this.#unseen.add(unseen);
    let isFirst = true;
    const poll = (): (readonly CacheChange[])[] => {
      const changes = this.#compare(known, unseen);
      if (changes.length === 0 && !isFirst) return [];
      isFirst = false;
      return [changes];
    };
    try {
      yield* endOnAbort(options, this.#notifier.each(this.#zk, this.path, signal, poll));
    } finally {
      this.#unseen.delete(unseen);
    }
  }

  /** Stops the cache. Its contents stay readable, but become outdated. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#done;
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #finish(error: Error | null, settle: (error: Error | null) => void): void {
    const failure = this.#stop.signal.aborted ? null : error;
    if (failure !== null) this.#isFresh = false;
    if (failure !== null && this.#wasReady) warnStopped(this.path, failure);
    settle(failure ?? new Error(`the cache of ${this.path} is closed`));
    this.#notifier.finish(failure);
  }

  async #run(caller: Client, ready: () => void): Promise<void> {
    throwIfOffline(caller, this.path);
    using waiter = new Waiter(this.#zk, this.path, this.#stop.signal);
    const stream = this.#zk.watch(this.path, { recursive: true, signal: waiter.signal });
    let failure: { readonly error: unknown } | null = null;
    const listening = this.#listen(stream, waiter).catch((error: unknown) => {
      failure = { error };
      waiter.notify();
    });
    try {
      await this.#pollUntil(stream.ready, waiter.signal, ready);
      for (;;) {
        if (failure !== null) throw (failure as { readonly error: unknown }).error;
        await this.#catchUp(waiter.signal);
        if (this.#isFresh) ready();
        this.#wasReady ||= this.#isFresh;
        this.#notifier.notify();
        if (this.#dirty.size === 0 && !this.#mustScan) await waiter.wait();
      }
    } finally {
      stream.close();
      await listening;
    }
  }

  /** While the server refuses the watch, scans at growing intervals. The cache is then usable, but `stale`. */
  async #pollUntil(watching: Promise<void>, signal: AbortSignal, ready: () => void): Promise<void> {
    using over = linkedTo(signal);
    const end = (): void => over.abort(watchesCanceled);
    watching.then(end, end);
    for (let round = 1; ; round++) {
      await pause(this.#zk, delayAfter(this.#zk, round, {}), over.signal).catch(() => undefined);
      // Replies keep their order, so this one shows that the watch is not merely waiting for a connection.
      if (!over.signal.aborted) await this.#zk.exists(this.path, { signal });
      if (over.signal.aborted) return await abortable(watching, signal);
      await this.#scan(signal);
      ready();
      this.#wasReady = true;
      this.#notifier.notify();
    }
  }

  async #listen(stream: WatchStream, waiter: Waiter): Promise<void> {
    for await (const { type, path } of stream) {
      if (type === 'reset') {
        this.#resets += 1;
        this.#mustScan = true;
        this.#isFresh = false;
      } else this.#dirty.add(path);
      waiter.notify();
    }
  }

  async #catchUp(signal: AbortSignal): Promise<void> {
    if (this.#mustScan) {
      this.#mustScan = false;
      const resets = this.#resets;
      await this.#scan(signal);
      this.#isFresh = resets === this.#resets;
    }
    const dirty = [...this.#dirty].filter((path) => this.#wants(path));
    this.#dirty.clear();
    await inParallel(dirty, async (path) => this.#apply(path, await this.#read(path, signal)));
  }

  /** Reads the whole subtree level by level, and drops the nodes that are gone. */
  async #scan(signal: AbortSignal): Promise<void> {
    const seen = new Set<string>();
    for (let level = [this.path]; level.length > 0;) {
      const next: string[] = [];
      await inParallel(level, async (path) => {
        const node = await this.#read(path, signal);
        this.#apply(path, node);
        if (node === null) return;
        seen.add(path);
        if (node.stat.numChildren === 0 || !this.#looksBelow(path)) return;
        for (const name of await namesIn(this.#zk, path, signal)) {
          const child = join(path, name);
          if (this.#wants(child)) next.push(child);
        }
      });
      level = next;
    }
    for (const path of [...this.#nodes.keys()]) {
      // Drop nodes that the scan did not find. One created meanwhile is read later, because of its watch event.
      if (!seen.has(path)) this.#apply(path, null);
    }
  }

  #looksBelow(path: string): boolean {
    return this.#options.recursive !== false || path === this.path;
  }

  #wants(path: string): boolean {
    if (path === this.path) return true;
    if (this.#options.recursive === false && parentOf(path) !== this.path) return false;
    return this.#options.filter?.(path) !== false && this.#wants(parentOf(path));
  }

  async #read(path: string, signal: AbortSignal): Promise<CachedNode | null> {
    try {
      if (this.#options.data !== 'skip') return await this.#zk.get(path, { signal });
      const stat = await this.#zk.exists(path, { signal });
      return stat === null ? null : { data: noData, stat };
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return null;
      throw error;
    }
  }

  #apply(path: string, node: CachedNode | null): void {
    for (const unseen of this.#unseen) unseen.add(path);
    if (node === null) {
      this.#nodes.delete(path);
      const siblings = this.#names.get(parentOf(path));
      if (siblings?.delete(nameOf(path)) === true && siblings.size === 0) this.#names.delete(parentOf(path));
      return;
    }
    const old = this.#nodes.get(path);
    if (old !== undefined && isOlder(node.stat, old.stat)) return;
    this.#nodes.set(path, node);
    if (this.#nodes.size > (this.#options.maxNodes ?? defaultMaxNodes)) {
      throw new RangeError(`the cache of ${this.path} would hold more than ${this.#nodes.size - 1} nodes (maxNodes)`);
    }
    if (path === this.path) return;
    const names = this.#names.get(parentOf(path));
    if (names === undefined) this.#names.set(parentOf(path), new Set([nameOf(path)]));
    else names.add(nameOf(path));
  }

  #compare(known: Map<string, Stat>, unseen: Set<string>): CacheChange[] {
    const changes: CacheChange[] = [];
    for (const path of unseen) {
      const old = known.get(path);
      const node = this.get(path);
      const type = changeOf(old, node?.stat);
      if (node === null) known.delete(path);
      else known.set(path, node.stat);
      if (type !== null) changes.push({ type, path, node });
    }
    unseen.clear();
    return changes;
  }
}

/** Compares zxids, because versions start again when a node is deleted and created again. */
const isOlder = (a: Stat, b: Stat): boolean => a.czxid < b.czxid || (a.czxid === b.czxid && a.mzxid < b.mzxid);

function changeOf(old: Stat | undefined, now: Stat | undefined): CacheChange['type'] | null {
  if (now === undefined) return old === undefined ? null : 'removed';
  if (old === undefined) return 'added';
  if (old.czxid !== now.czxid) return 'replaced';
  return old.mzxid === now.mzxid ? null : 'changed';
}

async function inParallel<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < items.length) await work(items[next++]);
  };
  await Promise.all(Array.from({ length: Math.min(readsInFlightMax, items.length) }, worker));
}

/**
 * Keeps a copy of a subtree up to date, until `close` or the end of `await using`. Reads from it need no request.
 * @example
 * await using flags = treeCache(zk, '/flags');
 * await flags.ready;
 * const isOn = flags.get('/flags/new-search') !== null;
 */
export const treeCache = (zk: Client, path: string, options: CacheOptions = {}): TreeCache =>
  new TreeCache(zk, path, options);
