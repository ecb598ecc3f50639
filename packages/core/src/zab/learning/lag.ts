// Decides whether a learner is so far behind a faster quorum that its clients are better off elsewhere, and whether a
// SNAP would end that at once (docs/internals/decisions/0046-slow-members.md). It needs nothing that Apache's leader lacks.
//
// The age of the transactions raises the suspicion. It proves nothing: it compares two clocks, and is as high when the
// whole ensemble is slow. The proof is a *probe*, a REVALIDATE of no session. A leader answers it at once, but behind all
// that it has sent before. So a commit that precedes the answer was made before the probe arrived. If this server had
// not even received that transaction long after it sent the probe, the quorum goes on without it.

import { formatZxid } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { EnsembleOptions, Lease } from '../zab.ts';
import type { Acceptance } from './acceptance.ts';
import type { LeaderChannel } from './leader-channel.ts';

export const probeSession = 0n as SessionId;

/** Above a pause of 3 s, and below the time after which a client with a session of 10 s gives up its connection. */
const usualLagMsMax = 4000;

/** A large syncLimit says that pauses are expected. */
const lagMsMax = ({ syncLimitMs }: EnsembleOptions): number =>
  Math.max(Math.min(usualLagMsMax, syncLimitMs), 0.4 * syncLimitMs);

interface LagProbe {
  readonly sentAt: number;
  /** The sizes of the tree, and of the writes that this server's clients had in flight, at that time. */
  readonly treeBytes: number;
  readonly ownBytes: number;
  /** The time since then in which older packets were arriving or waiting, and their size. */
  waitedMs: number;
  bytes: number;
  countedAt: number;
  /** The last transaction that had arrived when `waitedMs` reached half the limit. */
  reached: Zxid | undefined;
}

export class Lag {
  readonly #parts: RoleParts;
  readonly #local: MemberState;
  readonly #link: LeaderChannel;
  readonly #acceptance: Acceptance;
  readonly #lease: Lease;
  readonly #leader: number;
  readonly #limitMs: number;
  /** The age that transactions have when this server is current. */
  #usualAgeMs = 0;
  #probe: LagProbe | undefined;
  #probedAt = -Infinity;
  #observedAt: number;
  /** The time for which reading has waited for a log that a quorum has left far behind. */
  #blockedMs = 0;
  #isBehind = false;

  constructor(parts: RoleParts, link: LeaderChannel, acceptance: Acceptance, lease: Lease, leader: number) {
    this.#lease = lease;
    this.#parts = parts;
    this.#local = parts.local;
    this.#link = link;
    this.#acceptance = acceptance;
    this.#leader = leader;
    this.#limitMs = lagMsMax(parts.local.options);
    this.#observedAt = parts.local.now;
  }

  /** Call while serving: after `bytes` from the leader are handled, and with 0 at every tick. */
  observe(bytes: number): void {
    const { now, pace } = this.#local;
    this.#usualAgeMs = Math.min(this.#usualAgeMs, pace.ageMs);
    this.#blockedMs = this.#acceptance.isLogOutpaced ? this.#blockedMs + this.#since(this.#observedAt) : 0;
    this.#observedAt = now;

    if (this.#probe === undefined) this.#probeIfDue();
    else if (bytes > 0 || this.#acceptance.isLogBehind) this.#wait(this.#probe, bytes);

    const isOutpaced = this.#isOutpaced && this.#isSpare;
    if (!this.#isBehind && isOutpaced && Math.max(this.#lagMs, this.#blockedMs) >= this.#limitMs) this.#fallBehind();
    pace.observe(this.#isBehind || isOutpaced);
    const isRecovering = pace.isUnready && this.#isSpare;
    this.#parts.app.clients.asLearner?.lagsAs(this.#isBehind ? 'behind' : isRecovering ? 'recovering' : 'open');
  }

  /** Handles the leader's answer to the probe. */
  answered(): void {
    if (this.#probe === undefined) return;
    const { now, pace } = this.#local;
    // The round trip is an upper bound on the lag. The rest of the age comes from the clocks, or from a slow quorum.
    this.#usualAgeMs = Math.max(this.#usualAgeMs, pace.ageMs - (now - this.#probe.sentAt));
    this.#isBehind &&= this.#isOutpaced;
    this.#probe = undefined;
  }

  /** Call when the role ends. With a probe on its way, the leader has probably dropped this server for its backlog. */
  end(): void {
    if (this.#probe !== undefined && this.#probe.waitedMs >= this.#limitMs / 4) this.#local.pace.skipped();
  }

  get #lagMs(): number {
    return this.#local.pace.ageMs - this.#usualAgeMs;
  }

  #probeIfDue(): void {
    const { app } = this.#parts;
    const { now } = this.#local;
    const stepMs = this.#limitMs / 4;
    if (now < this.#probedAt + stepMs || (this.#lagMs < stepMs && !this.#isBehind)) return;
    this.#probedAt = now;
    const { treeBytes, clients } = app;
    this.#probe = {
      sentAt: now,
      treeBytes,
      ownBytes: clients.bytesInFlight,
      waitedMs: 0,
      countedAt: now,
      bytes: 0,
      reached: undefined,
    };
    this.#link.revalidate(probeSession, 0);
  }

  /** A longer gap is a pause, of this server or of its leader. */
  #since(time: number): number {
    return Math.min(this.#local.now - time, this.#limitMs / 4);
  }

  #wait(probe: LagProbe, bytes: number): void {
    probe.waitedMs += this.#since(probe.countedAt);
    probe.countedAt = this.#local.now;
    probe.bytes += bytes;
    if (probe.waitedMs >= this.#limitMs / 2) probe.reached ??= this.#local.history.last;
  }

  /** True if the quorum is proved to be ahead. A backlog of this server's own writes is only their back pressure. */
  get #isOutpaced(): boolean {
    if (this.#blockedMs >= this.#limitMs / 2) return true;
    const probe = this.#probe;
    return (
      probe?.reached !== undefined && this.#acceptance.committed > probe.reached && probe.bytes > 2 * probe.ownBytes
    );
  }

  #fallBehind(): void {
    const { history, pace, replacement } = this.#local;
    const cause = this.#acceptance.isLogSlow ? 'its disk' : 'its link to the leader, or its CPU,';
    const what = `this server is more than ${this.#limitMs} ms behind the quorum (from syncLimit): ${cause} is slower than the writes`;
    // If the last SNAP has not helped, the writes are too fast for the link, and another would only disconnect everyone.
    // Without a lease, nothing would keep the sessions while their handshakes wait behind the next backlog.
    if (!pace.hasLagged && this.#lease.end < Infinity && this.#isSnapQuick) {
      replacement.isRequested = true;
      return this.#parts.node.leave(`${what}. It asks for a snapshot, to skip the backlog`, this.#leader);
    }
    this.#isBehind = true;
    pace.fail(what, { leader: this.#leader, zxid: formatZxid(history.committed) });
  }

  /** True if the tree would arrive within half the limit. It must not be growing, or the SNAP would contain the backlog. */
  get #isSnapQuick(): boolean {
    if (this.#probe === undefined || this.#acceptance.isLogSlow) return false;
    const { bytes, waitedMs, treeBytes: before } = this.#probe;
    const { treeBytes } = this.#parts.app;
    return treeBytes * waitedMs < (bytes * this.#limitMs) / 2 && treeBytes - before < bytes / 4;
  }

  /** The proof is a few seconds old, and a voter that has failed since may have made this one necessary. */
  get #isSpare(): boolean {
    const { quorums, options } = this.#local;
    const { election } = this.#parts.node;
    const remains = (sid: number): boolean =>
      sid === this.#leader || (sid !== options.sid && election.isConnected(sid));
    return !quorums.isVoter(options.sid) || quorums.isQuorum(remains);
  }
}
