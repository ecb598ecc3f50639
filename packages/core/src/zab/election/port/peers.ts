// The peers of the election port and their dial schedule: at once when an election starts, then with exponential
// backoff.

import type { PeerAddress } from '../../../contract/effects.ts';
import type { Quorums } from '../../quorum.ts';
import { meshLimits } from './connection.ts';
import type { MeshConnection } from './connection.ts';

/** Another server to which this server has, or is trying to open, an election connection. */
export interface Peer {
  readonly sid: number;
  connection: MeshConnection | undefined;
  /** Id of the dial in progress. */
  dial: number | undefined;
  dialAt: number;
  /** Delay after the next failed dial. */
  backoffMs: number;
  /** How long this peer may leave a notification unanswered before its connection is replaced. */
  answerMs: number;
  /** Time of the last successful dial. */
  reachedAt: number;
  /** Addresses from the peer's handshake, used if no configuration lists it. */
  callback: readonly PeerAddress[];
}

export interface DialOptions {
  readonly quorums: () => Quorums;
  /** Allocates an id for an outgoing connection attempt, unique across the election and quorum ports. */
  readonly nextDial: () => number;
  readonly dial: (dial: number, addresses: readonly PeerAddress[]) => void;
  /** Returns a uniform random number in [0, 1). */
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

  /** Ids of the connected servers, ascending. */
  get connected(): number[] {
    return [...this.#peers.values()].flatMap(({ sid, connection }) => (connection ? [sid] : [])).sort((a, b) => a - b);
  }

  /** Number of peers that are in no configuration. */
  get nonMembers(): number {
    const quorums = this.#o.quorums();
    let count = 0;
    for (const { sid } of this.#peers.values()) if (!quorums.knows(sid)) count++;
    return count;
  }

  /** Gets or creates the entry of a peer. */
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

  connect(peer: Peer, connection: MeshConnection): void {
    peer.connection = connection;
    peer.dialAt = Infinity;
    this.#peers.set(peer.sid, peer);
  }

  /** Forgets a non-voter that has neither a connection nor a dial in progress. Voters are always kept. */
  forgetIfIdle(peer: Peer): void {
    if (peer.connection !== undefined || peer.dial !== undefined) return;
    if (!this.#o.quorums().isVoter(peer.sid)) this.#peers.delete(peer.sid);
  }

  addressesOf({ sid, callback }: Peer): readonly PeerAddress[] {
    return electionAddresses(this.#o.quorums(), sid) ?? callback;
  }

  // Scheduling of connection attempts to peers.

  /** Resets the backoffs, and schedules an immediate dial of every disconnected voter. */
  dialVotersNow(self: number, now: number): void {
    for (const sid of this.#o.quorums().voters) {
      if (sid === self) continue;
      const peer = this.remember(sid);
      peer.backoffMs = meshLimits.backoffMinMs;
      peer.answerMs = meshLimits.answerMinMs;
      if (peer.connection === undefined) peer.dialAt = now;
    }
    for (const peer of this.#peers.values()) this.forgetIfIdle(peer);
  }

  /** Time of the next dial. */
  get deadline(): number {
    let deadline = Infinity;
    for (const { dialAt } of this.#peers.values()) deadline = Math.min(deadline, dialAt);
    return deadline;
  }

  dialDue(now: number): void {
    for (const peer of this.#peers.values()) if (peer.dialAt <= now) this.dial(peer);
  }

  /** Dials a peer, unless it is connected or being dialed. */
  dial(peer: Peer): void {
    this.#peers.set(peer.sid, peer);
    peer.dialAt = Infinity;
    if (peer.connection === undefined) this.probe(peer);
  }

  /** Dials a peer even if it is connected, to check that its address is reachable. */
  probe(peer: Peer): void {
    if (peer.dial !== undefined) return;
    const addresses = this.addressesOf(peer);
    if (addresses.length === 0) return this.forgetIfIdle(peer);
    peer.dial = this.#o.nextDial();
    this.#dials.set(peer.dial, peer);
    this.#o.dial(peer.dial, addresses);
  }

  /** Forgets a finished dial, and returns its peer. */
  dialEnded(dial: number): Peer | undefined {
    const peer = this.#dials.get(dial);
    this.#dials.delete(dial);
    if (peer !== undefined) peer.dial = undefined;
    return peer;
  }

  /** Voters are redialed indefinitely, other servers only when they request a callback. */
  retry(peer: Peer, now: number): void {
    if (!this.#o.quorums().isVoter(peer.sid)) return this.forgetIfIdle(peer);
    const jitter = 0.5 + this.#o.random() / 2;
    peer.dialAt = Math.min(peer.dialAt, now + Math.ceil(peer.backoffMs * jitter));
    peer.backoffMs = Math.min(peer.backoffMs * 2, meshLimits.backoffMaxMs);
  }
}

/** The election addresses of server `sid`; undefined if it is not a member. */
export function electionAddresses(quorums: Quorums, sid: number): PeerAddress[] | undefined {
  return quorums.member(sid)?.addresses.map(({ host, electionPort }) => ({ host, port: electionPort }));
}
