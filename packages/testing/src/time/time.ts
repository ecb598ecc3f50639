// Time for the servers and clients of a test. Virtual time stops until the test advances it. It then runs every timer that
// is due on the way, so that no test has to sleep.

import { systemClock } from '@corral/client';
import type { Clock } from '@corral/client';
import { EventQueue } from '@corral/sim/events';

/** A number of milliseconds, or text with a unit: `250ms`, `30s`, `5m`, `1h`, `2d`. */
export type Duration = number | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`;

const unitMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

export function milliseconds(duration: Duration): number {
  if (typeof duration === 'number') {
    // Written as `>= 0` so that NaN is rejected too: no timer would ever fire with it.
    if (duration >= 0) return duration;
    throw new TypeError(`${duration}: a duration must be a number of ms that is not negative`);
  }
  const found = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(duration);
  if (found === null) throw new TypeError(`${duration}: expected a number of ms, or one with a unit: 250ms, 30s, 1h`);
  return Number(found[1]) * unitMs[found[2] as keyof typeof unitMs];
}

/** Schedules tasks of this process: one for each turn of the event loop, in order. */
export class Turns {
  #waiting = 0;

  /** True if no posted task is waiting to run. */
  get isIdle(): boolean {
    return this.#waiting === 0;
  }

  /** Runs the task in a later turn of the event loop. */
  post(task: () => void | Promise<void>): void {
    this.#waiting++;
    setImmediate(() => {
      this.#waiting--;
      void task();
    });
  }
}

/** Clock and timers of the test servers, either real or virtual. */
export interface Time {
  readonly turns: Turns;
  /** The clock for clients. */
  readonly clients: Clock;
  /** Monotonic milliseconds. */
  now(): number;
  wall(): number;
  /** Schedules a server timer that does not keep the process alive. Returns a function that cancels it. */
  later(ms: number, task: () => void): () => void;
  /** Called after the servers have closed, so that reconnecting clients do not keep the process alive. */
  end?(): void;
  /** Resolves when the condition holds. Virtual time advances meanwhile. */
  until(condition: () => boolean, limitMs: number, what: string): Promise<void>;
}

const pollMs = 1;

export class RealTime implements Time {
  readonly turns = new Turns();
  #isOver = false;
  readonly clients: Clock = {
    ...systemClock,
    after: (ms, callback, process) => systemClock.after(ms, callback, this.#isOver ? 'released' : process),
  };

  now(): number {
    return performance.now();
  }
  wall(): number {
    return Date.now();
  }
  later(ms: number, task: () => void): () => void {
    return systemClock.after(ms, task, 'released');
  }
  end(): void {
    this.#isOver = true;
  }
  async until(condition: () => boolean, limitMs: number, what: string): Promise<void> {
    const end = this.now() + limitMs;
    while (!condition()) {
      if (this.now() > end) throw new Error(`timed out after ${limitMs} ms waiting for ${what}`);
      await new Promise<void>((resolve) => setTimeout(resolve, pollMs));
    }
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
/** Idle turns of the event loop that `settle` waits for. Code under test may itself yield for a turn or two. */
const quietTurns = 3;
const defaultLimit: Duration = '1h';

/**
 * Time that passes only when the test advances it, for servers and for the clients that they connect.
 * @example
 * const clock = new VirtualClock();
 * await using server = await startServer({ clock });
 * await clock.advance('30s');
 */
export class VirtualClock implements Clock {
  /** Tasks that wait for a turn of the event loop. */
  readonly turns = new Turns();
  readonly #queue = new EventQueue();
  readonly #wallAtStart: number;
  /** Lower bound of `now()`. `advance` and `jump` raise it to move the time past the last timer that fired. */
  #floor = 0;
  /** A timer of a client or of the test has fired in this step, so promises may need to settle. */
  #hasFiredUserTimer = false;
  #moving: Promise<void> = Promise.resolve();
  #draws = 0;

  /**
   * Creates a clock.
   * @param options `startAt` is the date and time at the beginning, by default the current one
   */
  constructor(options: { readonly startAt?: Date } = {}) {
    this.#wallAtStart = (options.startAt ?? new Date()).getTime();
  }

  /** The clock to give to clients: this VirtualClock itself. */
  get clients(): Clock {
    return this;
  }

  /** Monotonic time in milliseconds. */
  now(): number {
    return Math.max(this.#queue.now, this.#floor);
  }

  /** Date and time in milliseconds since 1970, which servers write to ctime and mtime. */
  wall(): number {
    return Math.floor(this.#wallAtStart + this.now());
  }

  /**
   * Calls back after `ms` milliseconds.
   * @returns a function that cancels the timer
   */
  after(ms: number, callback: () => void): () => void {
    const event = this.#queue.at(this.now() + Math.max(0, ms), () => {
      this.#hasFiredUserTimer = true;
      callback();
    });
    return () => event.cancel();
  }

  /** Schedules a server's timer task to run in `ms` of virtual time. Returns a function that cancels it. */
  later(ms: number, task: () => void): () => void {
    const event = this.#queue.at(this.now() + Math.max(0, ms), task);
    return () => event.cancel();
  }

  /** Calls back in a later turn of the event loop. */
  soon(callback: () => void): void {
    this.turns.post(callback);
  }

  /** Pseudo-random number from 0 to 1, the same in every run. */
  random(): number {
    this.#draws = (this.#draws + 0x9e3779b9) >>> 0;
    const mixed = Math.imul(this.#draws ^ (this.#draws >>> 16), 0x45d9f3b);
    return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32;
  }

  /** Returns a pseudo-random UUID. The sequence is the same in every run. */
  uuid(): string {
    const digit = (): string => Math.floor(this.random() * 16).toString(16);
    const digits = (count: number): string => Array.from({ length: count }, digit).join('');
    return `${digits(8)}-${digits(4)}-4${digits(3)}-8${digits(3)}-${digits(12)}`;
  }

  /** Waits for pending messages and promise callbacks, without advancing the time. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < quietTurns; quiet = this.turns.isIdle ? quiet + 1 : 0) await turn();
  }

  /** Advances the time, and runs every timer that is due on the way. */
  advance(duration: Duration): Promise<void> {
    return this.#move(async () => {
      const end = this.now() + milliseconds(duration);
      await this.settle();
      while (this.#queue.nextTime <= end) await this.#step();
      this.#floor = Math.max(this.#floor, end);
      await this.settle();
    });
  }

  /** Advances the time without running timers, as if the process had been blocked. They run late, with the next `advance`. */
  jump(duration: Duration): void {
    this.#floor = this.now() + milliseconds(duration);
  }

  /**
   * Advances the time until a promise is settled.
   * @param limit virtual time after which it throws, by default an hour
   * @returns the result of the promise
   */
  async until<T>(what: Promise<T>, limit?: Duration): Promise<T>;
  /**
   * Advances the time until a condition holds.
   * @param limit virtual time after which it throws, by default an hour
   * @param name what the condition stands for, for the error message
   */
  async until(condition: () => boolean, limit?: Duration, name?: string): Promise<void>;
  async until<T>(what: Promise<T> | (() => boolean), limit: Duration = defaultLimit, name?: string): Promise<T | void> {
    if (typeof what === 'function') return this.#until(what, limit, name ?? 'the condition');
    let isSettled = false;
    const settled = (): void => void (isSettled = true);
    what.then(settled, settled);
    await this.#until(() => isSettled, limit, name ?? 'the promise');
    return what;
  }

  #until(condition: () => boolean, limit: Duration, name: string): Promise<void> {
    return this.#move(async () => {
      const end = this.now() + milliseconds(limit);
      await this.settle();
      while (!condition()) {
        if (this.#queue.nextTime > end) throw new Error(`timed out after ${limit} of virtual time waiting for ${name}`);
        await this.#step();
      }
    });
  }

  /** Fires the next timer and waits for its consequences. An idle server tick needs no wait. */
  async #step(): Promise<void> {
    this.#queue.step();
    if (this.#hasFiredUserTimer || !this.turns.isIdle) await this.settle();
    this.#hasFiredUserTimer = false;
  }

  /** Serializes concurrent calls that advance the clock. */
  #move(work: () => Promise<void>): Promise<void> {
    const moved = this.#moving.then(work);
    this.#moving = moved.catch(() => undefined);
    return moved;
  }
}
