import { expect, it } from 'vitest';
import { oldestRetained, sizeLimit } from './retention.ts';

/** Files of 10 bytes, each written at the time of its zxid. */
const filesAt = (...zxids: number[]) => zxids.map((zxid) => ({ zxid, bytes: 10, modified: zxid }));
const files = { snapshots: filesAt(0, 100, 200, 300), logs: filesAt(1, 101, 201, 301), labels: filesAt(0) };

it.each([
  [-1, 1000, 0],
  [199, 1000, 100],
  [200, 1000, 200],
  [999, 1000, 300],
  [0, 60, 200],
  [0, 59, 300],
  [0, 0, Infinity],
])('a history since %d within %d bytes begins at snapshot %d', (since, bytesMax, expected) => {
  expect(oldestRetained(files, since, bytesMax)).toBe(expected);
});

it('retains no snapshot that a SNAP has cut off from the log', () => {
  expect(oldestRetained({ ...files, logs: filesAt(201, 301) }, 0, 1000)).toBe(200);
  expect(oldestRetained({ ...files, logs: [] }, 0, 1000)).toBe(300);
});

it.each([
  [undefined, 1000, 900, 10],
  [undefined, 20, 18, 2],
  [undefined, 1000, 3, 2],
  [51_200, 200, 150, 50],
  [51_200, 200, 9, 5],
])('with maxSizeInMb=%s, a disk of %d GiB with %d free allows %d', (given, blocks, bavail, expected) => {
  expect(sizeLimit(given, 2 ** 30, { bsize: 2 ** 30, blocks, bavail })).toBe(expected * 2 ** 30);
});
