import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { simdChecksums } from './simd.ts';

function adler32(bytes: Uint8Array, seed: number): number {
  let [a, b] = [seed & 0xffff, seed >>> 16];
  for (const byte of bytes) b = (b + (a = (a + byte) % 65521)) % 65521;
  return b * 65536 + a;
}

const simd = simdChecksums()!;
const noise = Uint8Array.from({ length: 110_000 }, (_, i) => crc32(String(i)));

function check(bytes: Uint8Array, seed: number): void {
  expect([simd.adler32(bytes, seed), simd.crc32(bytes, seed)]).toEqual([adler32(bytes, seed), crc32(bytes, seed)]);
}

test('both checksums agree with their definitions at any offset, length and seed', async () => {
  await fc.assert(
    fc.property(fc.nat(9999), fc.nat(100_000), fc.nat(65520), fc.nat(65520), (start, length, a, b) =>
      check(noise.subarray(start, start + length), b * 65536 + a),
    ),
  );
  for (const from of [0, 2030, 32_750]) for (let i = 0; i < 40; i++) check(noise.subarray(0, from + i), 1);
});

test('the largest sums do not overflow', () => check(new Uint8Array(100_000).fill(255), 0xfff0fff0));

test('a runtime without WebAssembly gets no SIMD checksums', () => {
  vi.stubGlobal('WebAssembly', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(simdChecksums()).toBeUndefined();
});
