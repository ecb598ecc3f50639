import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { observeMarking } from './gc-marking.ts';

test('follows an incremental collection of V8 from start to end', async () => {
  const { isMarking, stop } = observeMarking();
  onTestFinished(stop);
  const states = [isMarking()];
  for (const deadline = Date.now() + 20_000; states.length < 3 && Date.now() < deadline; await nextTurn()) {
    if (isMarking() !== states.at(-1)) states.push(isMarking());
    // Growing array buffers start a collection, and advance it.
    Buffer.allocUnsafeSlow(1 << 20);
  }
  expect(states).toEqual([false, true, false]);
}, 60_000);
