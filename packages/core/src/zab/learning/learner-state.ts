// The learner's side of applying: what is decided and durable changes the tree, and a sync is answered when everything that
// was decided before it is applied.
//
// A digest that is not that of the tree here says that one of the two is wrong, and not which. A tree that differs goes on to
// differ; a digest that a leader has told wrongly is followed by right ones. So the next ones decide, which this server has
// made if nobody writes, and until then no client hears anything from a tree that may be wrong.

import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Differences } from '../divergence.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Application } from '../zab.ts';

/** Digests that have to differ in a row. */
const differingMax = 3;
/** For these to come, in milliseconds: clients wait meanwhile. */
const doubtMsMax = 1000;

export class LearnerState {
  readonly #known: Known;
  readonly #app: Application;
  readonly #differences: Differences;
  readonly #leader: number;
  /** For each sync the transaction that has to be applied before the answer. */
  readonly #syncs: Zxid[] = [];
  #doubt: { readonly zxid: Zxid; readonly until: number; differing: number } | undefined;

  constructor({ known, app, differences }: RoleParts, leader: number) {
    this.#known = known;
    this.#app = app;
    this.#differences = differences;
    this.#leader = leader;
  }

  /** Applies up to `to`. Returns the transaction behind which the tree is not the leader's and must not be served. */
  apply(to: Zxid): Zxid | undefined {
    const { history } = this.#known;
    const app = this.#app;
    if (to <= history.committed && app.applied >= to) return undefined;
    this.#known.traced('decided', this.#leader, history.committed, to);
    for (let i = history.indexAfter(app.applied); i < history.length; i++) {
      const entry = history.at(i)!;
      if (entry.zxid > to) break;
      // A sync keeps its place among the commits, because the pipeline tells requests apart by it.
      this.answerSyncs(app.applied);
      if (this.#isWrong(entry.zxid, app.deliver(entry))) return entry.zxid;
    }
    invariant(app.applied >= to, 'no transaction is left out', { applied: app.applied, to });
    if (to > history.committed) history.decide(to);
    history.trim(history.committed);
    this.answerSyncs();
    return undefined;
  }

  /** Whether the tree behind `zxid` must not be served: it differs, and not for the first time. */
  #isWrong(zxid: Zxid, agrees: boolean | undefined): boolean {
    const { now } = this.#known;
    const differences = this.#differences;
    if (agrees === undefined) return false;
    if (agrees) {
      this.#relieve();
      return false;
    }
    if (!differences.mayReplace) return differences.found(this.#leader, zxid);
    if (this.#doubt === undefined) {
      this.#doubt = { zxid, until: now + doubtMsMax, differing: 1 };
      this.#app.doubt();
      return false;
    }
    return ++this.#doubt.differing >= differingMax && differences.found(this.#leader, zxid);
  }

  #relieve(): void {
    if (this.#doubt === undefined) return;
    const facts = { leader: this.#leader, zxid: formatZxid(this.#doubt.zxid) };
    this.#doubt = undefined;
    this.#app.trust();
    this.#known.note('warn', "a digest of the leader's was wrong, and the next one is right: nothing differs", facts);
  }

  /** When it has to be known whose tree is wrong. */
  get deadline(): number {
    return this.#doubt?.until ?? Infinity;
  }

  /** Nothing has come that says more: returns the transaction behind which the tree is taken for wrong. */
  overdue(): Zxid | undefined {
    if (this.#doubt === undefined || this.#known.now < this.#doubt.until) return undefined;
    const { zxid } = this.#doubt;
    return this.#differences.found(this.#leader, zxid) ? zxid : undefined;
  }

  /** The leader has answered a sync, when it had decided this. */
  synced(decided: Zxid): void {
    this.#syncs.push(decided);
  }

  answerSyncs(applied = this.#known.history.committed): void {
    while (this.#syncs.length > 0 && this.#syncs[0] <= applied) {
      this.#syncs.shift();
      this.#app.pipeline.learner.synced();
    }
  }
}
