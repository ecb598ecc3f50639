// Work budget per event loop turn. Clients can pipeline thousands of expensive requests. Once the budget is spent,
// requests wait for the next turn, so that other sockets are read in between. One unit is about 20 ns; costs are
// estimates, because the core has no clock.

/** Estimated costs, in units of about 20 ns. */
export const costs = {
  /** Base cost of a request: framing, lookup and reply. */
  request: 50,
  /** One name in a list of children. */
  child: 5,
  /** One watch that is set, restored or removed. */
  watch: 50,
  /** One part of a multi, prepared and later applied. */
  part: 300,
  /** One ephemeral node that a closeSession deletes. */
  ended: 25,
  /** One identity checked against an ACL. */
  identity: 5,
  /** One ACL entry that is sent or stored, or one identity that is sent. */
  aclEntry: 25,
  /** One path that is compared or sent. */
  path: 5,
  /** One node that is counted. */
  descendant: 0.25,
  /** One byte of a stored ACL. */
  aclByte: 0.5,
  /** One credential: a hash, and a line in the log when it is refused. */
  credential: 500,
  /** One line of the audit log. */
  audited: 300,
} as const;

/** Copying 64 bytes costs one unit. */
export const bytesShift = 6;

/** Work budget of one event loop turn: about 5 ms. */
const unitsPerTurn = 250_000;
/** A connection with less recent work is served even over budget, so that pings do not wait for heavy clients. */
const lightClientUnits = unitsPerTurn / 32;

/** A consumer of the work budget. */
export interface Worker {
  /** Units used recently. The value halves with every turn. */
  spent: number;
  /** The turn in which `spent` was last updated. */
  spentAt: number;
}

export class WorkBudget {
  readonly #askForTurn: () => void;
  #isAsked = false;
  #turn = 0;
  /** Value of `spent` at which the current connection must yield; Infinity outside `slice`. */
  #sliceEnd = Infinity;
  /** Work units used in the current event loop turn. */
  spent = 0;

  /** `askForTurn` requests the `turn` input, which resets the budget. */
  constructor(askForTurn: () => void) {
    this.#askForTurn = askForTurn;
  }

  spend(units: number): void {
    this.spent += units;
    // Request a budget reset only once half is used, because an extra event loop turn has a cost too.
    if (this.spent >= unitsPerTurn / 2) this.ask();
  }

  /** Requests the next turn, at most once per turn. */
  ask(): void {
    if (this.#isAsked) return;
    this.#isAsked = true;
    this.#askForTurn();
  }

  /** Charges a worker for the units used since `spent` was `before`. */
  charge(worker: Worker, before: number): void {
    worker.spent = this.recent(worker) + this.spent - before;
    worker.spentAt = this.#turn;
  }

  recent({ spent, spentAt }: Worker): number {
    return spentAt === this.#turn ? spent : spent / 2 ** Math.min(60, this.#turn - spentAt);
  }

  get isSpent(): boolean {
    return this.spent >= unitsPerTurn;
  }

  /** Serves one of the connections that have waited for this turn. They share the rest of its budget. */
  slice(waiting: number, serve: () => void): void {
    this.#sliceEnd = this.spent + Math.max(lightClientUnits, unitsPerTurn / waiting);
    serve();
    this.#sliceEnd = Infinity;
  }

  mustWait(worker: Worker): boolean {
    if (this.spent >= this.#sliceEnd) return true;
    if (this.spent < unitsPerTurn) return false;
    return this.spent >= 2 * unitsPerTurn || this.recent(worker) > lightClientUnits;
  }

  /** Resets the budget for a new event loop turn. */
  turn(): void {
    this.spent = 0;
    this.#turn++;
    this.#isAsked = false;
  }
}
