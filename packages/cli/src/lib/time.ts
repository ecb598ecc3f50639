// Timers for delays of any length. setTimeout fires immediately beyond 2^31 ms, about 25 days.

import { systemClock } from '@corral/client';

/** Aborts after `ms` milliseconds with a TimeoutError. Does not keep the process alive. */
export function timeLimit(ms: number): AbortSignal {
  const limit = new AbortController();
  const reason = new DOMException(`timed out after ${ms / 1000} s`, 'TimeoutError');
  systemClock.after(ms, () => limit.abort(reason), 'released');
  return limit.signal;
}

/** Resolves after `ms` milliseconds, or when the signal aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const cancel = systemClock.after(signal.aborted ? 0 : ms, end);
    signal.addEventListener('abort', end);
  });
}
