import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import type { Write } from '../connection/connection.ts';
import { WriteQueue } from './write-queue.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

test('a write that has left the queue is not kept alive by it', async () => {
  const queue = new WriteQueue();
  const push = (): WeakRef<Write> => {
    const write = { bytes: 1 } as Write;
    queue.push(write);
    return new WeakRef(write);
  };
  const writes = [push(), push()];
  queue.shift();
  await new Promise(setImmediate); // a weak reference holds until the end of the turn that made it
  collectGarbage();
  expect(writes.map((write) => write.deref() !== undefined)).toEqual([false, true]);
  expect([queue.length, queue.bytes]).toEqual([1, 1]);
});
