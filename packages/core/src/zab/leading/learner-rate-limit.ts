// How much a leader hears of one learner before the others have their turn. All learners talk to one loop, and any of them
// could talk without end: small packets cost little, and a million of them hold up every write. A learner that has said enough is
// not read before the host's loop has turned; a learner that has as much to say as its clients never notices.

import { packetTypes } from '@corral/protocol';
import type { QuorumPacket } from '@corral/protocol';
import type { LearnerProgress } from './learner-progress.ts';

/** In units of about 5 ns: for all learners together, and for each of them at least. */
const unitsPerTurn = 400_000;
const unitsMin = 20_000;
/** A request is prepared, logged and applied. */
const costs = { packet: 60, request: 2000 } as const;
/** One unit for 8 bytes. */
const bytesShift = 3;

export class Pace {
  readonly #askForTurn: () => void;
  #waiting: LearnerProgress[] = [];
  #turn = 0;
  /** Amount that all learners have said in this turn. */
  #heard = 0;
  #allowance = unitsMin;

  constructor(askForTurn: () => void) {
    this.#askForTurn = askForTurn;
  }

  came(learner: LearnerProgress, bytes: number): void {
    this.#spend(learner, bytes >> bytesShift);
  }

  /** A packet was handled. Returns whether the learner has said enough for this turn. */
  handled(learner: LearnerProgress, { type, data }: QuorumPacket): boolean {
    this.#spend(learner, type === packetTypes.request ? costs.request : costs.packet);
    this.#spend(learner, (data?.length ?? 0) >> bytesShift);
    return this.isOver(learner);
  }

  #spend(learner: LearnerProgress, units: number): void {
    if (learner.heardAt !== this.#turn) learner.heard = 0;
    learner.heardAt = this.#turn;
    learner.heard += units;
    this.#heard += units;
  }

  isOver({ heard, heardAt }: LearnerProgress): boolean {
    return this.#heard > unitsPerTurn && heardAt === this.#turn && heard > this.#allowance;
  }

  /** Reads no more of a learner until the next turn. */
  postpone(learner: LearnerProgress): void {
    learner.isPostponed = true;
    learner.link.pause();
    this.#waiting.push(learner);
    this.#askForTurn();
  }

  /** The loop has turned: returns those that go on. */
  turn(): readonly LearnerProgress[] {
    const waiting = this.#waiting;
    this.#turn++;
    this.#heard = 0;
    this.#allowance = Math.max(unitsMin, unitsPerTurn / (waiting.length + 1));
    if (waiting.length > 0) this.#waiting = [];
    return waiting;
  }
}
