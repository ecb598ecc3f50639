// CRC-32 with zlib's polynomial, for the tree digest. It uses slicing-by-8, because every write hashes a node's path,
// data and Stat twice.

const polynomial = 0xedb88320;

/** Slicing-by-8 lookup tables. Table k, at [256k, 256k + 256), gives the CRC of a byte followed by k zero bytes. */
const tables = buildTables();

function buildTables(): Int32Array {
  const built = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let value = byte;
    for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ polynomial : value >>> 1;
    built[byte] = value;
  }
  for (let at = 256; at < built.length; at++) {
    const previous = built[at - 256];
    built[at] = (previous >>> 8) ^ built[previous & 0xff];
  }
  return built;
}

/** Checksum of bytes[start, end) as an unsigned number; `seed` is the checksum of everything before. */
export function crc32(bytes: Uint8Array, start = 0, end: number = bytes.length, seed = 0): number {
  const t = tables;
  let crc = ~seed;
  let at = start;
  for (const unrolledEnd = end - 7; at < unrolledEnd; at += 8) {
    crc ^= bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
    crc =
      t[1792 + (crc & 0xff)] ^
      t[1536 + ((crc >>> 8) & 0xff)] ^
      t[1280 + ((crc >>> 16) & 0xff)] ^
      t[1024 + (crc >>> 24)] ^
      t[768 + bytes[at + 4]] ^
      t[512 + bytes[at + 5]] ^
      t[256 + bytes[at + 6]] ^
      t[bytes[at + 7]];
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ t[(crc ^ bytes[at]) & 0xff];
  return ~crc >>> 0;
}

/** Like `crc32`, but signed, and faster for a caller that already has a DataView. */
export function crc32OfView(view: DataView, start: number, end: number, seed: number): number {
  const t = tables;
  let crc = ~seed;
  let at = start | 0;
  for (const unrolledEnd = (end - 7) | 0; at < unrolledEnd; at = (at + 8) | 0) {
    const first = crc ^ view.getInt32(at, true);
    const second = view.getInt32((at + 4) | 0, true);
    crc =
      t[768 + (second & 0xff)] ^
      t[512 + ((second >>> 8) & 0xff)] ^
      t[256 + ((second >>> 16) & 0xff)] ^
      t[second >>> 24] ^
      (t[1792 + (first & 0xff)] ^ t[1536 + ((first >>> 8) & 0xff)]) ^
      (t[1280 + ((first >>> 16) & 0xff)] ^ t[1024 + (first >>> 24)]);
  }
  if (at + 4 <= end) {
    const word = crc ^ view.getInt32(at, true);
    crc = t[768 + (word & 0xff)] ^ t[512 + ((word >>> 8) & 0xff)] ^ t[256 + ((word >>> 16) & 0xff)] ^ t[word >>> 24];
    at += 4;
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ t[(crc ^ view.getUint8(at)) & 0xff];
  return ~crc;
}
