// A token bucket that all processes share. The node has the remaining tokens and is refilled by the servers' clock. Each
// process takes a batch at a time, so most calls need no request.

import { checkOptions, kinds, ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { addToDrain } from '../kernel/client-internals.ts';
import { closeInTime } from '../kernel/cleanup.ts';
import { ConflictError } from '../kernel/errors.ts';
import { aclChecks, checkRecipe, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { withRetries } from '../kernel/scopes.ts';
import { ServerTime } from '../kernel/server-time.ts';
import { SharedState } from '../kernel/shared-state.ts';
import { storedFields } from '../kernel/stored-json.ts';
import { isAmbiguous, isLostRace } from '../kernel/transient.ts';
import { setAt } from '../kernel/versions.ts';
import { Waiter, abortable } from '../kernel/waiter.ts';

/** Options of a rate limiter. */
export interface RateLimiterOptions extends AclOption {
  /** Operations that are allowed within `interval`. */
  readonly limit: number;
  /** Length of the interval in milliseconds. */
  readonly interval: number;
  /**
   * Number of tokens that a process takes from the shared bucket in one request.
   * @default a tenth of `limit`
   */
  readonly batch?: number | undefined;
}

/** Argument of `rateLimiter`. */
export type RateLimiterInput = RateLimiterOptions;

interface Bucket {
  readonly tokens: number;
  /** Server time, in milliseconds since 1970, at which `tokens` was computed. */
  readonly at: number;
}

/** Tokens that a client has taken from the bucket and not used yet. */
interface Reserve extends Disposable {
  tokens: number;
}

const reserves = new SharedState<Reserve>(10_000);

const racePauseMs = 10;

const known: Checks<RateLimiterOptions> = {
  ...aclChecks,
  limit: kinds.positive,
  interval: kinds.positive,
  batch: kinds.most,
};

/** A rate limit for all processes together, see `rateLimiter`. */
export class RateLimiter implements AsyncDisposable {
  /** Path of the rate limiter. */
  readonly path: string;
  readonly #zk: Client;
  readonly #options: RateLimiterOptions;
  readonly #interval: number;
  readonly #batch: number;
  readonly #time: ServerTime;
  #queue: Promise<void> = Promise.resolve();

  /** @internal */
  constructor(zk: Client, path: string, options: RateLimiterOptions) {
    checkRecipe('a rate limiter', { zk, path, options }, known, ['limit', 'interval']);
    this.#zk = withRetries(zk);
    this.path = path;
    this.#options = options;
    this.#interval = options.interval;
    this.#batch = Math.max(1, options.batch ?? Math.floor(options.limit / 10));
    this.#time = ServerTime.at(zk, `${path}/clock`, options);
  }

  /**
   * Waits until `count` operations are allowed. Calls on this object are served in order.
   * @throws RangeError when `count` is larger than the limit
   */
  async acquire(count = 1, options: CallSignal = {}): Promise<void> {
    const signal = signalOf('acquire', options);
    checkOptions('this call', { count }, { count: kinds.most });
    if (count > this.#options.limit)
      throw new RangeError(`cannot acquire ${count} tokens of ${this.path}: the limit is ${this.#options.limit}`);
    const turn = this.#queue.then(() => this.#take(count, signal));
    this.#queue = turn.catch(() => undefined);
    await abortable(turn, signal);
  }

  /**
   * Returns true if `count` operations are allowed now, and counts them; otherwise returns false. It first waits for
   * earlier calls on this object, including `acquire`.
   */
  async tryAcquire(count = 1, options: CallSignal = {}): Promise<boolean> {
    const signal = signalOf('tryAcquire', options);
    checkOptions('this call', { count }, { count: kinds.most });
    const turn = this.#queue.then(() => this.#fill(count, signal));
    this.#queue = turn.then(
      () => undefined,
      () => undefined,
    );
    if ((await addToDrain(this.#zk, 'anything', abortable(turn, signal))) > 0) return false;
    return true;
  }

  /** Gives the unused tokens of this process back to the shared bucket. During an outage, they are dropped. */
  async close(): Promise<void> {
    await closeInTime(this.#zk, async (signal) => {
      await this.#queue;
      using reserve = this.#reserve();
      await this.#giveBack(reserve.state, signal);
    });
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #reserve(): Disposable & { readonly state: Reserve } {
    return reserves.borrow(this.#zk, this.#zk.fullPath(this.path), () => {
      // Tokens that cannot be returned only make the limit stricter.
      const reserve: Reserve = {
        tokens: 0,
        [Symbol.dispose]: () => void this.#giveBack(reserve).catch(() => undefined),
      };
      return reserve;
    });
  }

  async #giveBack(reserve: Reserve, signal?: AbortSignal): Promise<void> {
    const unused = reserve.tokens;
    reserve.tokens = 0;
    if (unused > 0) await this.#change(({ tokens }) => tokens + unused, 'done', signal);
  }

  async #take(count: number, signal?: AbortSignal): Promise<void> {
    using waiter = new Waiter(this.#zk, this.path, signal);
    for (;;) {
      const waitMs = await this.#fill(count, waiter.signal);
      if (waitMs === 0) return;
      const cancel = waiter.notifyAfter(waitMs);
      await waiter.wait();
      cancel();
    }
  }

  /** Takes tokens from this process's reserve, refilled from the shared bucket. Returns the ms to wait if short. */
  async #fill(count: number, signal?: AbortSignal): Promise<number> {
    signal?.throwIfAborted();
    using borrowed = this.#reserve();
    const reserve = borrowed.state;
    while (reserve.tokens < count) {
      let [got, short] = [0, 0];
      const take = ({ tokens }: Bucket): number => {
        // Another limiter of this client may have changed the reserve meanwhile.
        const missing = count - reserve.tokens;
        short = missing - tokens;
        got = missing <= 0 || short > 0 ? 0 : Math.max(missing, Math.min(Math.floor(tokens), this.#batch));
        return tokens - got;
      };
      await this.#change(take, 'again', signal);
      reserve.tokens += got;
      if (short > 0) return Math.ceil((short * this.#interval) / this.#options.limit);
    }
    reserve.tokens -= count;
    return 0;
  }

  /**
   * Updates the bucket by compare-and-set. After a lost reply, taking tokens is retried and returning them is not, so
   * tokens may be lost but the limit is never exceeded.
   */
  async #change(next: (bucket: Bucket) => number, inDoubt: 'again' | 'done', signal?: AbortSignal): Promise<void> {
    for (let round = 0; ; round++) {
      const now = await this.#time.atLeast();
      const read = await this.#read(now, signal);
      const tokens = next(read.bucket);
      if (read.version !== null && tokens === read.bucket.tokens) return;
      const data = JSON.stringify({ tokens: Math.min(tokens, this.#options.limit), at: read.bucket.at });
      try {
        const { acl = 'open' } = this.#options;
        if (read.version !== null) await setAt(this.#zk, this.path, data, { version: read.version, signal });
        else await this.#zk.create(this.path, data, { acl, parents: 'container', parentsAcl: acl, signal });
        return;
      } catch (error) {
        signal?.throwIfAborted();
        if (ZkError.is(error, 'OperationTimeout')) throw error;
        if (isAmbiguous(error) && inDoubt === 'done') return;
        if (!isAmbiguous(error) && !isLostRace(error)) throw error;
      }
      const pauseMs = this.#zk.clock.random() * racePauseMs * Math.min(round, 10);
      using waiter = new Waiter(this.#zk, this.path, signal);
      waiter.notifyAfter(pauseMs);
      await waiter.wait();
    }
  }

  async #read(
    now: number,
    signal?: AbortSignal,
  ): Promise<{ readonly bucket: Bucket; readonly version: number | null }> {
    const { limit } = this.#options;
    try {
      const { data, stat } = await this.#zk.get(this.path, { signal });
      const text = new TextDecoder().decode(data);
      // The limiter's node has no data yet: it was created only as a parent node. Start with a full token bucket.
      if (text === '') return { bucket: { tokens: limit, at: now }, version: stat.version };
      const { tokens, at } = parseBucket(text, this.path);
      const refilled = Math.min(limit, tokens + (Math.max(0, now - at) * limit) / this.#interval);
      return { bucket: { tokens: refilled, at: Math.max(now, at) }, version: stat.version };
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return { bucket: { tokens: limit, at: now }, version: null };
      throw error;
    }
  }
}

function parseBucket(text: string, path: string): Bucket {
  const { tokens, at } = storedFields(text, path);
  if (typeof tokens === 'number' && typeof at === 'number') return { tokens, at };
  throw new ConflictError(`${path} does not hold a rate limiter: expected JSON with "tokens" and "at"`);
}

/**
 * A rate limit for all processes together.
 * @example
 * const limiter = rateLimiter(zk, '/limits/mail', { limit: 100, interval: 60_000 });
 * await limiter.acquire();
 * await sendMail();
 */
export const rateLimiter = (zk: Client, path: string, options: RateLimiterInput): RateLimiter =>
  new RateLimiter(zk, path, options);
