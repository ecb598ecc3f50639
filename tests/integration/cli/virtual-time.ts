// Virtual time for the clients and commands of this process. Servers keep the real clock.

import { systemClock } from '@corral/client';
import { onTestFinished, vi } from 'vitest';
import { ManualClock } from '../../../packages/client/src/testing/manual-clock.ts';

/** For the rest of this test, a timeout expires only when the test advances the returned clock. */
export function virtualTime(): ManualClock {
  const clock = new ManualClock();
  clock.freeze(Math.ceil(systemClock.now()) - clock.now());
  const spies = [
    vi.spyOn(systemClock, 'now').mockImplementation(() => clock.now()),
    vi.spyOn(systemClock, 'after').mockImplementation((ms, callback) => clock.after(ms, callback)),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  return clock;
}
