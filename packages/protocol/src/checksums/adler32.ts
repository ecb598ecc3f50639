// Adler-32, the checksum of Apache's log records and snapshots. The checksum of a prefix is the seed for the rest, so
// snapshots are summed in chunks, and log records in place.

const modulus = 65521;
/** Most bytes to add between modulo reductions: both sums stay below 2^31, so V8 keeps them as integers. */
const runBytes = 3776;
/** Bytes per Adler-32 block: sixteen 32-bit words, few enough that a block's partial sums fit 16 bits. */
const blockBytes = 64;
/** From this size on, reading words outweighs the cost of creating a DataView. */
const wordsFromBytes = 512;

let accelerated: ((bytes: Uint8Array, seed: number) => number) | undefined;

/** Installs a faster, platform-specific Adler-32 implementation for long inputs. */
export function accelerateAdler32(faster: typeof accelerated): void {
  accelerated = faster;
}

/** Checksum of bytes[start, end) as an unsigned number; `seed` is the checksum of everything before. */
export function adler32(bytes: Uint8Array, start = 0, end: number = bytes.length, seed = 1): number {
  if (end - start < wordsFromBytes) return ofFewBytes(bytes, start, end, seed);
  if (accelerated !== undefined) return accelerated(bytes.subarray(start, end), seed);
  const blocksEnd = end - ((end - start) % blockBytes);
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let sum = seed | 0;
  for (let at = start; at < blocksEnd; at += runBytes)
    sum = ofBlocks(words, at, Math.min(at + runBytes, blocksEnd), sum);
  return ofFewBytes(bytes, blocksEnd, end, sum);
}

/** Adler-32 over whole blocks, 4 bytes at a time. Each integer packs two 16-bit sums, which halves the additions. */
function ofBlocks(words: DataView, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  for (let at = start | 0; at < end;) {
    let even = 0;
    let odd = 0;
    let evenSums = 0;
    let oddSums = 0;
    for (const blockEnd = (at + blockBytes) | 0; at < blockEnd; at = (at + 8) | 0) {
      const first = words.getInt32(at, true);
      const second = words.getInt32((at + 4) | 0, true);
      const evenBetween = (even + (first & 0xff00ff)) | 0;
      const oddBetween = (odd + ((first >>> 8) & 0xff00ff)) | 0;
      even = (evenBetween + (second & 0xff00ff)) | 0;
      odd = (oddBetween + ((second >>> 8) & 0xff00ff)) | 0;
      evenSums = (evenSums + evenBetween + even) | 0;
      oddSums = (oddSums + oddBetween + odd) | 0;
    }
    // Add the block to Adler-32's second sum `b`, where a byte counts once per position from it to the block's end.
    const sums = (evenSums & 0xffff) + (evenSums >>> 16) + (oddSums & 0xffff) + (oddSums >>> 16);
    b = (b + blockBytes * a + 4 * sums - (odd & 0xffff) - 2 * (even >>> 16) - 3 * (odd >>> 16)) | 0;
    a = (a + (even & 0xffff) + (even >>> 16) + (odd & 0xffff) + (odd >>> 16)) | 0;
  }
  return ((b % modulus) << 16) | (a % modulus);
}

function ofFewBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  let at = start;
  for (const unrolledEnd = end - 3; at < unrolledEnd; at += 4) {
    const a1 = (a + bytes[at]) | 0;
    const a2 = (a1 + bytes[at + 1]) | 0;
    const a3 = (a2 + bytes[at + 2]) | 0;
    a = (a3 + bytes[at + 3]) | 0;
    b = (b + a1 + a2 + a3 + a) | 0;
  }
  for (; at < end; at++) {
    a += bytes[at];
    b += a;
  }
  return (((b % modulus) << 16) | (a % modulus)) >>> 0;
}
