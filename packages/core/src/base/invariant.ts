// Rules that hold whatever clients, members and hosts do. A broken rule is a defect of Corral, and the state in memory may be
// wrong. The engine halts (engine.ts), and the next start recovers from the disk.

/**
 * Checks a rule. `facts` are read only when it is broken; pass values that exist already, because every call pays for them.
 *
 * @throws Error with the rule, a sentence about something that is always true, and the facts, unless `holds`.
 */
export function invariant(holds: boolean, rule: string, facts?: object): asserts holds {
  if (holds) return;
  const named = Object.entries(facts ?? {}).map(([name, value]) => `${name} ${String(value)}`);
  throw new Error(`broken rule: ${rule}${named.length > 0 ? ` (${named.join(', ')})` : ''}`);
}
