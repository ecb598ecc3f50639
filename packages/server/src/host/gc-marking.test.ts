import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { observeMarking } from './gc-marking.ts';

test('follows an incremental collection of V8 from start to end', async ({ signal }) => {
  const { isMarking, stop } = observeMarking();
  onTestFinished(stop);
  const states = [isMarking()];
  while (states.length < 3 && !signal.aborted) {
    if (isMarking() !== states.at(-1)) states.push(isMarking());
    // Growing array buffers start a collection, and advance it.
    Buffer.allocUnsafeSlow(1 << 20);
    await nextTurn();
  }
  expect(states).toEqual([false, true, false]);
});
