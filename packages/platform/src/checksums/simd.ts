// Adler-32 and CRC-32 of long values with WebAssembly SIMD. Node has no Adler-32, and its CRC-32 uses tables.

import { crc32 } from 'node:zlib';
import { accelerateAdler32 } from '@corral/protocol';
import { add, forEachVector, get, i16x8, i32x4, int, locals, moduleOf, set, v128 } from './wasm.ts';
import type { Code } from './wasm.ts';

/** Continues the checksum `seed` over `bytes`. The result is unsigned. */
type Checksum = (bytes: Uint8Array, seed: number) => number;

interface Kernels {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly sum: (length: number) => void;
  readonly divide: (length: number) => void;
  readonly remainder: (length: number) => void;
}

declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object) => { exports: Kernels };
};

/** Offset of the input in WebAssembly memory, which holds the results, then zeros, then a copy of the input. */
const inputAt = 1024;
/** Maximum input bytes per WebAssembly call. More could overflow a 32-bit lane of the Adler-32 sums. */
const pieceBytes = 32768;
const modulus = 65521;

/** Adler-32 kernel. Stores three vectors: the byte sum, the sum of its prefix sums, and the bytes weighted 16 to 1. */
function sumCode(): Code {
  const [bytes, total, earlier, weighted] = locals.vectors;
  const [low, high] = [i16x8.extendLow(get(bytes)), i16x8.extendHigh(get(bytes))];
  const weigh = (lanes: Code, weight: (lane: number) => number): Code =>
    i32x4.dot(lanes, i16x8.of([0, 1, 2, 3, 4, 5, 6, 7].map(weight)));
  const addTo = (local: number, value: Code): Code => set(local, i32x4.add(get(local), value));
  const [first, second] = [weigh(low, (lane) => 16 - lane), weigh(high, (lane) => 8 - lane)];
  const both = weigh(i16x8.add(low, high), () => 1);
  const loop = forEachVector(
    set(bytes, v128.load(get(locals.at), inputAt)),
    addTo(earlier, get(total)),
    addTo(total, both),
    addTo(weighted, i32x4.add(first, second)),
  );
  return [...loop, ...[total, earlier, weighted].flatMap((local, i) => v128.store(int(0), 16 * i, get(local)))];
}

// x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the CRC's polynomial, and so is its eighth power. Clearing a byte and
// XORing it into the bytes at these distances therefore keeps the CRC. That reduces any input to its last bytes.
const distances = [145, 183, 211, 300];
/** CRC-32 folds the input into its last 305 to 320 bytes, the tail, which is stored at address 0. */
const tailBytesMax = 320;
const divideFromBytes = 2048;

/** XORs the vectors at `distances` before the input's position `from` into `value`. */
const folded = (value: Code, from: Code): Code =>
  distances.reduce((sum, distance) => v128.xor(sum, v128.load(from, inputAt - distance)), value);

function divideCode(): Code {
  const at = get(locals.at);
  return forEachVector(v128.store(at, inputAt, folded(v128.load(at, inputAt), at)));
}

/** CRC-32 kernel. Folds the input, which must be followed by zeros, into the copy of its last bytes at address 0. */
function remainderCode(): Code {
  const end = get(locals.length);
  const one = (at: number): Code => v128.store(int(0), at, folded(v128.load(int(0), at), add(end, int(at))));
  return Array.from({ length: tailBytesMax / 16 }, (_, i) => one(16 * i)).flat();
}

function adler32With({ memory, sum }: Kernels): Checksum {
  const [input, lanes] = [new Uint8Array(memory.buffer, inputAt), new DataView(memory.buffer)];
  const lane = (at: number): number => lanes.getUint32(at, true);
  const result = (at: number): number => lane(at) + lane(at + 4) + lane(at + 8) + lane(at + 12);
  const reduced = (value: number): number => value - Math.floor(value / modulus) * modulus;
  return (bytes, seed) => {
    // Pad the front to a multiple of 16 bytes. Leading zeros do not change the kernel's Adler-32 sums.
    const padding = 16 - (bytes.length % 16);
    input.fill(0, 0, padding).set(bytes, padding);
    sum(padding + bytes.length);
    const a = seed & 0xffff;
    const b = (seed >>> 16) + bytes.length * a + 16 * result(16) + result(32);
    return ((reduced(b) << 16) | reduced(a + result(0))) >>> 0;
  };
}

function crc32With({ memory, divide, remainder }: Kernels): Checksum {
  const [all, words] = [new Uint8Array(memory.buffer), new DataView(memory.buffer)];
  return (bytes, seed) => {
    if (bytes.length < divideFromBytes) return crc32(bytes, seed);
    const cleared = (bytes.length - tailBytesMax + 15) & ~15;
    const tailAt = inputAt + cleared;
    all.set(bytes, inputAt);
    // XOR the seed into the first four input bytes, so that the final crc32 call on the folded bytes needs no seed.
    words.setInt32(inputAt, words.getInt32(inputAt, true) ^ ~seed, true);
    all.copyWithin(0, tailAt, tailAt + tailBytesMax).fill(0, tailAt, tailAt + tailBytesMax);
    divide(cleared);
    remainder(cleared);
    return crc32(all.subarray(0, bytes.length - cleared), 0xffffffff);
  };
}

const inPieces =
  (checksum: Checksum): Checksum =>
  (bytes, seed) => {
    if (bytes.length <= pieceBytes) return checksum(bytes, seed);
    for (let at = 0; at < bytes.length; at += pieceBytes) seed = checksum(bytes.subarray(at, at + pieceBytes), seed);
    return seed;
  };

/**
 * Compiles the SIMD checksum functions. Returns undefined without WebAssembly SIMD: on old processors, with --jitless,
 * or under a limit on address space.
 */
export function simdChecksums(): { readonly adler32: Checksum; readonly crc32: Checksum } | undefined {
  try {
    const code = moduleOf({ sum: sumCode(), divide: divideCode(), remainder: remainderCode() });
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(code));
    return { adler32: inPieces(adler32With(exports)), crc32: inPieces(crc32With(exports)) };
  } catch {
    return undefined;
  }
}

let compiled: ReturnType<typeof simdChecksums>;

/** Switches Adler-32 to SIMD if the runtime supports it, and returns the fastest CRC-32. */
export function useFastChecksums(): Checksum {
  compiled ??= simdChecksums();
  accelerateAdler32(compiled?.adler32);
  return compiled?.crc32 ?? crc32;
}
