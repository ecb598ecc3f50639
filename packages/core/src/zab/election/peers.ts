// The servers that the election port (mesh.ts) knows of, and when it dials each: at once when an election begins, and then
// after longer and longer pauses.

import type { PeerAddress } from '../../contract/effects.ts';
import type { Quorums } from '../quorum.ts';
import { meshLimits } from './connection.ts';
import type { Connection } from './connection.ts';

/** A server this one is connected to or wants to be. */
export interface Peer {
  readonly sid: number;
  connection: Connection | undefined;
  /** The dial under way. */
  dial: number | undefined;
  dialAt: number;
  /** Wait after the next failure. */
  backoffMs: number;
  /** Time for the next answer. */
  answerMs: number;
  /** When somebody answered last at the address that the configuration has for it. */
  reachedAt: number;
  /** Address at which a server can be called back that no configuration names. */
  callback: readonly PeerAddress[];
}

export interface DialOptions {
  readonly quorums: () => Quorums;
  /** A number for a dial; shared with the other port. */
  readonly nextDial: () => number;
  readonly dial: (dial: number, addresses: readonly PeerAddress[]) => void;
  /** From 0 up to, not including, 1. */
  readonly random: () => number;
}

export class Peers {
  readonly #o: DialOptions;
  readonly #peers = new Map<number, Peer>();
  readonly #dials = new Map<number, Peer>();

  constructor(options: DialOptions) {
    this.#o = options;
  }

  get(sid: number): Peer | undefined {
    return this.#peers.get(sid);
  }

  /** Those there is a connection with, ascending. */
  get connected(): number[] {
    return [...this.#peers.values()].flatMap(({ sid, connection }) => (connection ? [sid] : [])).sort((a, b) => a - b);
  }

  /** How many of them no configuration names. */
  get strangers(): number {
    const quorums = this.#o.quorums();
    let count = 0;
    for (const { sid } of this.#peers.values()) if (!quorums.knows(sid)) count++;
    return count;
  }

  /** The server `sid`, remembered from now on. */
  remember(sid: number): Peer {
    let peer = this.#peers.get(sid);
    if (peer === undefined) {
      const { backoffMinMs: backoffMs, answerMinMs: answerMs } = meshLimits;
      peer = {
        sid,
        connection: undefined,
        dial: undefined,
        dialAt: Infinity,
        backoffMs,
        answerMs,
        reachedAt: -Infinity,
        callback: [],
      };
      this.#peers.set(sid, peer);
    }
    return peer;
  }

  /** There is a connection with this server again. */
  connect(peer: Peer, connection: Connection): void {
    peer.connection = connection;
    peer.dialAt = Infinity;
    this.#peers.set(peer.sid, peer);
  }

  /** Voters are remembered without a connection, others are not. */
  forgetIfIdle(peer: Peer): void {
    if (peer.connection !== undefined || peer.dial !== undefined) return;
    if (!this.#o.quorums().isVoter(peer.sid)) this.#peers.delete(peer.sid);
  }

  addressesOf({ sid, callback }: Peer): readonly PeerAddress[] {
    return electionAddresses(this.#o.quorums(), sid) ?? callback;
  }

  // When they are dialled.

  /** Every voter but `self` that is not connected is due at once. */
  hurry(self: number, now: number): void {
    for (const sid of this.#o.quorums().voters) {
      if (sid === self) continue;
      const peer = this.remember(sid);
      peer.backoffMs = meshLimits.backoffMinMs;
      peer.answerMs = meshLimits.answerMinMs;
      if (peer.connection === undefined) peer.dialAt = now;
    }
    for (const peer of this.#peers.values()) this.forgetIfIdle(peer);
  }

  /** When the next one is due. */
  get deadline(): number {
    let deadline = Infinity;
    for (const { dialAt } of this.#peers.values()) deadline = Math.min(deadline, dialAt);
    return deadline;
  }

  dialDue(now: number): void {
    for (const peer of this.#peers.values()) if (peer.dialAt <= now) this.dial(peer);
  }

  /** Connects to a server, unless that is done or under way. */
  dial(peer: Peer): void {
    this.#peers.set(peer.sid, peer);
    peer.dialAt = Infinity;
    if (peer.connection === undefined) this.probe(peer);
  }

  /** The same in spite of a connection: to see whether somebody answers at its address. */
  probe(peer: Peer): void {
    if (peer.dial !== undefined) return;
    const addresses = this.addressesOf(peer);
    if (addresses.length === 0) return this.forgetIfIdle(peer);
    peer.dial = this.#o.nextDial();
    this.#dials.set(peer.dial, peer);
    this.#o.dial(peer.dial, addresses);
  }

  /** A dial has come to its end; returns who was called. */
  dialEnded(dial: number): Peer | undefined {
    const peer = this.#dials.get(dial);
    this.#dials.delete(dial);
    if (peer !== undefined) peer.dial = undefined;
    return peer;
  }

  /** Voters are dialled again for as long as it takes, others when they ask for it. */
  retry(peer: Peer, now: number): void {
    if (!this.#o.quorums().isVoter(peer.sid)) return this.forgetIfIdle(peer);
    const jitter = 0.5 + this.#o.random() / 2;
    peer.dialAt = Math.min(peer.dialAt, now + Math.ceil(peer.backoffMs * jitter));
    peer.backoffMs = Math.min(peer.backoffMs * 2, meshLimits.backoffMaxMs);
  }
}

/** Undefined for a server that is no member. */
export function electionAddresses(quorums: Quorums, sid: number): PeerAddress[] | undefined {
  return quorums.member(sid)?.addresses.map(({ host, electionPort }) => ({ host, port: electionPort }));
}
