import { expect, test, vi } from 'vitest';
import { durableMark, markBytes } from './durable-mark.ts';
import { Repairs } from './repairs.ts';
import { MemoryFiles } from './testing/memory-files.ts';

const log = '/data/log.1';

/** The ranges that a start writes again in a log whose records end at `end`. */
function rewritten(end: number, tail: Uint8Array): number[][] {
  const files = new MemoryFiles();
  files.writeDurably(log, Uint8Array.from([...new Uint8Array(end).fill(1), ...tail]));
  const write = vi.spyOn(files.disk, 'write');
  const repairs = new Repairs(files, { snapDir: '/data', logDir: '/data' });
  repairs.confirmLastBatch(log, end);
  repairs.settle(true);
  return write.mock.calls.map(([, offset, bytes]) => [offset, offset + bytes.length]);
}

test('the last batch is written again with its mark', () => {
  expect(rewritten(700, durableMark(700, 300))).toEqual([[300, 700 + markBytes]]);
});

test('the whole log is written again when the page with its mark may be lost', () => {
  expect(rewritten(4096, new Uint8Array(100))).toContainEqual([0, 4096]);
});

test('a closed log and a log of Apache are left alone', () => {
  expect(rewritten(4096, new Uint8Array(0))).toEqual([]);
  expect(rewritten(4096, new Uint8Array(12))).toEqual([]);
  expect(rewritten(700, new Uint8Array(100))).toEqual([]);
});
