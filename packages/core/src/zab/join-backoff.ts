// Backoff after a leader rejects this server, or a role ends before it serves. An established leader would reject an
// immediate retry too, and the attempts would flood both logs. The first retry has no delay, because right after an
// election a rejection may just be a race.

const freeTries = 2;
const backoffMinMs = 50;
const backoffMaxMs = 10_000;
/** The length to which a rejoin backoff is cut when other voters are LOOKING and may need this server. */
const atLeastMs = 100;

export class JoinBackoff {
  readonly #random: () => number;
  readonly #maxMs: number;
  #count = 0;
  #since = -Infinity;
  #until = -Infinity;
  /** No election is joined before this time. Infinity until `start`, because ticks and packets may arrive earlier. */
  #suspendedUntil = Infinity;

  /** `random` is uniform in [0, 1). */
  constructor(random: () => number, initLimitMs: number) {
    this.#random = random;
    this.#maxMs = Math.min(backoffMaxMs, initLimitMs);
  }

  /** Number of consecutive failed attempts to join or lead a quorum. */
  get count(): number {
    return this.#count;
  }

  /** Time at which the backoff ends. */
  get until(): number {
    return Math.max(this.#until, this.#suspendedUntil);
  }

  /** True while this server stays out of elections, even if it is needed. */
  isSuspended(now: number): boolean {
    return now < this.#suspendedUntil;
  }

  /** Resets the backoff once this server serves clients. */
  clear(): void {
    this.#count = 0;
    this.#until = -Infinity;
  }

  /** Records a failed attempt, and backs off exponentially with jitter. */
  add(now: number): void {
    this.#since = now;
    const steps = ++this.#count - freeTries;
    if (steps < 0) return;
    const backoffMs = Math.min(this.#maxMs, backoffMinMs * 2 ** Math.min(steps, 20));
    this.#until = Math.max(this.#until, now + Math.ceil(backoffMs * (0.5 + this.#random() / 2)));
  }

  /** Backs off for a given time, when a retry would be expensive or futile. `cutShort` may end it early. */
  backOff(now: number, backoffMs: number): void {
    this.#since = now;
    this.#until = Math.max(this.#until, now + backoffMs);
  }

  /** Stays out of elections, so that another server leads. `cutShort` does not affect this. */
  suspend(now: number, backoffMs: number): void {
    this.#suspendedUntil = now + backoffMs;
  }

  /** Shortens the backoff because another voter is LOOKING and may need this server. */
  cutShort(): void {
    this.#until = Math.min(this.#until, this.#since + atLeastMs);
  }
}
