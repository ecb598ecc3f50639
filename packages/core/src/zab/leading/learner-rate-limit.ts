// Read budget per learner and event loop turn. Without it, one learner could delay all writes with a flood of small
// packets. A learner over budget is paused until the next turn. Ordinary client traffic is not slowed down.

import { packetTypes } from '@corral/protocol';
import type { QuorumPacket } from '@corral/protocol';
import type { LearnerProgress } from './learner-progress.ts';

/** Each learner may use at least this share of the budget. */
const shareMin = 1 / 20;
/** Costs in units of about 5 ns. A request costs more than other packets, because it is prepared, logged and applied. */
const costs = { packet: 60, request: 2000 } as const;
/** Converts bytes to units of the read budget: 8 bytes cost one unit. */
const bytesShift = 3;

export class LearnerRateLimit {
  readonly #askForTurn: () => void;
  readonly #unitsPerTurn: number;
  #waiting: LearnerProgress[] = [];
  #turn = 0;
  /** Work units used by all learners in this event loop turn. */
  #spent = 0;
  #allowance: number;

  constructor(askForTurn: () => void, unitsPerTurn: number) {
    this.#askForTurn = askForTurn;
    this.#unitsPerTurn = unitsPerTurn;
    this.#allowance = unitsPerTurn * shareMin;
  }

  received(learner: LearnerProgress, bytes: number): void {
    this.#spend(learner, bytes >> bytesShift);
  }

  /** Charges a learner for a packet. Returns whether it is over budget. */
  handled(learner: LearnerProgress, { type, data }: QuorumPacket): boolean {
    this.#spend(learner, type === packetTypes.request ? costs.request : costs.packet);
    this.#spend(learner, (data?.length ?? 0) >> bytesShift);
    return this.isOver(learner);
  }

  #spend(learner: LearnerProgress, units: number): void {
    if (learner.spentAt !== this.#turn) learner.spent = 0;
    learner.spentAt = this.#turn;
    learner.spent += units;
    this.#spent += units;
  }

  isOver({ spent, spentAt }: LearnerProgress): boolean {
    return this.#spent > this.#unitsPerTurn && spentAt === this.#turn && spent > this.#allowance;
  }

  /** Stops reading from a learner until the next event loop turn. */
  postpone(learner: LearnerProgress): void {
    learner.isPostponed = true;
    learner.link.pause();
    this.#waiting.push(learner);
    this.#askForTurn();
  }

  /** Resets the budget for a new turn, and returns the paused learners. */
  turn(): readonly LearnerProgress[] {
    const waiting = this.#waiting;
    this.#turn++;
    this.#spent = 0;
    this.#allowance = this.#unitsPerTurn * Math.max(shareMin, 1 / (waiting.length + 1));
    if (waiting.length > 0) this.#waiting = [];
    return waiting;
  }
}
