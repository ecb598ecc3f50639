// Buffers connections to the quorum port until this server knows whether it leads, because a learner may finish the
// election first. Peers are untrusted, so silent connections time out early and are evicted first.

import { copyBytes } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';
import { admissionLimits } from './admission.ts';
import { handshakeBytesMax } from './learner-progress.ts';
import type { Role } from '../zab.ts';

interface EarlyLearner {
  readonly link: PeerLink;
  readonly kept: Uint8Array[];
  bytes: number;
  readonly since: number;
}

const callersMax = 128;

export class EarlyLearners {
  /** Learner connections that wait for this server to start leading, in order of arrival. */
  readonly #callers = new Map<number, EarlyLearner>();

  add(connection: number, link: PeerLink, now: number): void {
    if (this.#callers.size >= callersMax) this.#makeRoom();
    this.#callers.set(connection, { link, kept: [], bytes: 0, since: now });
  }

  #makeRoom(): void {
    const [oldest] = this.#callers.keys();
    const silent = [...this.#callers].find(([, { bytes }]) => bytes === 0)?.[0];
    this.#end(silent ?? oldest);
  }

  #end(connection: number): void {
    const caller = this.#callers.get(connection);
    this.#callers.delete(connection);
    caller?.link.close();
  }

  /** Buffers received bytes. False if the connection is not held here. */
  received(connection: number, bytes: Uint8Array, start: number, end: number): boolean {
    const caller = this.#callers.get(connection);
    if (caller === undefined) return false;
    caller.bytes += end - start;
    if (caller.bytes > handshakeBytesMax) this.#end(connection);
    else caller.kept.push(copyBytes(bytes, start, end));
    return true;
  }

  closed(connection: number): void {
    this.#callers.delete(connection);
  }

  /** Passes the connections and their buffered bytes to the new leader role. */
  introduceTo(role: Role): void {
    const callers = [...this.#callers];
    this.#callers.clear();
    for (const [connection, { link, kept }] of callers) {
      role.opened(connection, link, undefined);
      for (const bytes of kept) role.received(connection, bytes, 0, bytes.length);
    }
  }

  /** Closes connections older than `waitMs`, and silent ones after the handshake timeout. */
  dismissLate(now: number, waitMs: number): void {
    for (const [connection, { bytes, since }] of this.#callers) {
      const ms = bytes === 0 ? Math.min(waitMs, admissionLimits.handshakeTimeoutMs) : waitMs;
      if (now - since > ms) this.#end(connection);
    }
  }

  /** Closes all waiting learner connections. Called when this server becomes a follower or observer. */
  dismissAll(): void {
    for (const connection of [...this.#callers.keys()]) this.#end(connection);
  }
}
