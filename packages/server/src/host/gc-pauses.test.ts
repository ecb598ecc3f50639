import { afterEach, expect, test, vi } from 'vitest';
import { collectEarly } from './gc-pauses.ts';

afterEach(() => void vi.useRealTimers());

test.each([
  ['an idle server', 10, 0, { collections: 0, wakeups: 10 }],
  ['a moderate load', 8000, 0.5, { collections: 45, wakeups: 91 }],
  ['a peak of writes', 200_000, 50, { collections: 0, wakeups: 91 }],
])('ten seconds of %s', (_, bytesPerMs, writesPerMs, expected) => {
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
    () => writesPerMs * Date.now(),
  );
  vi.advanceTimersByTime(10_000);
  stop();
  vi.advanceTimersByTime(10_000);
  expect({ collections: collectedAt.length - 1, wakeups: checkedAt.size - 1 }).toEqual(expected);
});
