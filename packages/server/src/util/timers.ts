// Node's timers take 31 bits of milliseconds; a longer one would go off at once, and again and again where it is set anew.

const timerMsMax = 2 ** 31 - 1;

/** A delay that a timer keeps: at most some 24 days, after which whoever set it looks again. */
export const timerMs = (ms: number): number => Math.min(Math.max(0, Math.ceil(ms)), timerMsMax);
