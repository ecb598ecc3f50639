// Work budget per event loop turn. Clients can pipeline thousands of expensive requests. Once the budget is spent,
// requests wait for the next turn, so that other sockets are read in between. One unit is about 20 ns; costs are
// estimates, because the core has no clock.

import { defaultThresholds } from '../../base/thresholds.ts';

/** Estimated costs, in units of about 20 ns. */
export const costs = {
  /** Base cost of a request: framing, lookup and reply. */
  request: 50,
  /** Work units per child name in a getChildren reply. */
  child: 5,
  /** Work units per watch that is set, restored or removed. */
  watch: 50,
  /** Work units for preparing and later applying one operation of a multi. */
  part: 300,
  /** Work units per ephemeral node that a closeSession deletes. */
  ended: 25,
  /** Work units per identity checked against an ACL. */
  identity: 5,
  /** Work units per ACL entry that is sent or stored, or per identity that is sent. */
  aclEntry: 25,
  /** Work units per path that is compared or sent. */
  path: 5,
  /** Work units per descendant counted by getAllChildrenNumber. */
  descendant: 0.25,
  /** Work units charged per byte of a stored ACL. */
  aclByte: 0.5,
  /** Work units per credential: hashing it, and logging it if it is refused. */
  credential: 500,
  /** Work units per line of the audit log. */
  audited: 300,
} as const;

/** Converts bytes to work units by a right shift: copying 64 bytes costs one unit. */
export const bytesShift = 6;

/**
 * A connection that recently used less than this share of a turn's budget is served even when that is spent, so that
 * pings do not wait for heavy clients.
 */
const lightClientShare = 1 / 32;

/** A consumer of the work budget. */
export interface Worker {
  /** Work units used recently. The value halves with every event loop turn. */
  spent: number;
  /** The event loop turn in which `spent` was last updated. */
  spentAt: number;
}

export class WorkBudget {
  readonly #askForTurn: () => void;
  readonly #unitsPerTurn: number;
  readonly #lightClientUnits: number;
  #isAsked = false;
  #turn = 0;
  /** Value of `spent` at which the current connection must yield; Infinity outside `slice`. */
  #sliceEnd = Infinity;
  /** Work units used in the current event loop turn. */
  spent = 0;

  /** `askForTurn` schedules a new event loop turn, in which the work budget is reset. */
  constructor(askForTurn: () => void, unitsPerTurn: number = defaultThresholds.clientUnitsPerTurn) {
    this.#askForTurn = askForTurn;
    this.#unitsPerTurn = unitsPerTurn;
    this.#lightClientUnits = unitsPerTurn * lightClientShare;
  }

  spend(units: number): void {
    this.spent += units;
    // A new event loop turn resets `spent`. Scheduling one costs time, so wait until half of the work limit is used.
    if (this.spent >= this.#unitsPerTurn / 2) this.ask();
  }

  /** Asks for a new event loop turn, which resets the work budget. Asks at most once per turn. */
  ask(): void {
    if (this.#isAsked) return;
    this.#isAsked = true;
    this.#askForTurn();
  }

  /** Charges `worker` for the work units used since this budget's `spent` counter had the value `before`. */
  charge(worker: Worker, before: number): void {
    worker.spent = this.recent(worker) + this.spent - before;
    worker.spentAt = this.#turn;
  }

  recent({ spent, spentAt }: Worker): number {
    return spentAt === this.#turn ? spent : spent / 2 ** Math.min(60, this.#turn - spentAt);
  }

  get isSpent(): boolean {
    return this.spent >= this.#unitsPerTurn;
  }

  /** Calls `serve` for one of the `waiting` paused connections, limited to its share of this turn's work budget. */
  slice(waiting: number, serve: () => void): void {
    this.#sliceEnd = this.spent + Math.max(this.#lightClientUnits, this.#unitsPerTurn / waiting);
    serve();
    this.#sliceEnd = Infinity;
  }

  mustWait(worker: Worker): boolean {
    if (this.spent >= this.#sliceEnd) return true;
    if (this.spent < this.#unitsPerTurn) return false;
    return this.spent >= 2 * this.#unitsPerTurn || this.recent(worker) > this.#lightClientUnits;
  }

  /** Resets the budget for a new event loop turn. */
  turn(): void {
    this.spent = 0;
    this.#turn++;
    this.#isAsked = false;
  }
}
