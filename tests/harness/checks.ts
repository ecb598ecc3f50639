// Assertions for code that also runs outside vitest: child programs and benchmarks.

export function equal(actual: unknown, expected: unknown, what = 'value'): void {
  const [got, want] = [show(actual), show(expected)];
  if (got !== want) throw new Error(`${what}: expected ${want}, got ${got}`);
}

export function truthy(value: unknown, what: string): asserts value {
  if (!value) throw new Error(what);
}

/** JSON with support for bigints, buffers and undefined. */
export function show(value: unknown): string {
  const text = JSON.stringify(value, (_key, part: unknown) => {
    if (typeof part === 'bigint') return `0x${BigInt.asUintN(64, part).toString(16)}`;
    if (isBuffer(part)) return `base64:${Buffer.from(part.data).toString('base64')}`;
    return part;
  }) as string | undefined;
  return text ?? 'undefined';
}

/** Matches the result of Buffer's toJSON. */
const isBuffer = (part: unknown): part is { readonly data: number[] } =>
  typeof part === 'object' && part !== null && 'type' in part && part.type === 'Buffer';
