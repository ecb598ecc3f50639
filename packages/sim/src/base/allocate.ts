// Slab allocator for short byte arrays: a separate ArrayBuffer costs as much time as a whole event. Memory is never
// reused, so runs cannot affect each other.

const blockBytes = 1 << 16;
let block = new ArrayBuffer(blockBytes);
let used = 0;

/** Returns a zero-filled array, cut from a shared block if it is short. */
export function allocate(length: number): Uint8Array {
  if (length > blockBytes / 8) return new Uint8Array(length);
  if (used + length > blockBytes) {
    block = new ArrayBuffer(blockBytes);
    used = 0;
  }
  used += length;
  return new Uint8Array(block, used - length, length);
}

/** A copy of `bytes`, followed by zeros up to `length`. */
export function copyOf(bytes: Uint8Array, length: number = bytes.length): Uint8Array {
  const copy = allocate(length);
  copy.set(bytes);
  return copy;
}

export function concat(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = copyOf(first, first.length + second.length);
  both.set(second, first.length);
  return both;
}
