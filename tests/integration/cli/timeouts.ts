// For commands in this process whose timeout of one second a test cannot raise.

import { systemClock } from '@corral/client';
import { onTestFinished, vi } from 'vitest';

const stepMs = 10;

/** Extends such timeouts to `extendedMs` for this test. A pause of the process, however long, counts as one step. */
export function extendOneSecondTimeouts(extendedMs: number): void {
  const after = systemClock.after.bind(systemClock);
  const spy = vi.spyOn(systemClock, 'after').mockImplementation((ms, callback, ...rest) => {
    // A timer for a deadline gets only the remaining time.
    if (ms < 500 || ms > 1001) return after(ms, callback, ...rest);
    let leftMs = extendedMs;
    const timer = setInterval(() => {
      leftMs -= stepMs;
      if (leftMs > 0) return;
      clearInterval(timer);
      callback();
    }, stepMs);
    return () => clearInterval(timer);
  });
  onTestFinished(() => spy.mockRestore());
}
