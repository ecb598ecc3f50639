// Admission control on the quorum port, whose peers may be unauthenticated. Until its handshake (FOLLOWERINFO or
// OBSERVERINFO), a connection gets little memory and time, and the oldest is evicted first, so idle connections cannot
// lock out a member. A handshake with the id of a connected learner replaces it only if the old connection stops
// answering pings, as after a reboot.

import { ProtocolError, epochOf, limits, readLearnerInfo } from '@corral/protocol';
import type { QuorumPacket } from '@corral/protocol';
import { unfinishedBytesMax } from '../queue-limits.ts';
import type { Handshake, Leading } from './leader-interface.ts';
import type { LearnerProgress } from './learner-progress.ts';

export const admissionLimits = {
  /** Limit on quorum port connections that have not sent a handshake. Above it, the oldest is closed. */
  handshakesMax: 64,
  /** Time allowed for a new connection to send FOLLOWERINFO or OBSERVERINFO. */
  handshakeTimeoutMs: 3000,
  /** Limit on connections with the same server id that are still in discovery or synchronization. */
  perServerMax: 4,
  /** Limit on connected servers that are in no configuration. */
  joinersMax: 16,
} as const;

/** Minimum size at which an incomplete packet counts toward `unfinishedBytesMax`. */
const largeBytes = 1 << 20;
/** One request always fits, with its identities. A learner's jute.maxbuffer may be larger than this server's. */
const loneBytesMax = limits.learnerFieldBytesMax + largeBytes;

interface WaitingHandshake {
  readonly handshake: Handshake;
  /** The existing connection with the same id. It is dropped unless it sends a packet before `until`. */
  readonly older: LearnerProgress;
  readonly until: number;
}

export class LearnerAdmission {
  readonly #leading: Leading;
  readonly #admit: (learner: LearnerProgress, handshake: Handshake) => void;
  readonly #waiting = new Map<LearnerProgress, WaitingHandshake>();

  constructor(leading: Leading, admit: (learner: LearnerProgress, handshake: Handshake) => void) {
    this.#leading = leading;
    this.#admit = admit;
  }

  /** The handshake timeout, capped by initLimit. */
  get handshakeTimeoutMs(): number {
    return Math.min(admissionLimits.handshakeTimeoutMs, this.#leading.local.options.initLimitMs);
  }

  /** Evicts the oldest connection without a handshake if there are too many. Call before adding a connection. */
  makeRoom(): void {
    const unidentified = this.#all(({ state }) => state === 'connected');
    if (unidentified.length >= admissionLimits.handshakesMax)
      this.#leading.drop(unidentified[0], `evicted: ${admissionLimits.handshakesMax} connections await a handshake`);
  }

  receiveHandshake(learner: LearnerProgress, packet: QuorumPacket, isObserver: boolean): void {
    const { sid, protocolVersion, configVersion } = readLearnerInfo(packet.data);
    const { options, quorums } = this.#leading.local;
    if (protocolVersion < 0x10000)
      throw new ProtocolError(`protocol version ${protocolVersion} is no longer supported`);
    if (sid === options.sid) throw new ProtocolError(`server ${sid} connected to itself: two servers have this id`);
    const handshake = { sid, accepted: epochOf(packet.zxid), configVersion, isObserver };
    learner.sid = sid;
    const older = this.#all((other) => other.sid === sid && other !== learner && sid >= 0);
    const live = this.#leading.isServing ? older.find(({ isForwarded }) => isForwarded) : undefined;
    if (live !== undefined) return this.#wait(learner, handshake, live);
    if (older.length >= admissionLimits.perServerMax)
      this.#leading.drop(older[0], `server ${sid} exceeds the limit of ${admissionLimits.perServerMax} connections`);
    const joiners = this.#all((other) => other.state !== 'connected' && !quorums.knows(other.sid));
    if (!quorums.knows(sid) && joiners.length >= admissionLimits.joinersMax)
      throw new ProtocolError(
        `server ${sid} is in no configuration, and the limit of ${admissionLimits.joinersMax} non-members is reached`,
      );
    this.#admit(learner, handshake);
  }

  /**
   * Bounds the memory of incomplete packets, whose rest may never arrive. Over the limit, drops the learner that has
   * gone longest without a complete packet.
   */
  boundUnfinished({ reader }: LearnerProgress): void {
    if (reader.unfinishedBytes < largeBytes) return;
    const large = this.#all((other) => other.reader.unfinishedBytes >= largeBytes);
    const bytes = large.reduce((sum, other) => sum + other.reader.unfinishedBytes, 0);
    const bytesMax = Math.max(unfinishedBytesMax(this.#leading.local.options), large.length === 1 ? loneBytesMax : 0);
    if (bytes <= bytesMax) return;
    const slowest = large.reduce((a, b) => (b.heardAt < a.heardAt ? b : a));
    this.#leading.drop(slowest, `incomplete packets of all learners exceed ${bytesMax} bytes`);
  }

  #wait(learner: LearnerProgress, handshake: Handshake, older: LearnerProgress): void {
    for (const [other, waiting] of this.#waiting) if (waiting.older === older) this.#refuse(other, older);
    const { now, options } = this.#leading.local;
    const until = now + Math.min(options.syncLimitMs / 2, 2 * options.tickMs);
    learner.state = 'waiting';
    this.#waiting.set(learner, { handshake, older, until });
  }

  #refuse(learner: LearnerProgress, { link, sid }: LearnerProgress): void {
    this.#waiting.delete(learner);
    const reason = `server ${sid} already has a live connection from ${link.address}: two servers may have this id`;
    this.#leading.drop(learner, reason);
  }

  /** A packet proves that a learner is alive, so connections waiting to replace it are rejected. */
  received(learner: LearnerProgress): void {
    if (this.#waiting.size === 0) return;
    for (const [other, { older }] of this.#waiting) if (older === learner) this.#refuse(other, older);
  }

  /** Called when a learner's connection closes. Admits a waiting connection with the same server id, if any. */
  gone(learner: LearnerProgress): void {
    this.#waiting.delete(learner);
    for (const [other, { handshake, older }] of this.#waiting) {
      if (older !== learner) continue;
      this.#waiting.delete(other);
      this.#guard(other, () => this.#admit(other, handshake));
    }
  }

  /** Closes all other connections with the id of a learner that has acknowledged NEWLEADER. */
  settle(learner: LearnerProgress): void {
    for (const other of this.#all(({ sid }) => sid === learner.sid))
      if (other !== learner) this.#leading.drop(other, `server ${learner.sid} has synchronized on another connection`);
  }

  get deadline(): number {
    let deadline = Infinity;
    for (const { until } of this.#waiting.values()) deadline = Math.min(deadline, until);
    return deadline;
  }

  tick(): void {
    const { now } = this.#leading.local;
    for (const { older, until } of this.#waiting.values())
      if (now >= until)
        this.#leading.drop(older, `server ${older.sid} has reconnected, and its old connection is silent`);
  }

  #guard(learner: LearnerProgress, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#leading.drop(learner, error.message);
    }
  }

  #all(is: (learner: LearnerProgress) => boolean): LearnerProgress[] {
    return [...this.#leading.learners.values()].filter((learner) => !learner.isGone && is(learner));
  }
}
