import { expect, it, onTestFinished, vi } from 'vitest';
import { RealTime } from './time.ts';

it("a server's timer of more than 2^31 ms does not fire early", () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const task = vi.fn();
  new RealTime().later(2 ** 31 + 1, task);
  vi.advanceTimersByTime(2 ** 31);
  expect(task).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(task).toHaveBeenCalledOnce();
});
