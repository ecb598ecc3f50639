// The time between two roles, in which a member keeps its client connections. It decides how long they wait, and whether
// they may go on under the next leader. That needs the knowledge that their sessions have not moved:
//
// - Every leader since has logged each move (pipeline/writes/moves.ts), and this member has applied them all.
// - Or, beside an older release, the next leader is the successor that a handover has named, in the very next epoch.
//   It has inherited the owners of the sessions.

import type { HandOver } from '@corral/protocol';
import type { Continuity } from '../pipeline/roles/role-change.ts';
import type { MemberState } from '../zab/member-state.ts';

/** Time for an election among members that are ready for it. */
const electionMs = 500;

export class LeaderWait {
  readonly #local: MemberState;
  /** The last epoch in which this member has served. */
  readonly #epoch: number;
  readonly #handOver: HandOver | undefined;
  readonly #since: number;
  /** A member that finds no leader by then is probably cut off, and its clients are better off elsewhere. */
  #searchUntil: number;

  /** Undefined if no leader can continue the connections. `handOver`: its announcement, if it has ended the role. */
  static begin(local: MemberState, handOver: HandOver | undefined): LeaderWait | undefined {
    return local.areMovesLogged || handOver !== undefined ? new LeaderWait(local, handOver) : undefined;
  }

  private constructor(local: MemberState, handOver: HandOver | undefined) {
    const { now, leaseTerms, epochs } = local;
    this.#local = local;
    this.#epoch = epochs.current;
    this.#handOver = handOver;
    this.#since = now;
    this.#searchUntil = Math.max(now + electionMs, Math.min(now, this.#leaseEnd) + leaseTerms.graceMs);
  }

  get #leaseEnd(): number {
    return this.#local.formerLease?.end ?? this.#since;
  }

  /** The last role's lease. Every later leader waits for it, so reads and pings are answered until it ends. */
  get lease(): { readonly end: number; readonly lapsedMs: number } {
    const { now, leaseTerms } = this.#local;
    const end = this.#leaseEnd;
    const lapsedMs = Math.max(0, now - end);
    return { end, lapsedMs: lapsedMs - (lapsedMs % leaseTerms.renewalMs) };
  }

  /** Call after each input. `isJoining`: a leader is elected, and this member has reached it. */
  isOver(isJoining: boolean): boolean {
    const { now, options } = this.#local;
    if (isJoining) this.#searchUntil = Math.max(this.#searchUntil, now + electionMs);
    return now >= Math.min(this.#searchUntil, this.#since + Math.max(electionMs, options.syncLimitMs));
  }

  /** The next time at which `isOver` and `lease` must be checked. */
  get deadline(): number {
    const { now } = this.#local;
    const { renewalMs } = this.#local.leaseTerms;
    const next = this.#since + (Math.floor((now - this.#since) / renewalMs) + 1) * renewalMs;
    // Rounding may give the present, and the member would be woken again and again.
    return next > now ? next : next + renewalMs;
  }

  /** Undefined if the connections cannot go on under this leader. */
  continuityWith(leader: number, epoch: number): Continuity | undefined {
    const areMovesLogged = this.#local.movesLoggedSince <= this.#epoch;
    const isNamed = leader === this.#handOver?.successor && epoch === this.#epoch + 1;
    if (!areMovesLogged && !isNamed) return undefined;
    return { areMovesLogged, isLaterEpoch: epoch > this.#epoch, owners: isNamed ? this.#handOver.owners : undefined };
  }
}
