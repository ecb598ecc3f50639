// The history id distinguishes unrelated histories, whose epochs and zxids are not comparable. Without it, a member
// with data from before an ensemble was recreated would win elections with its higher zxid. A leader that finds no id
// draws one. It is stored in the file `historyId` and sent with ACKEPOCH. Servers with different ids never follow each
// other.
//
// The id is agreed by quorum, or an ensemble could draw two. A server accepts it (stored negative) before acknowledging
// NEWLEADER, and it is committed (stored positive) once a quorum has accepted it. A new leader takes the accepted id
// with the highest epoch, as in Paxos. Apache servers have no id, and count neither for nor against one.

import type { LearnerProgress } from './leading/learner-progress.ts';
import { invariant } from '../base/invariant.ts';
import type { MemberState } from './member-state.ts';
import type { ZabDisk } from './zab-disk.ts';
import type { RoleOwner } from './zab.ts';

/** Upper bound of history ids, so that they fit the zxid field of a packet. */
const idLimit = 2 ** 40;

const whatToDo =
  'Two ensembles were mixed up, or this one was recreated or restored while a member was down. On the server whose data ' +
  'is not wanted any more: stop it, move the directory version-2 away, and start it again';

/** The status byte of a historyId packet. */
export const historyIdStatus = { accept: 0, commit: 1, refused: 2 } as const;

export class HistoryIdentity {
  readonly #local: MemberState;
  readonly #disk: ZabDisk;
  readonly #node: RoleOwner;
  readonly #random: () => number;
  /** The history id: 0 if there is none, negative while only accepted, positive once committed. */
  #id: number;
  /** Voters that this server, while trying to lead, rejected for a different history id: their id, and when. */
  readonly #others = new Map<number, { readonly number: number; readonly at: number }>();

  constructor(local: MemberState, disk: ZabDisk, node: RoleOwner, id: number, random: () => number) {
    this.#local = local;
    this.#disk = disk;
    this.#node = node;
    this.#id = id;
    this.#random = random;
  }

  /** The history id as stored and sent with ACKEPOCH: negative until it is committed. */
  get signedId(): number {
    return this.#id;
  }

  get number(): number {
    return Math.abs(this.#id);
  }

  get isCommitted(): boolean {
    return this.#id > 0;
  }

  /**
   * True if a peer's committed history id conflicts with ours. An id that is only accepted yields to a committed one,
   * unless this leader has already chosen it with a quorum (`isChosen`).
   */
  contradicts(signedId: number, isChosen = false): boolean {
    return signedId > 0 && signedId !== this.number && (this.isCommitted || (isChosen && this.#id !== 0));
  }

  // Handling of the history id on a leader.

  /** After a quorum of ACKEPOCH: adopts an existing history id or generates one, stores it, then calls `then`. */
  choose(promised: readonly LearnerProgress[], then: () => void): void {
    const { epochs, quorums, options } = this.#local;
    const keeping = promised.filter(({ historyId }) => historyId !== undefined);
    const counting = [this.#id, ...keeping.map(({ historyId }) => historyId!)].find((id) => id > 0);
    const accepted = [
      { id: this.#id, epoch: epochs.current },
      ...keeping.map((learner) => ({ id: learner.historyId!, epoch: learner.currentEpoch })),
    ].filter(({ id }) => id < 0);
    const newest = accepted.sort((a, b) => b.epoch - a.epoch)[0]?.id ?? 0;
    const isQuorum = quorums.isQuorum((sid) => sid === options.sid || keeping.some((learner) => learner.sid === sid));
    const drawn = isQuorum ? -Math.floor(1 + this.#random() * (idLimit - 1)) : 0;
    const chosen = counting ?? (newest === 0 ? drawn : newest);
    this.accept(Math.abs(chosen), then);
  }

  /** Commits the history id, once a quorum has stored it. */
  commit(): void {
    this.keep(this.number);
  }

  /**
   * Records a learner rejected for a different history id. Returns true if a quorum has that id, in which case this
   * server must not lead.
   */
  refused(sid: number, signedId: number, isServing: boolean): boolean {
    const { quorums } = this.#local;
    const isVoter = quorums.isVoter(sid);
    const fields = { sid, history: signedId.toString(16), own: this.number.toString(16) };
    this.#log(`rejected server ${sid}: history id differs`, fields);
    if (isServing || !isVoter) return false;
    this.#others.set(sid, { number: signedId, at: this.#local.now });
    if (!quorums.isQuorum((voter) => this.#others.get(voter)?.number === signedId)) return false;
    this.#giveUpVote('this server stops voting: its history id differs from that of a quorum');
    return true;
  }

  /**
   * True for two initLimits after a voter was rejected for its history id. Counting its vote would only make this
   * server wait for a quorum again, and two healthy servers could alternate in that forever.
   */
  wasRefused(sid: number): boolean {
    const { now, options } = this.#local;
    return now - (this.#others.get(sid)?.at ?? -Infinity) < 2 * options.initLimitMs;
  }

  // Handling of the history id on a learner.

  /** Stores the leader's history id as accepted, before NEWLEADER is acknowledged. */
  accept(number: number, then: () => void): void {
    if (number === 0 || number === this.number) return then();
    invariant(!this.isCommitted, 'a committed history id never changes', { number, own: this.#id });
    this.#id = -number;
    this.#disk.writeEpoch('historyId', this.#id, then);
  }

  /** Stores the history id `number` as committed. */
  keep(number: number): void {
    if (number === 0 || number === this.#id) return;
    this.#id = number;
    this.#disk.writeEpoch('historyId', number, () => undefined);
  }

  /**
   * Leaves a leader whose history id differs from ours. `isEstablished`: the leader claims a quorum. This server gives
   * up its vote only if other followers confirm that, because any briefly elected server could make the claim.
   */
  leaveForeignLeader(leader: number, number: number, isEstablished: boolean): void {
    const fields = { leader, history: number.toString(16), own: this.number.toString(16) };
    if (isEstablished && this.#node.election.hasJoinedOthers)
      this.#giveUpVote('this server stops voting: its history id differs from that of the ensemble', fields);
    else this.#log('rejected the elected leader: history id differs', fields);
    this.#node.leaveFor(this.#local.options.initLimitMs, `leader ${leader} has a different history id`);
  }

  #giveUpVote(what: string, fields: Readonly<Record<string, string | number>> = {}): void {
    this.#local.vote.suspend('foreignHistory');
    this.#log(what, fields);
  }

  /** Logs a history id mismatch. Rate-limited, because it recurs at every reconnect. */
  #log(what: string, fields: Readonly<Record<string, string | number>>): void {
    const ids = 'own' in fields ? ` (ours ${fields.own}, theirs ${fields.history})` : '';
    this.#local.repeated.write(this.#local.now, what, 'error', `${what}${ids}. ${whatToDo}`, fields);
  }
}
