// Block sizes of the slab: every 8 bytes up to 128, then eight steps for each doubling. Rounding up costs at most an eighth.

/** Largest block that lives in a shared chunk. */
export const classBytesMax: number = 2 << 20;

export const classSizes: readonly number[] = (() => {
  const sizes: number[] = [];
  for (let size = 8; size <= 128; size += 8) sizes.push(size);
  for (let base = 128; base < classBytesMax; base *= 2) for (let i = 1; i <= 8; i++) sizes.push(base + (base >> 3) * i);
  return sizes;
})();

/** Index of the smallest class that holds `size` bytes; -1 for 0. */
export function classOf(size: number): number {
  if (size <= 128) return (size - 1) >> 3;
  const stepShift = 28 - Math.clz32(size - 1);
  return 8 * (stepShift - 3) + ((size - 1) >> stepShift);
}
