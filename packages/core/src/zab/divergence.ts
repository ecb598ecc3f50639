// Handles a state that differs from the leader's. Replicas that have applied the same transactions have trees with
// the same digest; where that is not so, one of them answers its clients wrongly, and no vote can be given on such a state.
//
// One wrong digest may be a mistake of the leader's, and all its learners would replace their state at once: learner-state.ts
// looks at the next ones first. A learner that differs stops serving, tells its leader, and takes the leader's state instead of its own, which is kept
// aside. A leader from which a majority of the voters differ is the odd one itself: it gives up its vote and its state,
// which those that differed from it hear, and they elect another. A state that differs again right after it was replaced is not
// cured by replacing it: then this is only said and counted, as ZooKeeper's servers do.

import { formatZxid, zxidNone } from '@corral/protocol';
import type { Notification, QuorumPacket, Zxid } from '@corral/protocol';
import { beginningOf } from './leading/sync-plan.ts';
import type { Known } from './member-state.ts';
import type { Term } from './zab.ts';

/** A state that was replaced this recently and differs again is left as it is, ms. */
const againMs = 10 * 60_000;
/** A difference that stays is told this often, ms. */
const tellEveryMs = 60_000;

const lookThere = 'the state that was replaced lies in a directory `differing-...` beside the snapshots';

export class Differences {
  readonly #known: Known;
  readonly #term: Term;
  /** The leader whose state is not this server's. */
  #leader: number | undefined;
  #foundAt = -Infinity;
  #toldAt = -Infinity;
  /** Voters that have differed from this server while it led, and have not taken its state since. */
  readonly #against = new Set<number>();
  /** The next replacement keeps the old state aside: somebody may want to know the difference. */
  mustKeep = false;

  constructor(known: Known, term: Term) {
    this.#known = known;
    this.#term = term;
  }

  /** Whether a state that differs would be replaced: not if it was a little while ago. */
  get mayReplace(): boolean {
    return this.#known.now - this.#foundAt >= againMs;
  }

  /** Learning: the tree here has another digest behind `zxid`. Returns whether this server must stop serving. */
  found(leader: number, zxid: Zxid): boolean {
    const { now } = this.#known;
    const facts = { leader, zxid: formatZxid(zxid) };
    if (!this.mayReplace) {
      const what = "THE DATA OF THIS SERVER DIFFERS AGAIN from its leader's, though it was replaced by it";
      if (now - this.#toldAt < tellEveryMs) return false;
      this.#toldAt = now;
      this.#known.note('error', what, facts);
      return false;
    }
    this.#foundAt = now;
    this.giveUp(leader);
    const what =
      "THE DATA OF THIS SERVER DIFFERS from its leader's (the digests of the trees differ): it stops serving and takes the leader's data";
    this.#known.note('error', `${what}; ${lookThere}. Compare the two before you delete it`, facts);
    return true;
  }

  /** Leading: this voter says that it differs. Returns whether a majority has said so: then it is this server that does. */
  reported(voter: number): boolean {
    const voters = this.#against.add(voter);
    if (!this.#known.quorums.isQuorum((sid) => voters.has(sid))) return false;
    this.giveUp();
    const what = 'A MAJORITY OF THE VOTERS HAS OTHER DATA than this leader, which gives up its own and its vote';
    this.#known.note('error', `${what}; ${lookThere}`, { voters: [...voters].join() });
    return true;
  }

  /**
   * The leader is about to continue or to cut the history here, and takes for granted that both share the transactions up to this
   * one. Where that is not so, this server asks for the whole state instead.
   */
  checkShared(leader: number, { zxid, data }: QuorumPacket): void {
    const { history, replacement, now } = this.#known;
    const own = history.at(history.indexAfter(zxid) - 1);
    if (own?.zxid !== zxid || data === null || beginningOf(own).every((byte, i) => byte === data[i])) return;
    this.mustKeep = true;
    const what = "THE HISTORY OF THIS SERVER IS NOT ITS LEADER'S: it takes the leader's";
    this.#known.note('error', `${what}; ${lookThere}`, { leader, zxid: formatZxid(zxid) });
    this.#term.leaveFor(replacement.ask(now), 'it has another history than the leader');
  }

  /** Leading: this learner has taken the state from here. */
  agreed(learner: number): void {
    this.#against.delete(learner);
  }

  /** A leader has given this server its state. */
  replaced(): void {
    this.#against.clear();
    this.#leader = undefined;
    this.mustKeep = false;
  }

  /**
   * Looking: the leader from which this server differed says that it has no vote any more, as it was the odd one. Returns
   * whether this server's own state counts again.
   */
  heard(from: number, { state, zxid }: Notification): boolean {
    if (from !== this.#leader || state !== 'looking' || zxid !== zxidNone) return false;
    this.#leader = undefined;
    this.#known.isUnknown = this.mustKeep = false;
    this.#known.replacement.cause = undefined;
    this.#known.note(
      'warn',
      'the leader from which this server differed has given up its data: this server votes again',
    );
    return true;
  }

  /** This server neither votes nor serves until a snapshot has replaced its state. */
  giveUp(leader?: number): void {
    this.#leader = leader;
    this.#known.isUnknown = this.mustKeep = true;
    this.#known.replacement.cause = 'wrong';
  }
}
