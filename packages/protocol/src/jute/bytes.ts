/** Copies bytes[start, end). `slice` would not do: on a Node Buffer it returns a view of the same memory. */
export function copyBytes(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const copy = new Uint8Array(end - start);
  copy.set(bytes.subarray(start, end));
  return copy;
}
