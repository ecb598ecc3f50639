// A delivered item. The consumer owns it while its claim node in `taken` exists. Every delivery writes to the item, so
// the item's version identifies the delivery.

import { kinds, ZkError } from '@corral/client/core';
import type { Acl, AclName, Client, Multi } from '@corral/client/core';
import { LostError } from '../kernel/errors.ts';
import type { Hold } from '../kernel/hold.ts';
import { protectedName } from '../kernel/names.ts';
import { checked } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { join } from '../kernel/paths.ts';
import { encodeEnvelope, itemBase, keyName, parseItem } from './item.ts';
import type { Envelope } from './item.ts';
import type { QueueLayout } from './layout.ts';

export interface Delivery {
  readonly dir: string;
  readonly name: string;
  /** Version of the item's node after this delivery wrote to it. */
  readonly version: number;
  readonly envelope: Envelope;
  readonly hold: Hold;
}

export interface QueueContext {
  readonly zk: Client;
  readonly layout: QueueLayout;
  readonly acl: AclName | readonly Acl[];
  readonly maxAttempts: number;
  /** Returns the current time by the servers' clock, in milliseconds since 1970. */
  now(): Promise<number>;
}

/** Options of `nack`. */
export interface NackOptions {
  /**
   * Milliseconds before the item is delivered again.
   * @default 0
   */
  readonly delay?: number | undefined;
}

const nackChecks: Checks<NackOptions> = { delay: kinds.delay };

/** An item that this process has taken from a queue. */
export class Message<T> {
  /** The decoded payload of the item. */
  readonly value: T;
  /** Number of deliveries, including this one. */
  readonly attempts: number;
  /** Resolves when the item is acknowledged, returned or lost. */
  readonly settled: Promise<void>;
  readonly #context: QueueContext;
  readonly #delivery: Delivery;
  #settle: () => void = () => undefined;
  #isSettled = false;

  /** @internal */
  constructor(context: QueueContext, delivery: Delivery, value: T) {
    this.#context = context;
    this.#delivery = delivery;
    this.value = value;
    this.attempts = delivery.envelope.attempts;
    this.settled = new Promise((resolve) => (this.#settle = resolve));
    this.signal.addEventListener('abort', () => this.#markSettled(), { once: true });
  }

  /** Aborts with a LostError when another consumer may get the item. */
  get signal(): AbortSignal {
    return this.#delivery.hold.signal;
  }
  /** Fencing token: larger for every later delivery. */
  get token(): bigint {
    return this.#delivery.hold.token;
  }
  /** Throws a LostError unless this process still has the item. Reliable even after the event loop was blocked. */
  throwIfLost(): void {
    this.#delivery.hold.throwIfLost();
  }
  /** Makes a transaction conditional: it fails unless this process still has the item. */
  guard: Hold['guard'] = (tx) => this.#delivery.hold.guard(tx);

  /** True once the item is acknowledged, returned or lost. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /**
   * Acknowledges the item, which removes it from the queue.
   * @throws LostError when another consumer may have it; then it is delivered again
   */
  async ack(): Promise<void> {
    const { dir, name, version } = this.#delivery;
    await this.#finish((tx) => tx.delete(join(dir, name), { version }), 'remove the key');
  }

  /** Returns the item to the queue. After too many deliveries, it becomes a dead letter. */
  async nack(options: NackOptions = {}): Promise<void> {
    const { delay = 0 } = checked('nack', options, nackChecks);
    this.#delivery.hold.throwIfLost();
    const { zk, acl, maxAttempts, layout } = this.#context;
    const { dir, name, version, envelope } = this.#delivery;
    const item = join(dir, name);
    if (envelope.attempts >= maxAttempts) {
      return await this.#finish(
        (tx) => moveToDeadLetters(tx, layout, { dir, name, version, envelope }, acl),
        'keep the key',
      );
    }
    if (delay <= 0) return await this.#finish((tx) => tx.check(item, version), 'keep the key');
    const due = (await this.#context.now()) + delay;
    const path = join(dir, protectedName(zk.clock.uuid(), itemBase(parseItem(name)!.priority, due)));
    const put = (tx: Multi) =>
      tx.delete(item, { version }).create(path, encodeEnvelope(envelope), { mode: 'persistentSequential', acl });
    await this.#finish(put, 'keep the key');
  }

  /** Commits `change` and deletes the item's claim node in one transaction, in the session that claimed the item. */
  async #finish(change: (tx: Multi) => Multi<unknown[]>, then: 'remove the key' | 'keep the key'): Promise<void> {
    const { hold } = this.#delivery;
    try {
      await hold.releaseWith(() => this.#commit(change, then));
    } catch (error) {
      hold.abandon();
      throw ZkError.is(error) && error.code !== 'NoAuth' ? new LostError(hold.path, 'session', error.message) : error;
    }
  }

  /** Commits the transaction, retrying after connection loss. */
  async #commit(change: (tx: Multi) => Multi<unknown[]>, then: 'remove the key' | 'keep the key'): Promise<void> {
    const { zk, layout } = this.#context;
    const { hold, envelope } = this.#delivery;
    let isInDoubt = false;
    for (;;) {
      const tx = change(zk.multi()).delete(hold.path);
      if (then === 'remove the key' && envelope.key !== null) tx.delete(join(layout.keys, keyName(envelope.key)));
      try {
        await tx.commit({ pin: hold.session, timeout: Infinity });
        return;
      } catch (error) {
        // On a retry, the errors below mean that our first attempt committed: only we can pass the version check.
        if (isInDoubt && (ZkError.is(error, 'NoNode') || ZkError.is(error, 'BadVersion'))) return;
        if (!ZkError.is(error, 'ConnectionLoss') || zk.state === 'closed') throw error;
        isInDoubt = true;
      }
    }
  }

  #markSettled(): void {
    this.#isSettled = true;
    this.#settle();
  }
}

/** Adds operations that move an item to the dead letters and delete its deduplication key. */
export function moveToDeadLetters(
  tx: Multi,
  layout: QueueLayout,
  { dir, name, version, envelope }: Omit<Delivery, 'hold'>,
  acl: AclName | readonly Acl[],
): Multi<unknown[]> {
  if (envelope.key !== null) tx.delete(join(layout.keys, keyName(envelope.key)));
  return tx.delete(join(dir, name), { version }).create(join(layout.dead, name), encodeEnvelope(envelope), { acl });
}
