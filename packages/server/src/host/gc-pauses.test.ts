import { afterEach, expect, test, vi } from 'vitest';
import { collectEarly } from './gc-pauses.ts';

afterEach(() => void vi.useRealTimers());

test.each([
  ['an idle server', 10, 0, 0, { collections: 0, wakeups: 10 }],
  ['a moderate load', 8000, 0.5, 0.4, { collections: 45, wakeups: 91 }],
  ['a saturated event loop', 8000, 0.5, 0.98, { collections: 0, wakeups: 91 }],
  ['a peak of writes', 200_000, 50, 0.6, { collections: 0, wakeups: 91 }],
  ['a moderate load, with 6 s of incremental marking', 8000, 0.5, 0.4, { collections: 21, wakeups: 91 }, 6000],
])('ten seconds of %s', (_, bytesPerMs, writesPerMs, utilization, expected, markingMs = 0) => {
  vi.useFakeTimers({ now: 0 });
  const collectedAt = [0];
  const checkedAt = new Set();
  const stop = collectEarly(
    {
      usedBytes() {
        checkedAt.add(Date.now());
        return 2e6 + bytesPerMs * (Date.now() - collectedAt.at(-1));
      },
      collect: () => void collectedAt.push(Date.now()),
    },
    {
      lastZxid: () => writesPerMs * Date.now(),
      utilization: () => utilization,
      isMarking: () => Date.now() < markingMs,
    },
  );
  vi.advanceTimersByTime(10_000);
  stop();
  vi.advanceTimersByTime(10_000);
  expect({ collections: collectedAt.length - 1, wakeups: checkedAt.size - 1 }).toEqual(expected);
});
