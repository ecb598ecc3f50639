// Confirms leadership for sync, like Raft's ReadIndex. A deposed leader may not know it yet, and must not answer from
// stale state. A sync completes when a quorum has answered a ping sent after it, and all earlier proposals are
// committed.

import type { Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { MemberState } from '../member-state.ts';
import type { LearnerProgress } from './learner-progress.ts';

interface PendingSync {
  /** Last zxid proposed before the sync. */
  readonly after: Zxid;
  readonly done: (() => void)[];
  /** Per learner, the count of ping replies that confirms this sync; undefined until its ping is sent. */
  needed: ReadonlyMap<LearnerProgress, number> | undefined;
}

export class Confirmations {
  readonly #local: MemberState;
  readonly #epochStart: Zxid;
  readonly #syncs: PendingSync[] = [];

  constructor(local: MemberState, epochStart: Zxid) {
    this.#local = local;
    this.#epochStart = epochStart;
  }

  get count(): number {
    return this.#syncs.reduce((sum, { done }) => sum + done.length, 0);
  }

  /** Calls `done` once leadership is confirmed and the proposals up to `after` are committed. */
  ask(after: Zxid, done: () => void): void {
    const last = this.#syncs.at(-1);
    invariant(last === undefined || last.after <= after, 'syncs wait in the order of the proposals before them');
    if (last?.needed === undefined && last?.after === after) last.done.push(done);
    else this.#syncs.push({ after, done: [done], needed: undefined });
  }

  /** True while a sync is waiting for a round of pings to be sent. */
  get isPingWanted(): boolean {
    return this.#syncs.at(-1)?.needed === undefined && this.#syncs.length > 0;
  }

  /** Records a round of pings. Each learner's first ping after a sync counts, even if the learner joined later. */
  pinged(needed: ReadonlyMap<LearnerProgress, number>): void {
    for (const sync of this.#syncs) {
      const before = sync.needed;
      if (before === undefined) sync.needed = needed;
      else if ([...needed.keys()].some((learner) => !before.has(learner)))
        sync.needed = new Map([...needed, ...before]);
    }
    this.answer();
  }

  /** Answers, in order, the sync requests for which a quorum has confirmed this leader. */
  answer(): void {
    for (let first = this.#syncs[0]; first?.needed !== undefined; first = this.#syncs[0]) {
      if (this.#isUncommitted(first.after) || !this.#isConfirmed(first.needed)) return;
      this.#answerFirst();
    }
  }

  /**
   * Called before committing up to `end`. Returns how far to commit before the next sync must be answered.
   *
   * A quorum's ACK of a later proposal confirms leadership too, so such a sync need not wait for pings. Its reply must
   * precede that commit: an Apache follower matches replies against its oldest forwarded write or sync, and after a
   * reordering answers none any more.
   */
  before(end: Zxid): Zxid {
    for (let first = this.#syncs[0]; first !== undefined && first.after < end; first = this.#syncs[0]) {
      if (this.#isUncommitted(first.after)) return first.after;
      this.#answerFirst();
    }
    return end;
  }

  #isUncommitted(after: Zxid): boolean {
    return after > this.#local.history.committed && after > this.#epochStart;
  }

  #isConfirmed(needed: ReadonlyMap<LearnerProgress, number>): boolean {
    const { quorums, options } = this.#local;
    return quorums.isQuorum((sid) => {
      if (sid === options.sid) return true;
      for (const [learner, count] of needed)
        if (learner.sid === sid && learner.hasHistory && learner.pongs >= count) return true;
      return false;
    });
  }

  #answerFirst(): void {
    for (const done of this.#syncs.shift()!.done) done();
  }
}
