// A server's two clocks: a monotonic one for timeouts and a wall clock for what is stored. Neither need run exactly as
// fast as those of the others, nor agree with them.

import type { Moment } from '@corral/core';

export interface ClockOptions {
  /** Thousandths by which this clock runs fast, or slow when negative. */
  readonly driftPermille: number;
  readonly wallOffsetMs: number;
}

export const exactClock: ClockOptions = { driftPermille: 0, wallOffsetMs: 0 };
/** Wall clock at the beginning of every simulation. */
export const wallEpoch = 1_700_000_000_000;

export class NodeClock {
  readonly #driftPermille: number;
  #wallOffsetMs: number;
  /** From the simulated time `since` on, when it had counted `counted` ms, it runs at so many percent of its speed. */
  #pace = { since: 0, counted: 0, percent: 100 };

  constructor({ driftPermille, wallOffsetMs }: ClockOptions = exactClock) {
    this.#driftPermille = driftPermille;
    this.#wallOffsetMs = wallOffsetMs;
  }

  /** Time of the clocks at a simulated moment. */
  moment(time: number): Moment {
    const now = this.mono(time);
    return { now, wall: wallEpoch + this.#wallOffsetMs + now };
  }

  mono(time: number): number {
    return Math.floor((this.#counted(time) * (1000 + this.#driftPermille)) / 1000);
  }

  /** The first simulated time at which the monotonic clock shows at least `mono`. */
  timeOf(mono: number): number {
    const { since, counted, percent } = this.#pace;
    const wanted = Math.ceil((mono * 1000) / (1000 + this.#driftPermille));
    return percent === 100 ? since + wanted - counted : since + Math.ceil(((wanted - counted) * 100) / percent);
  }

  #counted(time: number): number {
    const { since, counted, percent } = this.#pace;
    return percent === 100 ? counted + time - since : counted + Math.floor(((time - since) * percent) / 100);
  }

  /** Percent of the true speed. */
  get speed(): number {
    return this.#pace.percent;
  }

  get wallOffsetMs(): number {
    return this.#wallOffsetMs;
  }

  /** Both clocks run faster or slower from a simulated moment on. Timers that are set keep their time. */
  runAt(percent: number, time: number): void {
    if (percent !== this.speed) this.#pace = { since: time, counted: this.#counted(time), percent };
  }

  /** Somebody sets the wall clock. */
  stepWall(ms: number): void {
    this.#wallOffsetMs += ms;
  }
}
