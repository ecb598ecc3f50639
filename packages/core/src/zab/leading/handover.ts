// The planned end of a leader's term, so that clients notice nothing. The leader asks its learners to hold back their
// clients' requests; when all have, and everything is decided and answered, it tells them who leads the next epoch, and
// gives the successor what only a leader knows: at which server the client of each session is. With that, the clients'
// connections can stay where they are: a request that comes from a server which its client has left is still refused.
// Apache learners skip these packets and look for a leader when the connection ends, as ever.

import { beginPacket, endPacket, limits, packetTypes, writeHandOver, writePacket, zxidNone } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Broadcast } from './broadcast.ts';
import type { LearnerProgress } from './learner-progress.ts';
import type { Known } from '../member-state.ts';

/** A packet takes no more. */
const ownersMax = Math.floor((limits.fieldBytesMax - 8) / 16);

export class HandOver {
  readonly #known: Known;
  readonly #broadcast: Broadcast;
  readonly #asked: ReadonlySet<LearnerProgress>;
  /** Those that send no more requests. */
  readonly #holding = new Set<LearnerProgress>();

  constructor(known: Known, broadcast: Broadcast, learners: Iterable<LearnerProgress>) {
    this.#known = known;
    this.#broadcast = broadcast;
    this.#asked = new Set([...learners].filter(({ state }) => state === 'serving'));
    for (const learner of this.#asked)
      broadcast.sendTo(learner, (out) => writePacket(out, packetTypes.handOver, zxidNone));
  }

  /** The learner has sent its last request. */
  answered(learner: LearnerProgress): void {
    if (this.#asked.has(learner)) this.#holding.add(learner);
  }

  /** Whether everyone who was asked holds its clients back, and every sync is answered. */
  get isAnswered(): boolean {
    for (const learner of this.#asked) if (!learner.isGone && !this.#holding.has(learner)) return false;
    return this.#broadcast.pendingSyncs === 0;
  }

  /**
   * The next leader: this server, or the voter among those asked that has accepted most. Undefined unless a quorum will hear
   * of it: the others follow only a leader that has one, so it would wait for them in vain.
   */
  successor(next: 'self' | 'another', self: 'stays' | 'stops'): number | undefined {
    const { options, quorums } = this.#known;
    const told = [...this.#holding].filter(({ isGone, isObserver }) => !isGone && !isObserver);
    const follows = (sid: number): boolean =>
      sid === options.sid ? self === 'stays' : told.some((learner) => learner.sid === sid);
    if (!quorums.isQuorum(follows)) return undefined;
    if (next === 'self') return options.sid;
    let best: LearnerProgress | undefined;
    for (const learner of told) {
      if (!quorums.isVoter(learner.sid)) continue;
      if (quorums.weight(learner.sid) === 0) continue; // no election would choose it either
      if (best === undefined || learner.acked > best.acked) best = learner;
    }
    return best?.sid;
  }

  /** The term is over. False: too many sessions to hand them over. */
  finish(successor: number, owners: ReadonlyMap<SessionId, number>): boolean {
    invariant(this.#known.quorums.isVoter(successor), 'a voter leads next', { successor });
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
