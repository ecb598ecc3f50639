// One connection of the election port, and the port's limits. Peers may be unauthenticated, so reads are rate-limited.

import { JuteWriter, notificationEnd, parseInitialMessage } from '@corral/protocol';
import type { InitialMessage } from '@corral/protocol';
import type { PeerLink } from '../../../contract/effects.ts';

export const meshLimits = {
  /** Timeout for the initial message, which carries the peer's server id. */
  handshakeTimeoutMs: 5000,
  /**
   * Reply timeout during an election. After a long partition, TCP may retransmit only minutes later, so a silent
   * connection is replaced. The timeout doubles each time.
   */
  answerMinMs: 10_000,
  answerMaxMs: 600_000,
  /** Limit on election connections that have not sent a handshake. Above it, the oldest is closed. */
  handshakesMax: 64,
  /** Limit on connected servers that are in no configuration. */
  nonMembersMax: 16,
  /** Limit on the bytes sent on one election connection that the peer has not read. */
  backlogMax: 1 << 20,
  backoffMinMs: 50,
  backoffMaxMs: 5000,
  /**
   * Ignore a peer's request to dial it back if our connection to it is this new and still silent: both dialed at once.
   */
  crossingMs: 250,
  /** A server counts as reachable for this long after a successful dial. */
  reachedMs: 30_000,
  /** Message limit per connection and `rateWindowMs`. An election needs fewer, and each message may cost a reply. */
  messagesMax: 100,
  rateWindowMs: 100,
  /** Minimum interval between equal warnings about one address. */
  notePauseMs: 60_000,
  notedMax: 256,
} as const;

/** Buffer size of an idle connection, enough for an ordinary message. */
const keptBytes = 512;

export class MeshConnection {
  readonly number: number;
  readonly link: PeerLink;
  readonly openedAt: number;
  /** True for an outgoing connection, false for an accepted one. */
  readonly isDialed: boolean;
  /** The peer's id. Undefined on an accepted connection until its initial message arrives. */
  sid: number | undefined;
  hasReceived = false;
  /** Whether the peer reads runoff reports; undefined until its first notification. */
  knowsRunoff: boolean | undefined;
  /** Deadline for a reply to this server's LOOKING notification; Infinity if none is awaited. */
  answerBy = Infinity;
  /** End of a pause imposed by the rate limit; Infinity if not paused. */
  pausedUntil = Infinity;
  /** Messages received since `#windowStart`. */
  #messageCount = 0;
  #windowStart: number;
  readonly #bytes = new JuteWriter(keptBytes);
  /** Offset of the next unread message in `#bytes`. */
  #at = 0;

  constructor(number: number, link: PeerLink, isDialed: boolean, now: number) {
    this.number = number;
    this.link = link;
    this.isDialed = isDialed;
    this.openedAt = this.#windowStart = now;
  }

  /** The time at which the connection times out. */
  get expiresAt(): number {
    return this.sid === undefined ? this.openedAt + meshLimits.handshakeTimeoutMs : this.answerBy;
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    this.hasReceived = true;
    this.answerBy = Infinity;
    this.#bytes.rawFrom(bytes, start, end);
  }

  /** The peer's initial message; undefined while it is incomplete. Throws ProtocolError. */
  readHandshake(): InitialMessage | undefined {
    const initial = parseInitialMessage(this.#bytes.bytes, 0, this.#bytes.length);
    if (initial !== undefined) this.#at = initial.consumed;
    return initial;
  }

  /** The next message; undefined if it is incomplete or rate-limited. Throws ProtocolError. */
  readMessage(now: number): Uint8Array | undefined {
    const { bytes, length } = this.#bytes;
    const start = this.#at;
    const end = notificationEnd(bytes, start, length);
    if (end === undefined || this.#exceedsRateLimit(now)) return undefined;
    this.#at = end;
    return bytes.subarray(start + 4, end);
  }

  /** Drops the messages that were read from the buffer. */
  trim(): void {
    const buffer = this.#bytes;
    buffer.bytes.copyWithin(0, this.#at, buffer.length);
    buffer.length -= this.#at;
    this.#at = 0;
    if (buffer.length === 0 && buffer.bytes.length > keptBytes) buffer.detach(keptBytes);
  }

  /** Counts a message, and pauses the connection if it exceeds the rate limit. */
  #exceedsRateLimit(now: number): boolean {
    if (now - this.#windowStart >= meshLimits.rateWindowMs) {
      this.#windowStart = now;
      this.#messageCount = 0;
    }
    if (this.#messageCount++ < meshLimits.messagesMax) return false;
    this.pausedUntil = this.#windowStart + meshLimits.rateWindowMs;
    this.link.pause();
    return true;
  }

  resume(): void {
    this.pausedUntil = Infinity;
    this.link.resume();
  }
}
