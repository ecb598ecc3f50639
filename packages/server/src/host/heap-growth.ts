// Decides how V8's heap may grow (docs/decisions/0041).

/** Both semi-spaces: just below Node 20's limit of 32 MiB. Node 24 would go on to 128 MiB. */
const youngBytesMax = 30 << 20;

interface Heap {
  readonly usedBytes: number;
  readonly limitBytes: number;
  readonly youngBytes: number;
}

/** Returns the V8 flags for a heap of this size. A semi-space flag in `nodeOptions` takes precedence. */
export function growthFlags({ usedBytes, limitBytes, youngBytes }: Heap, nodeOptions: string): string {
  // After a lull, V8 leaves a small heap a few MB of room, so new clients cause one full collection after another.
  // 0 leaves it to V8.
  const old = `--heap-growing-percent=${usedBytes < limitBytes / 32 ? 200 : 0}`;
  if (/semi[-_]space/.test(nodeOptions)) return old;
  // V8 reads --max-semi-space-size only at startup, but the growth factor each time.
  return `${old} --semi-space-growth-factor=${youngBytes < youngBytesMax ? 2 : 1}`;
}
