// Time and randomness of a client. Deadlines are measured on a monotonic clock: adjustments of the system time neither
// expire a session nor keep a dead one.

/** Source of time and randomness. */
export interface Clock {
  /** Monotonic time in milliseconds. */
  now(): number;
  /**
   * Calls back after `ms` milliseconds, never earlier as measured by `now()`.
   * @param process `released` lets the process exit while the timer is pending
   * @returns a function that cancels the timer
   */
  after(ms: number, callback: () => void, process?: 'held' | 'released'): () => void;
  /** Calls back in a later turn of the event loop, after the promises that were settled in this one. */
  soon(callback: () => void): void;
  /** Random number from 0 to 1, excluding 1. */
  random(): number;
  /** Returns a new UUID. */
  uuid(): string;
}

/** Client options whose `clock` may omit `uuid`. The client then uses random UUIDs. */
export type WithOptionalUuid<Options> = Omit<Options, 'clock'> & {
  readonly clock?: Omit<Clock, 'uuid'> & Partial<Clock>;
};

/** Longest delay that setTimeout accepts; a longer one fires at once. Longer waits use several timers. */
const timerMsMax = 2 ** 31 - 1;

/** The clock, timers and random numbers of the platform. */
export const systemClock: Clock = {
  now: () => performance.now(),
  after(ms, callback, process = 'held') {
    const due = performance.now() + ms;
    let timer: ReturnType<typeof setTimeout>;
    const arm = (left: number): void => {
      timer = setTimeout(fired, Math.min(Math.max(0, Math.ceil(left)), timerMsMax));
      if (process === 'released' && typeof timer === 'object') timer.unref();
    };
    // Node's timers can fire up to 1 ms early relative to `performance.now()`. Wait for the remainder, or a caller that
    // compares its deadline with `now()` would miss it.
    const fired = (): void => {
      const left = due - performance.now();
      if (left > 0) arm(left);
      else callback();
    };
    arm(ms);
    return () => clearTimeout(timer);
  },
  soon(callback) {
    if (typeof setImmediate === 'function') setImmediate(callback);
    else setTimeout(callback, 0);
  },
  random: () => Math.random(),
  uuid: () => crypto.randomUUID(),
};

/** Adds `uuid` to a clock that lacks it. */
export function completeClock(clock: Omit<Clock, 'uuid'> & Partial<Clock>): Clock {
  if (clock.uuid !== undefined) return clock as Clock;
  return {
    now: () => clock.now(),
    after: (...args) => clock.after(...args),
    soon: (callback) => clock.soon(callback),
    random: () => clock.random(),
    uuid: () => systemClock.uuid(),
  };
}
