// The recent failures at a member's quorum and election ports, for the diagnosis. The log has them too, but only on
// that member's machine.

import type { PeerAddress, PeerPort } from '@corral/core';

export interface LinkFailure {
  readonly port: string;
  /** The addresses that were dialed; empty for a failure at this member's own port. */
  readonly dialed: readonly PeerAddress[];
  readonly reason: string;
  readonly at: number;
}

/** Longer than a dial's timeout plus the pause before the next, so a lasting failure is always listed. */
const recentMs = 15_000;
/** Anything may call the ports, so refused callers have their own limit, and cannot displace a failed dial. */
const refusalsMax = 4;
const reasonMax = 500;

type Dial = Pick<LinkFailure, 'port' | 'dialed'>;

export class LinkFailures {
  readonly #dials = new Map<number, Dial>();
  readonly #failed = new Map<string, LinkFailure>();
  #refusals: readonly LinkFailure[] = [];

  dialing(dial: number, port: PeerPort, dialed: readonly PeerAddress[]): void {
    this.#dials.set(dial, { port, dialed });
  }

  /** Without a reason, the dial has succeeded. */
  dialEnded(id: number, reason: string | undefined, now: number): void {
    const dial = this.#dials.get(id);
    if (dial === undefined) return;
    this.#dials.delete(id);
    const own = JSON.stringify(dial);
    for (const [key, { at }] of this.#failed) if (key === own || now - at > recentMs) this.#failed.delete(key);
    if (reason !== undefined) this.#failed.set(own, { ...dial, reason: reason.slice(0, reasonMax), at: now });
  }

  refused(port: string, text: string, now: number): void {
    const reason = text.slice(0, reasonMax);
    const others = this.#refusals.filter((one) => one.reason !== reason);
    this.#refusals = [...others, { port, dialed: [], reason, at: now }].slice(-refusalsMax);
  }

  recent(now: number): LinkFailure[] {
    return [...this.#failed.values(), ...this.#refusals].filter(({ at }) => now - at <= recentMs);
  }
}
