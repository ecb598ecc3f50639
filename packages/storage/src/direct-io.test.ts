import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Stage, blockBytes, stageFor } from './direct-io.ts';

const noise = randomBytes(9 << 20);
const near = (bytes: number) => fc.integer({ min: bytes - 40, max: bytes + 40 });

test('aligned writes leave the same file as plain ones, with zeros after its end', async () => {
  const lengths = fc.array(fc.oneof(near(41), near(blockBytes), near(4 << 20), near(8 << 20)), { maxLength: 4 });
  await fc.assert(
    fc.property(lengths, (batches) => {
      const size = batches.reduce((sum, length) => sum + length, 2 * blockBytes);
      const [file, expected, stage] = [Buffer.alloc(size), Buffer.alloc(size), new Stage()];
      let position = 0;
      for (const length of batches) {
        // The next batch overwrites the mark.
        const parts = [noise.subarray(0, length), noise.subarray(-28)];
        if (position >= 16) {
          const header = noise.subarray(length, length + 16);
          file.set(stage.setHeader(header, position) ?? []);
          expected.set(header);
        }
        for (const [at, bytes] of stage.blocks(position, parts)) {
          expect([at, bytes.length, bytes.byteOffset].map((n) => n % blockBytes)).toEqual([0, 0, 0]);
          file.set(bytes, at);
        }
        expected.set(Buffer.concat(parts), position);
        position += length;
        expect(file.equals(expected)).toBe(true);
      }
      stage.release();
    }),
    { numRuns: 30, examples: [[[(4 << 20) - 10, 5]], [[(4 << 20) - 28, 5]], [[blockBytes - 10, 1, 50]]] },
  );
});

test('a write that would leave a hole is refused', () => {
  expect(() => [...new Stage().blocks(1, [noise])]).toThrow('outside the end of the log');
});

test('other file systems get no direct I/O', async () => {
  expect(await stageFor('/dev/null')).toBeUndefined();
});
