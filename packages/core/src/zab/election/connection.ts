// A connection of the election port (mesh.ts), and the limits there. Anybody can open one and say anything, so each is read
// no faster than an election needs.

import { JuteWriter, notificationEnd, parseInitialMessage } from '@corral/protocol';
import type { InitialMessage } from '@corral/protocol';
import type { PeerLink } from '../../contract/effects.ts';

export const meshLimits = {
  /** For a greeting to arrive. */
  greetingMs: 5000,
  /**
   * For a word from the other end while this server looks for a leader. After a long partition TCP tries again only
   * minutes later, so a connection that may be dead is replaced: at worst by one that says the same, and each time in
   * an election after twice as long.
   */
  answerMinMs: 10_000,
  answerMaxMs: 600_000,
  /** Connections that have not greeted; beyond it the oldest is closed. */
  greetingsMax: 64,
  /** Servers that no configuration names. */
  strangersMax: 16,
  /** Unread bytes of one connection. */
  backlogMax: 1 << 20,
  backoffMinMs: 50,
  backoffMaxMs: 5000,
  /** A connection so young, and still silent, is the answer to a "please call me" that arrives now. */
  crossingMs: 250,
  /** A server whose address has answered so lately is taken to be there. */
  reachedMs: 30_000,
  /** Messages of one connection within `paceMs`: an election needs fewer, and each may have to be answered. */
  messagesMax: 100,
  paceMs: 100,
  /** Complaints about one address are this far apart. */
  notePauseMs: 60_000,
  notedMax: 256,
} as const;

/** Room for an ordinary message, which a connection keeps while it is idle. */
const keptBytes = 512;

export class Connection {
  readonly number: number;
  readonly link: PeerLink;
  readonly openedAt: number;
  /** This server has opened it. */
  readonly isDialled: boolean;
  /** Undefined until the other end has greeted. */
  sid: number | undefined;
  hasReceived = false;
  /** This server looks for a leader and has to hear something on it until then; Infinity: it has not asked. */
  answerBy = Infinity;
  /** After too many messages no more are read until then; else Infinity. */
  pausedUntil = Infinity;
  /** Messages heard since `heardSince`. */
  #heard = 0;
  #heardSince: number;
  readonly #bytes = new JuteWriter(keptBytes);
  /** Where the next message begins. */
  #at = 0;

  constructor(number: number, link: PeerLink, isDialled: boolean, now: number) {
    this.number = number;
    this.link = link;
    this.isDialled = isDialled;
    this.openedAt = this.#heardSince = now;
  }

  /** When it is given up. */
  get expiresAt(): number {
    return this.sid === undefined ? this.openedAt + meshLimits.greetingMs : this.answerBy;
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    this.hasReceived = true;
    this.answerBy = Infinity;
    this.#bytes.rawFrom(bytes, start, end);
  }

  /** Introduction of the other end; undefined until all of it has come. Throws ProtocolError. */
  readGreeting(): InitialMessage | undefined {
    const initial = parseInitialMessage(this.#bytes.bytes, 0, this.#bytes.length);
    if (initial !== undefined) this.#at = initial.consumed;
    return initial;
  }

  /** The next message; undefined: it has not come in full, or has to wait. Throws ProtocolError. */
  readMessage(now: number): Uint8Array | undefined {
    const { bytes, length } = this.#bytes;
    const start = this.#at;
    const end = notificationEnd(bytes, start, length);
    if (end === undefined || this.#hasSaidEnough(now)) return undefined;
    this.#at = end;
    return bytes.subarray(start + 4, end);
  }

  /** Makes room for what comes next: messages that were read are gone. */
  trim(): void {
    const buffer = this.#bytes;
    buffer.bytes.copyWithin(0, this.#at, buffer.length);
    buffer.length -= this.#at;
    this.#at = 0;
    if (buffer.length === 0 && buffer.bytes.length > keptBytes) buffer.detach(keptBytes);
  }

  /** Whether it has said so much that the rest has to wait. */
  #hasSaidEnough(now: number): boolean {
    if (now - this.#heardSince >= meshLimits.paceMs) {
      this.#heardSince = now;
      this.#heard = 0;
    }
    if (this.#heard++ < meshLimits.messagesMax) return false;
    this.pausedUntil = this.#heardSince + meshLimits.paceMs;
    this.link.pause();
    return true;
  }

  /** The pause is over. */
  resume(): void {
    this.pausedUntil = Infinity;
    this.link.resume();
  }
}
