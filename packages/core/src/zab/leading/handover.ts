// Planned leader handover, without disconnecting clients. The leader asks its learners to hold new requests. Once all
// have, and everything is committed and answered, it announces its successor and sends it the session owners. So
// connections stay open, and a request through a server that no longer owns the session is still rejected. Apache
// learners ignore these packets, and start an election when the connection closes.

import { beginPacket, endPacket, limits, packetTypes, writeHandOver, writePacket, zxidNone } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Broadcast } from './broadcast.ts';
import type { LearnerProgress } from './learner-progress.ts';
import type { MemberState } from '../member-state.ts';

/** Maximum number of (session, owning server) pairs in one handover packet. */
const ownersMax = Math.floor((limits.fieldBytesMax - 8) / 16);

export class HandOver {
  readonly #local: MemberState;
  readonly #broadcast: Broadcast;
  readonly #asked = new Set<LearnerProgress>();
  /** Learners that have confirmed that they forward no more requests. A subset of `#asked`. */
  readonly #holding = new Set<LearnerProgress>();

  constructor(local: MemberState, broadcast: Broadcast, learners: Iterable<LearnerProgress>) {
    this.#local = local;
    this.#broadcast = broadcast;
    for (const learner of learners) this.#ask(learner);
  }

  /** Adds a newly synchronized learner, unless all others have confirmed: the leader then already drops requests. */
  include(learner: LearnerProgress): void {
    if (!this.isAnswered) this.#ask(learner);
  }

  #ask(learner: LearnerProgress): void {
    if (learner.state !== 'serving') return;
    this.#asked.add(learner);
    this.#broadcast.sendTo(learner, (out) => writePacket(out, packetTypes.handOver, zxidNone));
  }

  /** Records a learner's confirmation of the handover: it forwards no more requests. */
  answered(learner: LearnerProgress): void {
    if (this.#asked.has(learner)) this.#holding.add(learner);
  }

  /** True once all learners have confirmed the handover or disconnected, and no sync is pending. */
  get isAnswered(): boolean {
    for (const learner of this.#asked) if (!learner.isGone && !this.#holding.has(learner)) return false;
    return this.#broadcast.pendingSyncs === 0;
  }

  /**
   * The next leader: this server, or the confirming voter with the highest ACK. Undefined unless a quorum will get the
   * announcement, because the others follow only a leader that already has a quorum.
   */
  successor(next: 'self' | 'another', self: 'stays' | 'stops'): number | undefined {
    const { options, quorums } = this.#local;
    const confirmed = [...this.#holding].filter(({ isGone, isObserver }) => !isGone && !isObserver);
    const follows = (sid: number): boolean =>
      sid === options.sid ? self === 'stays' : confirmed.some((learner) => learner.sid === sid);
    if (!quorums.isQuorum(follows)) return undefined;
    if (next === 'self') return options.sid;
    let best: LearnerProgress | undefined;
    for (const learner of confirmed) {
      if (!quorums.isVoter(learner.sid)) continue;
      if (quorums.weight(learner.sid) === 0) continue; // a voter with weight 0 cannot be elected
      if (best === undefined || learner.acked > best.acked) best = learner;
    }
    return best?.sid;
  }

  /** Announces the successor. False if the session owners do not fit into a packet. */
  finish(successor: number, owners: ReadonlyMap<SessionId, number>): boolean {
    invariant(this.#local.quorums.isVoter(successor), 'the successor in a handover is a voter', { successor });
    if (owners.size > ownersMax) return false;
    for (const learner of this.#holding) {
      this.#broadcast.sendTo(learner, (out) => {
        const frame = beginPacket(out, packetTypes.handOver, zxidNone);
        writeHandOver(out, { successor, owners: learner.sid === successor ? owners : new Map() });
        endPacket(out, frame);
      });
    }
    return true;
  }
}
