/** Copies bytes[start, end). `slice` would not do: on a Node Buffer it returns a view of the same memory. */
export function copyBytes(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const copy = new Uint8Array(end - start);
  copy.set(bytes.subarray(start, end));
  return copy;
}

/** The big-endian signed 32-bit integer at `at`. The caller checks the bounds. */
export const intAt = (b: Uint8Array, at: number): number =>
  (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
