// Finds and claims items that are due. It needs one persistent watch per parent node, regardless of the number of
// items.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { WatchedChildren } from '../kernel/children.ts';
import { isAmbiguous, isLostRace } from '../kernel/errors.ts';
import { Hold } from '../kernel/hold.ts';
import type { HoldOptions } from '../kernel/hold.ts';
import { ownNode } from '../kernel/own-node.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import { join } from '../kernel/paths.ts';
import { Waiter, abortable } from '../kernel/waiter.ts';
import { compareItems, decodeEnvelope, encodeEnvelope, parseItem } from './item.ts';
import type { ItemName } from './item.ts';
import { moveToDeadLetters } from './message.ts';
import type { Delivery, QueueContext } from './message.ts';

interface Candidate {
  readonly dir: string;
  readonly item: ItemName;
}

/** To reduce conflicts, each competing consumer starts at a random one of the first `spreadMax` due items. */
const spreadMax = 100;

export class Consumer implements AsyncDisposable {
  readonly #context: QueueContext;
  readonly #options: HoldOptions;
  readonly #waiter: Waiter;
  readonly #items: readonly WatchedChildren[];
  readonly #taken: WatchedChildren;
  /** Items that this consumer is currently trying to claim. */
  readonly #claiming = new Set<string>();
  readonly #parsed = new Map<string, ItemName | null>();
  #stopTimer: () => void = () => undefined;

  constructor(context: QueueContext, options: HoldOptions, signal?: AbortSignal) {
    const { zk, layout } = context;
    this.#context = context;
    this.#options = options;
    this.#waiter = new Waiter(zk, layout.root, signal);
    const watch = (path: string): WatchedChildren =>
      new WatchedChildren(zk, path, this.#waiter.notify, this.#waiter.signal);
    this.#items = layout.items.map(watch);
    this.#taken = watch(layout.taken);
  }

  /** Waits for an item and takes it. One call at a time. */
  async take(): Promise<Delivery> {
    for (;;) {
      const delivery = await this.#tryTake();
      if (delivery !== null) return delivery;
      await this.#waiter.wait();
      for (const directory of [...this.#items, this.#taken]) directory.throwIfFailed();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#waiter[Symbol.dispose]();
    await Promise.all([...this.#items, this.#taken].map((directory) => directory[Symbol.asyncDispose]()));
  }

  async #tryTake(): Promise<Delivery | null> {
    const free = await this.#free();
    while (free.length > 0) {
      const spread = Math.min(spreadMax, this.#taken.names.size + 1, free.length);
      const [{ dir, item }] = free.splice(Math.floor(this.#context.zk.clock.random() * spread), 1);
      this.#claiming.add(item.name);
      try {
        const delivery = await this.#claim(dir, item);
        if (delivery !== null) return delivery;
      } finally {
        this.#claiming.delete(item.name);
      }
    }
    return null;
  }

  /** The due, unclaimed items in delivery order. Sets a timer for the next delayed item. */
  async #free(): Promise<Candidate[]> {
    const waiting: Candidate[] = [];
    for (const { path: dir, names } of this.#items) {
      for (const name of names) {
        if (this.#taken.names.has(name) || this.#claiming.has(name)) continue;
        const item = this.#parse(name);
        if (item !== null) waiting.push({ dir, item });
      }
    }
    this.#stopTimer();
    // Reading the server time costs a write, so do it only if an item is delayed.
    const now = waiting.some(({ item }) => item.due > 0)
      ? await abortable(this.#context.now(), this.#waiter.signal)
      : 0;
    const next = Math.min(...waiting.filter(({ item }) => item.due > now).map(({ item }) => item.due));
    if (next !== Infinity) this.#stopTimer = this.#waiter.notifyAfter(next - now);
    return waiting.filter(({ item }) => item.due <= now).sort((a, b) => compareItems(a.item, b.item));
  }

  /** Parses an item name, with a cache. */
  #parse(name: string): ItemName | null {
    let item = this.#parsed.get(name);
    if (item === undefined) {
      const known = this.#items.reduce((sum, { names }) => sum + names.size, 0);
      if (this.#parsed.size > 2 * known) this.#parsed.clear();
      item = parseItem(name);
      this.#parsed.set(name, item);
    }
    return item;
  }

  /** Claims an item. Returns null if another consumer won, or the item has reached `maxAttempts`. */
  async #claim(dir: string, { name }: ItemName): Promise<Delivery | null> {
    const { zk, acl, layout, maxAttempts } = this.#context;
    const path = join(dir, name);
    try {
      const { data, stat } = await zk.get(path, { signal: this.#waiter.signal });
      const envelope = decodeEnvelope(data);
      const { version } = stat;
      if (envelope.attempts >= maxAttempts) {
        // The item has used up its delivery attempts: make it a dead letter, unless a consumer is still processing it.
        if ((await zk.exists(join(layout.taken, name), { signal: this.#waiter.signal })) !== null) return null;
        await moveToDeadLetters(zk.multi(), layout, { dir, name, version, envelope }, acl).commit({
          signal: this.#waiter.signal,
        });
        return null;
      }
      const next = { ...envelope, attempts: envelope.attempts + 1 };
      const own = await this.#commit(path, name, encodeEnvelope(next), version);
      if (own === null) return null;
      const hold = new Hold(zk, own, this.#options);
      if (await hold.confirm(this.#waiter.signal).catch((error: unknown) => this.#giveBack(hold, error))) {
        return { dir, name, version: (version + 1) | 0, envelope: next, hold };
      }
      hold.abandon();
      return null;
    } catch (error) {
      if (isLostRace(error) || ZkError.is(error, 'ConnectionLoss')) return null;
      throw error;
    }
  }

  #giveBack(hold: Hold, error: unknown): never {
    hold.abandon();
    throw error;
  }

  /** Creates our claim node in `taken`. Returns null if the claim did not succeed. */
  async #commit(path: string, name: string, data: Uint8Array, version: number): Promise<OwnNode | null> {
    const { zk, acl, layout } = this.#context;
    const { signal } = this.#waiter;
    const claim = join(layout.taken, name);
    const id = zk.clock.uuid();
    const session = zk.session?.id;
    const tx = zk.multi().create(claim, id, { mode: 'ephemeral', acl }).set(path, data, { version });
    try {
      const [{ stat }] = await tx.commit({ signal });
      return ownNode(layout.taken, name, stat);
    } catch (error) {
      if (!isAmbiguous(error)) throw error;
      const found = await abortable(findClaim(zk, layout.taken, name, id), signal).catch(() => null);
      if (signal.aborted || found?.session !== session) {
        removeClaim(zk, layout.taken, name, id);
        signal.throwIfAborted();
        return null;
      }
      return found;
    }
  }
}

async function findClaim(zk: Client, dir: string, name: string, id: string): Promise<OwnNode | null> {
  try {
    await zk.sync(dir);
    const { data, stat } = await zk.get(join(dir, name));
    return new TextDecoder().decode(data) === id ? ownNode(dir, name, stat) : null;
  } catch (error) {
    if (ZkError.is(error, 'NoNode')) return null;
    throw error;
  }
}

/** Deletes, in the background, the claim node that an unanswered create may have left. */
function removeClaim(zk: Client, dir: string, name: string, id: string): void {
  const remove = async (): Promise<void> => {
    for (;;) {
      try {
        const found = await findClaim(zk, dir, name, id);
        if (found !== null) await zk.delete(found.path, { pin: found.session });
        return;
      } catch (error) {
        if (!ZkError.is(error, 'ConnectionLoss') || zk.state === 'closed') throw error;
      }
    }
  };
  remove().catch((error: unknown) => {
    // The session has ended or the client is closed, so the server deletes the ephemeral claim.
    if (!ZkError.is(error)) throw error;
  });
}
