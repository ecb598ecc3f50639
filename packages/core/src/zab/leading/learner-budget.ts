// One total for all the memory that a leader holds for its learners: the broadcast that waits for them, the history
// that their synchronizations pin, and the old nodes that their SNAPs copy. Above it, observers yield before voters, and
// the largest consumer first.

import { byteText } from '@corral/protocol';
import { backlogBytesMin, learnerBytesMax, loneLearnerBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Leading } from './leader-interface.ts';
import type { LearnerProgress } from './learner-progress.ts';
import { isNeeded } from './slow-learners.ts';

/** What the leader holds for one learner, in bytes. */
interface Holding {
  readonly learner: LearnerProgress;
  /** Where `shared` lies. The learners of one source share the bytes of the one that lags most. */
  readonly source: 'history' | 'followers' | 'observers';
  readonly shared: number;
  readonly own: number;
}

function totalOf(holdings: readonly Holding[]): number {
  const shared = { history: 0, followers: 0, observers: 0 };
  let own = 0;
  for (const holding of holdings) {
    shared[holding.source] = Math.max(shared[holding.source], holding.shared);
    own += holding.own;
  }
  return own + shared.history + shared.followers + shared.observers;
}

export class LearnerBudget {
  readonly #parts: RoleParts;
  readonly #leading: Leading;
  readonly #yielded: (learner: LearnerProgress) => void;

  /** `yielded` is called for each learner that must give up its memory. */
  constructor(parts: RoleParts, leading: Leading, yielded: (learner: LearnerProgress) => void) {
    this.#parts = parts;
    this.#leading = leading;
    this.#yielded = yielded;
  }

  get bytesMax(): number {
    const { local, app } = this.#parts;
    return learnerBytesMax(local.options, app.treeBytes, app.clients.heldBytes);
  }

  /** A voter of a proposed configuration counts, also while it observes. A server that awaits its addition does not. */
  isVoter({ sid }: LearnerProgress): boolean {
    return this.#parts.local.quorums.isVoter(sid);
  }

  heldBytes(whose: 'voters' | 'all' = 'all'): number {
    return totalOf(this.#holdings().filter(({ learner }) => whose === 'all' || this.isVoter(learner)));
  }

  /**
   * Makes learners yield until the others fit. One transaction can delete more than the budget, so this also runs while
   * a SNAP copies nodes, in the middle of a change. That is why it only frees memory, and leaves the drop to `dropOversized`.
   */
  enforce(): void {
    if (this.#fitsUnshared) return;
    for (let victim = this.#victim(); victim !== undefined; victim = this.#victim()) {
      const { learner, shared, own } = victim;
      learner.yield(
        `send backlog exceeds the leader's limit of ${byteText(this.bytesMax)} for all learners: with ` +
          `${byteText(shared + own)}, this ${this.isVoter(learner) ? 'voter' : 'observer'} holds the most`,
      );
      this.#yielded(learner);
      this.#parts.node.requestTurn();
    }
  }

  dropOversized(): void {
    this.enforce();
    for (const learner of this.#leading.learners.values())
      if (learner.whyYielded !== undefined) this.#leading.drop(learner, learner.whyYielded);
  }

  /** The usual case, which every turn checks without allocating. */
  get #fitsUnshared(): boolean {
    let bytes = 0;
    for (const { state, queue } of this.#leading.learners.values()) {
      if (state === 'sending') return false;
      bytes += queue.sharedBytes + queue.ownBytes;
    }
    return bytes <= this.bytesMax;
  }

  /** Writes in flight do not count: back pressure bounds them. */
  #holdings(): Holding[] {
    const { local, app } = this.#parts;
    const { bytesInFlight } = app.clients;
    const active = [...this.#leading.learners.values()].filter((one) => !one.isGone && one.whyYielded === undefined);
    return active.map((learner): Holding => {
      const { state, isObserver, queue, cursor, snapshot } = learner;
      if (state === 'sending') {
        const shared = Math.max(0, local.history.bytesAfter(cursor) - bytesInFlight);
        return { learner, source: 'history', shared, own: queue.ownBytes + (snapshot?.heldBytes ?? 0) };
      }
      const shared = Math.max(0, queue.sharedBytes - bytesInFlight);
      if (isObserver) return { learner, source: 'observers', shared, own: queue.ownBytes };
      // A follower that has just joined has the outstanding proposals in its socket.
      const own = Math.max(0, queue.ownBytes + queue.sharedBytes - bytesInFlight - shared);
      return { learner, source: 'followers', shared, own };
    });
  }

  #victim(): Holding | undefined {
    const all = this.#holdings();
    if (this.#fits(all)) return undefined;
    const voters = all.filter(({ learner }) => this.isVoter(learner));
    // If the voters exceed the budget by themselves, no observer's drop would save the largest of them.
    const voter = this.#fits(voters) ? undefined : this.#largest(voters, []);
    const observers = all.filter((holding) => !voters.includes(holding));
    return voter ?? this.#largest(observers, voters);
  }

  /**
   * A learner that joins is sent the writes of the time that its tree takes, so it may need more than the budget. The
   * total may then be as much as the largest of them holds, plus a little for the learners that keep up.
   */
  #fits(holdings: readonly Holding[]): boolean {
    const { options } = this.#parts.local;
    let joining = 0;
    for (const { learner, shared, own } of holdings) {
      const allowed = learner.state === 'sending' ? Infinity : backlogBytesMin(options) + learner.catchUpBytes;
      if (shared + own <= allowed) joining = Math.max(joining, shared + own);
    }
    const lone = Math.min(joining + options.commitLogBytes, loneLearnerBytesMax(options, this.#parts.app.treeBytes));
    return totalOf(holdings) <= Math.max(this.bytesMax, lone);
  }

  /** Of those that may be dropped, the one that holds the most beyond what `kept` hold anyway. */
  #largest(candidates: readonly Holding[], kept: readonly Holding[]): Holding | undefined {
    const keptBytes = totalOf(kept);
    let [largest, most]: [Holding | undefined, number] = [undefined, 0];
    for (const holding of candidates) {
      const bytes = totalOf([holding, ...kept]) - keptBytes;
      if (bytes > most && this.#mayDrop(holding)) [largest, most] = [holding, bytes];
    }
    return largest;
  }

  #mayDrop({ learner, shared, own }: Holding): boolean {
    // Such a lag is normal, and it hardly multiplies: the broadcast in it is shared.
    if (learner.state !== 'sending' && shared + own <= backlogBytesMin(this.#parts.local.options)) return false;
    // Commits wait for a voter that the quorum needs, so what it holds cannot grow.
    return !isNeeded(learner, this.#leading);
  }
}
