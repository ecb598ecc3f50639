// Assertions that hold for any input. A violation is a defect in Corral, and the state in memory may be wrong, so the
// engine halts and the next start recovers from disk.
//
// Validate external input instead of asserting on it, or a client could stop a server.

/**
 * Asserts an invariant. Keep `facts` cheap: they are built on every call, but read only on failure.
 *
 * @throws Error with the rule and the facts, unless `holds`.
 */
export function invariant(holds: boolean, rule: string, facts?: object): asserts holds {
  if (holds) return;
  const named = Object.entries(facts ?? {}).map(([name, value]) => `${name} ${String(value)}`);
  throw new Error(`invariant violated: ${rule}${named.length > 0 ? ` (${named.join(', ')})` : ''}`);
}
