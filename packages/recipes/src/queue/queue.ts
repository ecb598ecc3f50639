// A work queue with at-least-once delivery. Items have priorities, can be delayed, can have a key
// that prevents duplicates, and become dead letters after too many attempts.
//
//   <path>/items      one node for each item, ordered by priority and arrival; see shards.ts for items-N
//   <path>/taken      an ephemeral node for each item that a consumer has
//   <path>/keys       keys of the items in the queue
//   <path>/dead       dead letters
//   <path>/producers  last write of each producer, see producer.ts
//   <path>/idle       an ephemeral node for each worker that stands by, see standby.ts

import { checkOptions, json, kinds } from '@corral/client/core';
import type { Client, Codec, OptionCheck } from '@corral/client/core';
import { retryChecks } from '../kernel/backoff.ts';
import type { RetryOptions } from '../kernel/backoff.ts';
import { addToDrain } from '../kernel/client-internals.ts';
import type { HoldOptions } from '../kernel/hold.ts';
import { aclChecks, checkRecipe, checked, holdChecks, loopChecks, signalChecks, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { isAbortOf } from '../kernel/report.ts';
import { withRetries, withoutTimeout } from '../kernel/scopes.ts';
import { ServerTime } from '../kernel/server-time.ts';
import { endOnAbort } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { abortable, linkedTo } from '../kernel/waiter.ts';
import { cancelItem } from './cancel.ts';
import type { CancelOutcome } from './cancel.ts';
import type { QueueContext } from './claim.ts';
import { countItems } from './count.ts';
import { readDeadLetters } from './dead-letters.ts';
import type { DeadLetter } from './dead-letters.ts';
import { ErrorTexts } from './error-texts.ts';
import { findItem } from './find.ts';
import type { FoundItem } from './find.ts';
import { Intake } from './intake.ts';
import { checkItemSizes } from './item-size.ts';
import { encodeEnvelope, isId, isPriority, itemBase } from './item.ts';
import { QueueLayout } from './layout.ts';
import type { Message } from './message.ts';
import { waitingItems } from './peek.ts';
import type { WaitingItem } from './peek.ts';
import { chooseShard } from './shards.ts';
import { Worker } from './worker.ts';

/** How consumers handle failures and stops. Options of `consume` and `process` override those of the queue. */
export interface WorkerOptions<T = unknown> extends RetryOptions {
  /**
   * Milliseconds that running handlers have to finish after `drain` or `signal` aborts. Then their items return to the
   * queue.
   * @default 25_000, which after the `signal` of `consume` starts when the body of the loop has ended
   */
  readonly stopTimeout?: number | undefined;
  /**
   * Milliseconds that one attempt at an item may take. Then the message's `signal` aborts, the attempt counts as failed,
   * and `process` no longer waits for that handler.
   * @default Infinity
   */
  readonly jobTimeout?: number | undefined;
  /**
   * Set it if handlers give up only by throwing. Otherwise a handler that returns after `signal` has aborted may be
   * unfinished, so its item goes back to the queue.
   * @default false
   */
  readonly ackAfterAbort?: boolean | undefined;
  /**
   * Receives each error of the handler or the codec, failed acknowledgements and timeouts. Without it, they become
   * process warnings. `message` is null if the codec rejected the item, or it is too large to claim.
   */
  onError?(this: void, error: unknown, message: Message<T> | null): unknown;
}

/** Options of a queue. */
export interface QueueOptions<T> extends AclOption, HoldOptions, WorkerOptions<T> {
  /**
   * Format of the items.
   * @default json()
   */
  readonly codec?: Codec<T> | undefined;
  /**
   * Deliveries after which this consumer makes an item a dead letter.
   * @default 5
   */
  readonly maxAttempts?: number | undefined;
  /**
   * Largest number of items in one shard. Further ones are refused with a QueueFullError. Concurrent puts can exceed it,
   * up to about 55,000 items.
   * @default 10_000
   */
  readonly maxItems?: number | undefined;
  /**
   * Number of nodes to spread the items over, for long queues. It only tells a producer where to write: consumers read
   * all shards that exist.
   * @default the first shard that exists, or else one
   */
  readonly shards?: number | undefined;
}

/** Options of `put` and `add`. */
export interface QueuePutOptions extends CallSignal {
  /**
   * Priority from 0 to 999; smaller numbers are delivered first.
   * @default 100
   */
  readonly priority?: number | undefined;
  /** Milliseconds, by the servers' clock, before the item is delivered. */
  readonly delay?: number | undefined;
  /** Prevents duplicates: while an item with this key is in the queue, no other one is added. */
  readonly key?: string | undefined;
}

/** Options of `consume` and `process`. */
export interface ConsumeOptions extends LoopOptions {
  /**
   * Items to process at the same time.
   * @default 1
   */
  readonly concurrency?: number | undefined;
  /**
   * Stops gracefully: no new item is taken, and running handlers may finish within `stopTimeout`. `signal` cancels them
   * instead, also during a drain.
   */
  readonly drain?: AbortSignal | undefined;
}

/** Options of `peek`. */
export interface PeekOptions extends CallSignal {
  /**
   * Largest number of items to return.
   * @default Infinity
   */
  readonly limit?: number | undefined;
}

const defaults = { maxAttempts: 5, maxItems: 10_000, priority: 100 } as const;

const workerChecks: Checks<WorkerOptions> = {
  ...retryChecks,
  stopTimeout: kinds.limit,
  jobTimeout: kinds.bound,
  ackAfterAbort: kinds.boolean,
  onError: kinds.callback,
};
const known: Checks<QueueOptions<unknown>> = {
  ...aclChecks,
  ...holdChecks,
  ...workerChecks,
  codec: kinds.codec,
  maxAttempts: kinds.count,
  maxItems: kinds.count,
  shards: kinds.count,
};
const putAllChecks: Checks<Omit<QueuePutOptions, 'key'>> = {
  ...signalChecks,
  priority: { ...kinds.count, expected: 'an integer from 0 to 999', accepts: isPriority },
  delay: kinds.delay,
};
const putChecks: Checks<QueuePutOptions> = { ...putAllChecks, key: kinds.text };
const consumeChecks: Checks<ConsumeOptions & WorkerOptions> = {
  ...loopChecks,
  ...workerChecks,
  concurrency: kinds.count,
  drain: kinds.signal,
};
const peekChecks: Checks<PeekOptions> = { ...signalChecks, limit: kinds.most };
const idCheck: OptionCheck = { expected: 'the id of an item, which is a UUID in lower case', accepts: isId };

/** A work queue with at-least-once delivery, see `queue`. */
export class Queue<T> {
  /** Path of the queue. */
  readonly path: string;
  readonly #caller: Client;
  readonly #zk: Client;
  readonly #codec: Codec<T>;
  readonly #options: QueueOptions<T>;
  readonly #layout: QueueLayout;
  /** Estimates the servers' clock for delayed `put` calls. Its requests use the client's call timeout. */
  readonly #time: ServerTime;
  readonly #context: QueueContext;
  readonly #intake: Intake;

  /** @internal */
  constructor(zk: Client, path: string, options: QueueOptions<T> = {}) {
    checkRecipe('a queue', { zk, path, options }, known as Checks<QueueOptions<T>>);
    this.#caller = zk;
    this.#zk = withRetries(zk);
    this.path = path;
    this.#options = options;
    this.#codec = options.codec ?? json<T>();
    this.#layout = new QueueLayout(path);
    // The queue's root may have the application's data or ACL, so the time is read by writing to another node.
    this.#time = ServerTime.at(zk, this.#layout.producers, options);
    const inBackground = withoutTimeout(zk);
    const time = ServerTime.at(inBackground, this.#layout.producers, options);
    const { acl = 'open', maxAttempts = defaults.maxAttempts, onSuspend } = options;
    const errorTexts = new ErrorTexts(inBackground, this.#layout);
    this.#context = { zk: inBackground, layout: this.#layout, acl, maxAttempts, onSuspend, time, errorTexts };
    const { shards, maxItems = defaults.maxItems } = options;
    this.#intake = new Intake(zk, { layout: this.#layout, acl, shards, maxItems });
  }

  /**
   * Adds an item, exactly once even if the connection breaks.
   * @returns false when the queue has an item with the same key, or has the key and cannot be read to find out
   * @throws QueueFullError when the queue has reached `maxItems`
   */
  async put(value: T, options: QueuePutOptions = {}): Promise<boolean> {
    const ids = await addToDrain(this.#zk, 'requests', this.#add([value], checked('put', options, putChecks)));
    return ids.length > 0;
  }

  /** Adds several items, in order, either all or none. */
  async putAll(values: readonly T[], options: Omit<QueuePutOptions, 'key'> = {}): Promise<void> {
    checked('putAll', options, putAllChecks);
    checkOptions('putAll', { values }, { values: kinds.list });
    await addToDrain(this.#zk, 'requests', this.#add(values, options));
  }

  /**
   * Like `put`, but returns the item's id, for `find` and `cancel`.
   * @returns null when `put` would return false
   */
  async add(value: T, options: QueuePutOptions = {}): Promise<string | null> {
    const ids = await addToDrain(this.#zk, 'requests', this.#add([value], checked('add', options, putChecks)));
    return ids.at(0) ?? null;
  }

  /** Like `putAll`, but returns the ids of the items. */
  async addAll(values: readonly T[], options: Omit<QueuePutOptions, 'key'> = {}): Promise<string[]> {
    checked('addAll', options, putAllChecks);
    checkOptions('addAll', { values }, { values: kinds.list });
    return await addToDrain(this.#zk, 'requests', this.#add(values, options));
  }

  async #add(values: readonly T[], options: QueuePutOptions): Promise<string[]> {
    const { priority = defaults.priority, delay = 0, key = null, signal } = options;
    signal?.throwIfAborted();
    // Before the first await, because the caller may reuse its array or its values.
    const data = values.map((value) =>
      encodeEnvelope({ attempts: 0, key, error: null, payload: this.#codec.encode(value) }),
    );
    checkItemSizes(this.#context, data, key);
    const base = itemBase(priority, delay > 0 ? (await abortable(this.#time.atMost(), signal)) + delay : 0);
    return await this.#intake.add({ data, base, key }, signal);
  }

  /** Returns the item or dead letter with this id; null if there is none, as after its acknowledgment. */
  async find(id: string, options: CallSignal = {}): Promise<FoundItem<T> | null> {
    checkOptions('find', { id: id ?? null }, { id: idCheck });
    const search = { zk: this.#zk, layout: this.#layout, signal: signalOf('find', options) };
    return await addToDrain(this.#zk, 'requests', findItem(search, id, this.#codec));
  }

  /**
   * Removes the item with this id and frees its key, unless a consumer has it or it is a dead letter. The result holds
   * even if the connection breaks. If it cannot be known, as after a session expiry, the call rejects as `ambiguous`.
   */
  async cancel(id: string, options: CallSignal = {}): Promise<CancelOutcome> {
    checkOptions('cancel', { id: id ?? null }, { id: idCheck });
    const { layout, acl } = this.#context;
    const cancel = { zk: this.#caller, layout, acl, signal: signalOf('cancel', options) };
    return await addToDrain(this.#zk, 'requests', cancelItem(cancel, id));
  }

  /**
   * Yields items until `drain` or `signal` aborts. Call `ack`, `fail` or `nack` for each. At a stop, the loop waits for the
   * unsettled ones; `break` and `throw` return them to the queue.
   * @example
   * for await (const message of queue(zk, '/jobs').consume({ drain })) {
   *   await work(message.value);
   *   await message.ack();
   * }
   */
  consume(options: ConsumeOptions & WorkerOptions<T> = {}): AsyncGenerator<Message<T>, void> {
    const { drain } = checked('consume', options, consumeChecks);
    return endOnAbort(options, endOnAbort({ signal: drain }, this.#consume(options)));
  }

  async *#consume(options: ConsumeOptions & WorkerOptions<T>): AsyncGenerator<Message<T>, void> {
    yield* (await this.#worker(options)).messages();
  }

  /**
   * Calls `work` for each item. The item is acknowledged when `work` returns, and retried with backoff when it throws.
   * Once `drain` or `signal` aborts, it takes no more items, and resolves when the running ones are settled.
   */
  async process(
    work: (message: Message<T>) => unknown,
    options: ConsumeOptions & WorkerOptions<T> = {},
  ): Promise<void> {
    const { signal, drain, throwOnAbort = false } = checked('process', options, consumeChecks);
    checkOptions('process', { work: work ?? null }, { work: kinds.callback });
    try {
      await (await this.#worker(options)).process(work);
    } catch (error) {
      if (!isAbortOf(signal, error) && !isAbortOf(drain, error)) throw error;
    }
    if (throwOnAbort) signal?.throwIfAborted();
  }

  async #worker(options: ConsumeOptions & WorkerOptions<T>): Promise<Worker<T>> {
    const own = this.#options;
    const { concurrency = 1, signal, drain, stopTimeout = own.stopTimeout, onError = own.onError } = options;
    const {
      retryDelay = own.retryDelay,
      maxRetryDelay = own.maxRetryDelay,
      ackAfterAbort = own.ackAfterAbort,
      jobTimeout = own.jobTimeout ?? Infinity,
    } = options;
    using stop = linkedTo(signal, drain);
    const { zk, acl } = this.#context;
    // A worker that starts first gives the shards its ACL, which a command's put would not.
    const { shards } = await chooseShard(zk, this.path, own.shards, stop.signal);
    await this.#layout.create(zk, shards, { acl, signal: stop.signal });
    stop.signal.throwIfAborted();
    const context = { ...this.#context, retryDelay, maxRetryDelay, ackAfterAbort };
    return new Worker(context, { codec: this.#codec, concurrency, signal, drain, stopTimeout, jobTimeout, onError });
  }

  /** Returns the number of items, including those that are delivered but not yet acknowledged. */
  async size(options: CallSignal = {}): Promise<number> {
    return await countItems(this.#zk, this.path, signalOf('size', options));
  }

  /** Lists the items in the order of delivery, without taking them. */
  async peek(options: PeekOptions = {}): Promise<WaitingItem<T>[]> {
    const { limit = Infinity, signal } = checked('peek', options, peekChecks);
    return await addToDrain(this.#zk, 'requests', waitingItems(this.#zk, this.#layout, this.#codec, limit, signal));
  }

  /** Lists the dead letters. */
  async deadLetters(options: CallSignal = {}): Promise<DeadLetter<T>[]> {
    const signal = signalOf('deadLetters', options);
    return await addToDrain(this.#zk, 'requests', readDeadLetters(this.#zk, this.#layout.dead, this.#codec, signal));
  }

  /**
   * Retries a dead letter: moves it back to the queue, without its key and with no attempts. It ignores `maxItems`.
   * @throws QueueFullError when the shard is near the length whose list exceeds `maxReplyBytes`
   */
  async revive(name: string, options: CallSignal = {}): Promise<void> {
    await this.#intake.revive(name, signalOf('revive', options));
  }

  /**
   * Retries all dead letters, and returns their number.
   * @throws QueueFullError when the queue has reached `maxItems`; the remaining ones stay dead letters
   */
  async reviveAll(options: CallSignal = {}): Promise<number> {
    return await addToDrain(this.#zk, 'requests', this.#intake.reviveAll(signalOf('reviveAll', options)));
  }
}

/**
 * A queue that delivers every item at least once, and to one consumer at a time.
 * @example
 * await queue<Job>(zk, '/jobs').put({ kind: 'resize', image: 7 }, { priority: 10 });
 */
export const queue = <T = unknown>(zk: Client, path: string, options: QueueOptions<T> = {}): Queue<T> =>
  new Queue(zk, path, options);
