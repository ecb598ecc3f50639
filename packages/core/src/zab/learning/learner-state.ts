// Applies committed transactions on a learner.
//
// A digest mismatch means that either the tree or the leader's digest is wrong. A diverged tree keeps mismatching,
// while a wrong digest is followed by correct ones. So the learner triggers more transactions, and withholds all
// replies until their digests settle the question.

import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Divergence } from '../divergence.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Application } from '../zab.ts';

/** Consecutive digest mismatches that prove divergence. */
const mismatchesMax = 3;
/** Longest wait for further digests after a mismatch. Clients get no replies meanwhile. */
const mismatchTimeoutMs = 1000;

export class LearnerState {
  readonly #local: MemberState;
  readonly #app: Application;
  readonly #divergence: Divergence;
  readonly #leader: number;
  #mismatch: { readonly zxid: Zxid; readonly until: number; differing: number } | undefined;

  constructor({ local, app, divergence }: RoleParts, leader: number) {
    this.#local = local;
    this.#app = app;
    this.#divergence = divergence;
    this.#leader = leader;
  }

  /** Applies transactions up to `to`. If the tree turns out to have diverged, stops and returns that zxid. */
  apply(to: Zxid): Zxid | undefined {
    const { history } = this.#local;
    const app = this.#app;
    if (to <= history.committed && app.applied >= to) return undefined;
    this.#local.traced('decided', this.#leader, history.committed, to);
    for (let i = history.indexAfter(app.applied); i < history.length; i++) {
      const entry = history.at(i)!;
      if (entry.zxid > to) break;
      if (this.#isWrong(entry.zxid, app.deliver(entry))) return entry.zxid;
    }
    invariant(app.applied >= to, 'all commits are applied', { applied: app.applied, to });
    if (to > history.committed) history.commit(to);
    return undefined;
  }

  /** Tracks digest mismatches. True once the tree counts as diverged and must not be served. */
  #isWrong(zxid: Zxid, agrees: boolean | undefined): boolean {
    const { now } = this.#local;
    const divergence = this.#divergence;
    if (agrees === undefined) return false;
    if (agrees) {
      this.#clearMismatch();
      return false;
    }
    if (!divergence.mayReplace) return divergence.found(this.#leader, zxid);
    if (this.#mismatch === undefined) {
      this.#mismatch = { zxid, until: now + mismatchTimeoutMs, differing: 1 };
      this.#app.doubt();
      return false;
    }
    return ++this.#mismatch.differing >= mismatchesMax && divergence.found(this.#leader, zxid);
  }

  /** Call once clients are served. Until then, a doubt could neither withhold their replies nor cause transactions. */
  renewDoubt(): void {
    if (this.#mismatch !== undefined) this.#app.doubt();
  }

  #clearMismatch(): void {
    if (this.#mismatch === undefined) return;
    const fields = { leader: this.#leader, zxid: formatZxid(this.#mismatch.zxid) };
    this.#mismatch = undefined;
    this.#app.trust();
    this.#local.note(
      'warn',
      'the leader sent a wrong digest, but a later one matches: the data has not diverged',
      fields,
    );
  }

  /** The time at which an unresolved digest mismatch counts as divergence. */
  get deadline(): number {
    return this.#mismatch?.until ?? Infinity;
  }

  /** The zxid of a mismatch that no later digest has resolved in time, if the tree now counts as diverged. */
  overdue(): Zxid | undefined {
    if (this.#mismatch === undefined || this.#local.now < this.#mismatch.until) return undefined;
    const { zxid } = this.#mismatch;
    return this.#divergence.found(this.#leader, zxid) ? zxid : undefined;
  }
}
