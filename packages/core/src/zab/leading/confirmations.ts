// Confirms for sync that this server still leads. A replaced leader may not know it yet, and must not answer from its old
// state. A question is answered when a majority has replied to a ping that was sent after it, and when everything that was
// proposed before it is decided.

import type { Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Known } from '../member-state.ts';
import type { LearnerProgress } from './learner-progress.ts';

interface Question {
  /** Last proposal before it. */
  readonly after: Zxid;
  readonly done: (() => void)[];
  /** How many pings each learner must have answered; undefined until they are sent. */
  needed: ReadonlyMap<LearnerProgress, number> | undefined;
}

export class Confirmations {
  readonly #known: Known;
  readonly #epochStart: Zxid;
  readonly #questions: Question[] = [];

  constructor(known: Known, epochStart: Zxid) {
    this.#known = known;
    this.#epochStart = epochStart;
  }

  get count(): number {
    return this.#questions.reduce((sum, { done }) => sum + done.length, 0);
  }

  /** Calls `done` when it is confirmed that this server led when it had proposed up to `after`. */
  ask(after: Zxid, done: () => void): void {
    const last = this.#questions.at(-1);
    invariant(last === undefined || last.after <= after, 'syncs wait in the order of the proposals before them');
    if (last?.needed === undefined && last?.after === after) last.done.push(done);
    else this.#questions.push({ after, done: [done], needed: undefined });
  }

  /** Whether a question waits for a ping. */
  get isPingWanted(): boolean {
    return this.#questions.at(-1)?.needed === undefined && this.#questions.length > 0;
  }

  /** A ping went out. For each learner the first one after a question counts, also when it has joined since. */
  pinged(needed: ReadonlyMap<LearnerProgress, number>): void {
    for (const question of this.#questions) {
      const before = question.needed;
      if (before === undefined) question.needed = needed;
      else if ([...needed.keys()].some((learner) => !before.has(learner)))
        question.needed = new Map([...needed, ...before]);
    }
    this.answer();
  }

  /** Answers the questions that are confirmed, in their order. */
  answer(): void {
    for (let first = this.#questions[0]; first?.needed !== undefined; first = this.#questions[0]) {
      if (this.#isUndecided(first.after) || !this.#isConfirmed(first.needed)) return;
      this.#answerFirst();
    }
  }

  /**
   * Everything up to `end` is about to be decided. Returns how far that may go before a question has to be answered.
   *
   * A quorum has accepted what was proposed after the question, so this server led then: the pings are not waited for. The
   * answer goes out before the commit. Apache's followers match what comes against the oldest write or sync they have
   * forwarded, and after one in another order they answer no write and no sync any more.
   */
  before(end: Zxid): Zxid {
    for (let first = this.#questions[0]; first !== undefined && first.after < end; first = this.#questions[0]) {
      if (this.#isUndecided(first.after)) return first.after;
      this.#answerFirst();
    }
    return end;
  }

  #isUndecided(after: Zxid): boolean {
    return after > this.#known.history.committed && after > this.#epochStart;
  }

  #isConfirmed(needed: ReadonlyMap<LearnerProgress, number>): boolean {
    const { quorums, options } = this.#known;
    return quorums.isQuorum((sid) => {
      if (sid === options.sid) return true;
      for (const [learner, count] of needed)
        if (learner.sid === sid && learner.hasHistory && learner.pongs >= count) return true;
      return false;
    });
  }

  #answerFirst(): void {
    for (const done of this.#questions.shift()!.done) done();
  }
}
