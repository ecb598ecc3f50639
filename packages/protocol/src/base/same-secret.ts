// Comparison of passwords and proofs.

/** Compares in constant time, to prevent timing attacks. */
export function sameSecret(expected: Uint8Array, given: Uint8Array): boolean {
  let difference = expected.length ^ given.length;
  for (let i = 0; i < expected.length; i++) difference |= expected[i] ^ (given[i] ?? 0);
  return difference === 0;
}
