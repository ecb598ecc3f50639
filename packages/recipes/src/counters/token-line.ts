// The clients that wait for the tokens of a rate limiter, in the order of their arrival.
//
//   <path>/waiters/_c_<uuid>-<ms>-ms-<number>    ephemeral; <ms> is the time in which the bucket gains its tokens
//
// A place reserves nothing, so a client that gives up or dies wastes no token. And unlike a lock, it protects nothing: a
// place lapses if its time passes unused, so that a paused or dead process holds up the others only briefly. Its owner
// then takes a new one.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { namesIn } from '../kernel/children.ts';
import { abandon, createOwn } from '../kernel/own-node.ts';
import type { OwnNode } from '../kernel/own-node.ts';
import type { AclOption } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { inOrder } from '../kernel/sequence.ts';
import { Waiter } from '../kernel/waiter.ts';
import { outcomeOf } from './bucket.ts';

interface Waiting {
  readonly name: string;
  readonly ms: number;
}

/** The places ahead, when the first of them was seen for the first time. */
interface Sighting {
  readonly ahead: readonly Waiting[];
  readonly at: number;
}

const base = '-ms-';
/** Besides the time of their tokens, the places ahead get this long, and a few round trips. */
const graceMs = 1000;
const graceRoundTrips = 4;
/** Keeps the transaction small. */
const lapsesAtOnceMax = 500;

const dirOf = (path: string): string => join(path, 'waiters');

async function waitingIn(zk: Client, dir: string, signal?: AbortSignal): Promise<Waiting[]> {
  const ranked = inOrder(await namesIn(zk, dir, signal), [base]);
  return ranked.map(({ name }) => ({ name, ms: Number(/\b(\d+)-ms-/.exec(name)?.[1] ?? 0) }));
}

const totalMs = (places: readonly Waiting[]): number => places.reduce((sum, { ms }) => sum + ms, 0);

/** The time in which the bucket at `path` gains the tokens that clients wait for; 0 if none waits. */
export const awaitedMs = async (zk: Client, path: string, signal?: AbortSignal): Promise<number> =>
  totalMs(await waitingIn(zk, dirOf(path), signal));

export class Place implements Disposable {
  /** True once another client was ahead. */
  hasWaited = false;
  /** The duration of the last look at the line. */
  roundTripMs = 0;
  readonly #zk: Client;
  readonly #dir: string;
  readonly #ms: number;
  readonly #options: AclOption;
  #own: OwnNode | null = null;

  constructor(zk: Client, path: string, ms: number, options: AclOption) {
    this.#zk = zk;
    this.#dir = dirOf(path);
    this.#ms = Math.min(Math.ceil(ms), Number.MAX_SAFE_INTEGER);
    this.#options = options;
  }

  get path(): string | undefined {
    return this.#own?.path;
  }

  /** Waits until this place is the first, and returns what `read` finds then. */
  async whenFirst<T>(read: () => Promise<T>, caller: AbortSignal): Promise<T> {
    const [zk, dir] = [this.#zk, this.#dir];
    using waiter = new Waiter(zk, dir, caller);
    const { signal } = waiter;
    const { acl } = this.#options;
    const spec = { dir, base: `${this.#ms}${base}`, data: '', mode: 'ephemeralSequential', acl } as const;
    let seen: Sighting | undefined;
    let lapsesAt = Infinity;
    for (;;) {
      const own = (this.#own ??= await createOwn(zk, spec, signal));
      const askedAt = zk.clock.now();
      // After a wait, this place is most likely the first, and the whole line waits for its requests.
      const [places, early] = await Promise.all([waitingIn(zk, dir, signal), seen && read()]);
      this.roundTripMs = zk.clock.now() - askedAt;
      const position = places.findIndex(({ name }) => name === own.name);
      if (position === 0) return early ?? (await read());
      if (position < 0) {
        this.forget();
        seen = undefined;
        continue;
      }
      this.hasWaited = true;
      const now = { ahead: places.slice(0, position), at: zk.clock.now() };
      const dueAt = now.at + expectedMs(now, seen) + graceMs + graceRoundTrips * this.roundTripMs;
      const hasMoved = now.ahead[0].name !== seen?.ahead[0].name;
      if (hasMoved) seen = now;
      lapsesAt = hasMoved ? dueAt : Math.min(lapsesAt, dueAt);
      if (askedAt >= lapsesAt) await this.#remove(now.ahead, signal);
      else await this.#untilGone(now.ahead.at(-1)!, lapsesAt, waiter);
    }
  }

  /** Call this when the node is gone. */
  forget(): void {
    this.#own = null;
  }

  [Symbol.dispose](): void {
    if (this.#own !== null) abandon(this.#zk, this.#own);
  }

  async #untilGone({ name }: Waiting, until: number, waiter: Waiter): Promise<void> {
    try {
      await this.#zk.get(join(this.#dir, name), { watch: waiter.notify, signal: waiter.signal });
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return;
      throw error;
    }
    const cancel = waiter.notifyAfter(Math.max(0, Math.ceil(until - this.#zk.clock.now())));
    await waiter.wait().finally(cancel);
  }

  async #remove(lapsed: readonly Waiting[], signal: AbortSignal): Promise<void> {
    const tx = this.#zk.multi();
    for (const { name } of lapsed.slice(0, lapsesAtOnceMax)) tx.delete(join(this.#dir, name));
    await outcomeOf(tx.commit({ signal }), signal);
  }
}

/** Where round trips are slower than tokens, the pace of the line so far tells more than its names. */
function expectedMs({ ahead, at }: Sighting, earlier: Sighting | undefined): number {
  const served = (earlier?.ahead.length ?? 0) - ahead.length;
  const paceMs = earlier !== undefined && served > 0 ? (at - earlier.at) / served : 0;
  return Math.max(totalMs(ahead), paceMs * ahead.length);
}
