// The session that owns the nodes of a hold, and how long the holder may rely on it.

import type { Client, Stat } from '@corral/client/core';
import { internalsOf } from './client-internals.ts';

export class OwnerSession {
  readonly #zk: Client;
  readonly #id: bigint;
  readonly #onSuspend: 'lose' | 'keep';
  /** The session deadline, without what a read-only server has added: the quorum does not hear of its replies. */
  readonly #deadline: () => number;

  constructor(zk: Client, id: bigint, onSuspend: 'lose' | 'keep') {
    this.#zk = zk;
    this.#id = id;
    this.#onSuspend = onSuspend;
    this.#deadline = internalsOf(zk).writableDeadline;
  }

  /** Time until the hold counts as lost: at the session deadline, or earlier while disconnected (see `onSuspend`). */
  get msLeft(): number {
    const { state, session, clock } = this.#zk;
    if (this.#onSuspend === 'keep' || state === 'connected') return this.#deadline() - clock.now();
    return this.#deadline() - (session?.timeoutMs ?? 0) / 3 - clock.now();
  }

  /** The reason why the hold is lost; null if it is not. */
  lossNow(): string | null {
    if (this.#zk.closing.aborted) return 'its client was closed';
    if (this.#zk.session?.id !== this.#id) return 'its session has ended';
    return this.msLeft > 0 ? null : 'no server has confirmed its session in time';
  }

  owns(stat: Stat | null): boolean {
    return stat?.ephemeralOwner === this.#id;
  }

  /** Reads the node, after all earlier writes. */
  async stillOwns(path: string): Promise<boolean> {
    await this.#zk.sync(path, { pin: this.#id });
    return this.owns(await this.#zk.exists(path, { pin: this.#id }));
  }
}
