// The leader's state for one learner connection, like ZooKeeper's LearnerHandler.

import { JuteWriter, PacketReader, ProtocolError, limits, zxidZero } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { DiskOp, PeerLink, SnapshotSource } from '../../contract/effects.ts';
import { SendQueue } from './send-queue.ts';

/** Bytes allowed before the handshake is answered. FOLLOWERINFO takes fewer than 100. */
export const handshakeBytesMax = 4096;

/**
 * The states of a learner, in order:
 * - connected: FOLLOWERINFO or OBSERVERINFO has not arrived.
 * - waiting: another live connection has the same server id.
 * - introduced: has reported its accepted epoch, and awaits LEADERINFO. It has promised nothing yet.
 * - informed: LEADERINFO is sent.
 * - acknowledged: ACKEPOCH has arrived; awaits the end of discovery, or its turn for a SNAP.
 * - sending: DIFF, TRUNC or SNAP is in progress.
 * - synchronised: NEWLEADER is sent; receives the broadcast.
 * - serving: UPTODATE is sent.
 * - gone: disconnected.
 */
export type LearnerStage =
  | 'connected'
  | 'waiting'
  | 'introduced'
  | 'informed'
  | 'acknowledged'
  | 'sending'
  | 'synchronised'
  | 'serving'
  | 'gone';

export class LearnerProgress {
  readonly connection: number;
  readonly link: PeerLink;
  readonly queue: SendQueue;
  readonly reader: PacketReader;
  /** Packets for this learner only. Always flushed before the next broadcast bytes. */
  readonly out = new JuteWriter(1024);
  state: LearnerStage = 'connected';
  sid = -1;
  isObserver = false;
  /** Version of the learner's active configuration. */
  configVersion = 0;
  /** True if the learner has said that it cannot store a configuration, so that a change of members halts it. */
  isConfigReadOnly = false;
  /** The learner claims an accepted epoch above the leader's. It gets LEADERINFO, but its ACKEPOCH is rejected. */
  hasHigherEpoch = false;
  /** The learner's last zxid in ACKEPOCH; -1 if it requests a snapshot. */
  lastZxid = zxidZero;
  /** Current epoch and history id from ACKEPOCH. Apache servers send no history id. */
  currentEpoch = -1;
  historyId: number | undefined;
  /** The learner's implementation; `unknown` until ACKEPOCH. */
  software: 'unknown' | 'corral' | 'apache' = 'unknown';
  /** The learner's key for session passwords; empty if it sent none. */
  key = '';
  /** True from the ACK of NEWLEADER until the disconnect. Only then do the learner's ACKs count toward a quorum. */
  hasHistory = false;
  /** The learner's log is durable up to this zxid. Never decreases, and never exceeds the last proposal. */
  acked: Zxid = zxidZero;
  /** Zxid of the learner's last ACK recorded in the decision trace. Always `traced <= acked`. */
  traced: Zxid = zxidZero;
  /** Last zxid sent during synchronization. While the state is `sending`, later entries stay in the history. */
  cursor = zxidZero;
  snapshot: SnapshotSource | undefined;
  /** Size of the committed transactions sent during synchronization. */
  diffBytes = 0;
  /** Extra send backlog that is allowed until it first empties: writes go on while the learner stores a snapshot. */
  catchUpBytes = 0;
  /** Defined once the learner has lost its share of the leader's memory. It is dropped in the next turn. */
  whyYielded: string | undefined;
  /** How this learner is synchronized; `none` until synchronization starts. */
  sync: 'none' | 'DIFF' | 'TRUNC' | 'SNAP' = 'none';
  /** The learner is dropped at this time. Each packet extends it by initLimit, or by syncLimit once synchronized. */
  deadline: number;
  /** Time of its last complete packet. */
  heardAt: number;
  /** Time of its last report of active sessions. */
  reportedAt = -Infinity;
  /** While `awaitedZxid > acked`, the timeout of the next ACK runs from `awaitedSince`. */
  awaitedSince = Infinity;
  awaitedZxid: Zxid = zxidZero;
  /** Time since which every ping has found a send backlog; Infinity if the last one found none. */
  queuedSince = Infinity;
  pings = 0;
  pongs = 0;
  /** Rate limit units that this learner used in event loop turn number `spentAt` (learner-rate-limit.ts). */
  spent = 0;
  spentAt = -1;
  /** While true, the socket is paused until the next turn, and unparsed bytes wait in `kept`. */
  isPostponed = false;
  readonly kept = new JuteWriter(0);
  readonly since: number;
  #received = 0;

  constructor(connection: number, link: PeerLink, now: number, deadline: number) {
    this.connection = connection;
    this.link = link;
    this.queue = new SendQueue(link);
    this.reader = new PacketReader(limits.learnerFieldBytesMax);
    this.since = now;
    this.heardAt = now;
    this.deadline = deadline;
  }

  /** A learner receives the broadcast from NEWLEADER on. */
  get isForwarded(): boolean {
    return this.state === 'synchronised' || this.state === 'serving';
  }

  get isGone(): boolean {
    return this.state === 'gone';
  }

  /** Buffers received bytes. Throws ProtocolError above the size limit of the handshake. */
  push(bytes: Uint8Array, start: number, end: number): void {
    this.#received += end - start;
    if ((this.state === 'connected' || this.state === 'waiting') && this.#received > handshakeBytesMax)
      throw new ProtocolError(`the learner sent more than ${handshakeBytesMax} bytes during the handshake`);
    this.reader.push(bytes, start, end);
  }

  flush(durable: DiskOp): void {
    if (this.out.length > 0 && this.state !== 'gone') this.queue.sendOwn(this.out.split(1024), durable);
  }

  /** Frees all that waits for this learner, whose ACKs no longer count. */
  forget(): void {
    this.state = 'gone';
    this.hasHistory = false;
    this.snapshot?.abandon();
    this.snapshot = undefined;
    this.queue.clear();
  }

  /** Frees the copies of its SNAP, which cannot go on then. */
  yield(reason: string): void {
    this.whyYielded = reason;
    this.snapshot?.abandon();
  }
}

/** A joining voter that is still connected as an observer does not count as a synchronized follower. */
export function isSyncedFollower(learners: ReadonlyMap<number, LearnerProgress>, sid: number): boolean {
  for (const learner of learners.values())
    if (learner.sid === sid && learner.hasHistory && !learner.isObserver) return true;
  return false;
}
