// A server's monotonic clock (for timeouts) and wall clock (for timestamps). Both may drift from those of other
// servers.

import type { Moment } from '@corral/core';

export interface ClockOptions {
  /** Thousandths by which this clock runs fast, or slow when negative. */
  readonly driftPermille: number;
  readonly wallOffsetMs: number;
  /** The first reading of the monotonic clock. @default 0 */
  readonly uptimeMs?: number;
}

export const exactClock: ClockOptions = { driftPermille: 0, wallOffsetMs: 0 };
/** Wall clock at the beginning of every simulation. */
export const wallEpoch = 1_700_000_000_000;

export class NodeClock {
  readonly #driftPermille: number;
  readonly #uptimeMs: number;
  #wallOffsetMs: number;
  /** Since simulated time `since`, when it read `counted` ms, the clock runs at `percent` of its normal speed. */
  #pace = { since: 0, counted: 0, percent: 100 };

  constructor({ driftPermille, wallOffsetMs, uptimeMs = 0 }: ClockOptions = exactClock) {
    this.#uptimeMs = uptimeMs;
    this.#driftPermille = driftPermille;
    this.#wallOffsetMs = wallOffsetMs;
  }

  /** Monotonic and wall clock readings at simulated time `time`. */
  moment(time: number): Moment {
    const now = this.mono(time);
    return { now, wall: wallEpoch + this.#wallOffsetMs + now - this.#uptimeMs };
  }

  mono(time: number): number {
    return this.#uptimeMs + Math.floor((this.#counted(time) * (1000 + this.#driftPermille)) / 1000);
  }

  /** The first simulated time at which the monotonic clock shows at least `mono`. */
  timeOf(mono: number): number {
    const { since, counted, percent } = this.#pace;
    const wanted = Math.ceil(((mono - this.#uptimeMs) * 1000) / (1000 + this.#driftPermille));
    return percent === 100 ? since + wanted - counted : since + Math.ceil(((wanted - counted) * 100) / percent);
  }

  #counted(time: number): number {
    const { since, counted, percent } = this.#pace;
    return percent === 100 ? counted + time - since : counted + Math.floor(((time - since) * percent) / 100);
  }

  /** Clock speed in percent: 100 is normal. */
  get speed(): number {
    return this.#pace.percent;
  }

  get wallOffsetMs(): number {
    return this.#wallOffsetMs;
  }

  /** Changes the speed of both clocks from `time` on. Pending timers are not rescheduled. */
  runAt(percent: number, time: number): void {
    if (percent !== this.speed) this.#pace = { since: time, counted: this.#counted(time), percent };
  }

  stepWall(ms: number): void {
    this.#wallOffsetMs += ms;
  }
}
