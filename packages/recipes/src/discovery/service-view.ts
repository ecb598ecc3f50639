// An up-to-date list of the instances of one service, and strategies to choose one.

import { checkOptions, kinds, ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import type { CachedNode } from '../caches/reading.ts';
import { TreeCache } from '../caches/tree-cache.ts';
import type { CacheChange } from '../caches/tree-copy.ts';
import { toError } from '../kernel/errors.ts';
import { checked, loopChecks, signalOf } from '../kernel/options.ts';
import type { CallSignal } from '../kernel/parents.ts';
import { nameOf } from '../kernel/paths.ts';
import { warn, warnStopped } from '../kernel/report.ts';
import { endOnAbort, withOutageTimeout } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { Notifier, Waiter, abortable } from '../kernel/waiter.ts';
import { matches } from './dubbo.ts';
import type { ProviderFilter } from './dubbo.ts';
import type { ServiceInstance, PayloadCodec } from './instance.ts';
import { decodeRegistration } from './registration.ts';

/** Load-balancing strategy of `pick`. `sticky` returns the same instance for as long as it exists. */
export type PickStrategy<P> =
  | 'roundRobin'
  | 'random'
  | 'sticky'
  | ((instances: readonly ServiceInstance<P>[]) => ServiceInstance<P> | null);

const defaultDownMs = 30_000;

const strategies = kinds.either(kinds.oneOf('roundRobin', 'random', 'sticky'), kinds.callback);

/** An up-to-date list of the instances of one service, see `services(…).of`. */
export class ServiceView<P> implements AsyncDisposable {
  /** Resolves once the list of instances has been read for the first time. Until then, the list is empty. */
  readonly ready: Promise<void>;
  readonly #zk: Client;
  readonly #path: string;
  readonly #cache: TreeCache;
  readonly #payloads: PayloadCodec<P> | undefined;
  readonly #filter: ProviderFilter;
  /** Instances by id, which is the name of their node. */
  readonly #instances = new Map<string, ServiceInstance<P>>();
  readonly #notifier = new Notifier();
  readonly #downUntil = new Map<string, number>();
  readonly #stop = new AbortController();
  readonly #done: Promise<void>;
  /** Resolves after the first attempt to read, also if that was denied. */
  readonly #started: Promise<void>;
  /** True once `#started` has resolved. Waiting for it would cost much more than a pick. */
  #isRead = false;
  /** Set while the service's node, or every one of its instances, is unreadable. */
  #denial: ZkError | null = null;
  /** The available instances, until one changes or a mark ends. */
  #listed: { readonly instances: readonly ServiceInstance<P>[]; readonly until: number } | null = null;
  #turn = 0;
  #last: string | null = null;
  /** Where `sticky` has last found its instance. */
  #stickyAt = 0;

  /** @internal */
  constructor(zk: Client, path: string, payloads?: PayloadCodec<P>, filter: ProviderFilter = {}) {
    this.#filter = filter;
    this.#zk = zk;
    this.#path = path;
    this.#payloads = payloads;
    this.#cache = new TreeCache(zk, path, { recursive: false }, 'skip');
    let isRead: () => void = () => undefined;
    const read = new Promise<void>((resolve) => (isRead = resolve));
    const following = this.#follow(isRead);
    this.#started = Promise.race([read, following.then(() => this.#cache.ready)]);
    this.ready = this.#started.then(() => {
      this.#isRead = true;
      this.#throwIfDenied();
    });
    this.ready.catch(() => undefined);
    this.#done = following.then(
      () => this.#notifier.finish(),
      (error: unknown) => this.#notifier.finish(this.#stop.signal.aborted ? null : toError(error)),
    );
  }

  /** Lists the instances that are not disabled, drained or marked as down. */
  instances(): ServiceInstance<P>[] {
    return [...this.#available()];
  }

  #available(): readonly ServiceInstance<P>[] {
    const now = this.#zk.clock.now();
    if (this.#listed !== null && now < this.#listed.until) return this.#listed.instances;
    const instances = [...this.#instances.values()]
      .filter(({ id, enabled }) => enabled !== false && (this.#downUntil.get(id) ?? -Infinity) <= now)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
    const until = [...this.#downUntil.values()].reduce(
      (first, end) => (end > now ? Math.min(first, end) : first),
      Infinity,
    );
    this.#listed = { instances, until };
    return instances;
  }

  /**
   * Chooses one of the instances; null when there is none.
   * @param strategy `roundRobin` by default
   * @throws NoAuth while instances exist and none is readable, or the error after which the view has ended
   */
  async pick(strategy: PickStrategy<P> = 'roundRobin', options: CallSignal = {}): Promise<ServiceInstance<P> | null> {
    const signal = signalOf('pick', options);
    checkOptions('pick', { strategy }, { strategy: strategies });
    signal?.throwIfAborted();
    if (!this.#isRead)
      await withOutageTimeout(this.#zk, this.#path, signal, (inner) => abortable(this.#started, inner));
    const { failure } = this.#notifier;
    if (failure !== null && !ZkError.is(failure, 'Closing')) throw failure;
    this.#throwIfDenied();
    const picked =
      typeof strategy === 'function' ? strategy(this.instances()) : this.#choose(strategy, this.#available());
    this.#last = picked?.id ?? null;
    return picked;
  }

  /**
   * Temporarily excludes an instance that you could not reach.
   * @param options `ttl` is the duration of the exclusion in milliseconds, 30 000 by default
   */
  markDown({ id }: Pick<ServiceInstance, 'id'>, options: { readonly ttl?: number } = {}): void {
    const { ttl = defaultDownMs } = checked('markDown', options, { ttl: kinds.limit });
    const now = this.#zk.clock.now();
    // An instance that has already left would keep its entry forever.
    for (const [other, until] of this.#downUntil) if (until <= now) this.#downUntil.delete(other);
    this.#downUntil.set(id, now + ttl);
    this.#listed = null;
  }

  /** Yields the service's instances now and after every change, until `signal` aborts. */
  changes(options: LoopOptions = {}): AsyncGenerator<readonly ServiceInstance<P>[], void> {
    const { signal } = checked('changes', options, loopChecks);
    return endOnAbort(options, this.#changes(signal));
  }

  async *#changes(signal: AbortSignal | undefined): AsyncGenerator<readonly ServiceInstance<P>[], void> {
    await abortable(this.#started, signal);
    this.#throwIfDenied();
    yield* this.#notifier.each(this.#zk, this.#path, signal, () => [this.instances()]);
  }

  /** Stops following the service. */
  async close(): Promise<void> {
    this.#stop.abort(new Error(`the view of ${this.#path} is closed`));
    await this.#cache.close();
    await this.#done;
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #throwIfDenied(): void {
    if (this.#denial !== null) throw this.#denial;
  }

  #choose(strategy: Exclude<PickStrategy<P>, (...args: never[]) => unknown>, instances: readonly ServiceInstance<P>[]) {
    if (instances.length === 0) return null;
    switch (strategy) {
      case 'roundRobin':
        return instances[this.#turn++ % instances.length];
      case 'random':
        return instances[Math.floor(this.#zk.clock.random() * instances.length)];
      case 'sticky':
        if (instances.at(this.#stickyAt)?.id !== this.#last)
          this.#stickyAt = Math.max(
            0,
            instances.findIndex(({ id }) => id === this.#last),
          );
        return instances[this.#stickyAt];
    }
  }

  async #follow(isRead: () => void): Promise<void> {
    await this.#cache.ready.catch((error: unknown) => {
      // The cache warns only of later failures, but a caller of `instances` need not await `ready`.
      if (!this.#stop.signal.aborted) warnStopped(this.#path, error);
      throw error;
    });
    using waiter = new Waiter(this.#zk, this.#path, this.#stop.signal);
    for await (const { changes, denial } of TreeCache.updatesOf(this.#cache)) {
      await abortable(Promise.all(changes.map((change) => this.#apply(change))), waiter.signal);
      this.#denial = denial;
      isRead();
      if (changes.length > 0) this.#notifier.notify();
    }
  }

  async #apply({ path, node }: CacheChange): Promise<void> {
    if (path === this.#path) return;
    const instance = node === null ? null : await this.#decode(nameOf(path), node);
    const id = nameOf(path);
    if (instance !== null) this.#instances.set(id, instance);
    else if (this.#instances.delete(id)) this.#downUntil.delete(id);
    this.#listed = null;
  }

  async #decode(name: string, { data, stat }: CachedNode): Promise<ServiceInstance<P> | null> {
    const instance = decodeRegistration(name, data, stat.ctime);
    if (instance === null || !matches(instance, this.#filter)) return null;
    if (this.#payloads === undefined || instance.payload === null) return instance as ServiceInstance<P>;
    try {
      const payload = await this.#payloads.decode(new TextEncoder().encode(JSON.stringify(instance.payload)));
      return { ...instance, payload: payload ?? null };
    } catch (error) {
      warn(`cannot decode the payload of ${this.#path}/${name}`, error);
      return null;
    }
  }
}
