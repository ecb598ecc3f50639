// The size and the seed of a campaign. The runner sets the environment; tests/README.md lists the variables.

const { env } = process;

export const isFull = env.TIER === 'full';

/** The kind of server under test. `SERVER=apache` checks a test against the original. */
export const kindUnderTest = env.SERVER ?? 'corral';

export const seed = numberOf('SEED', 1);

/** A size for each tier. The environment variable `name` overrides both. */
export const sized = (name: string, sizes: { readonly ci: number; readonly full: number }): number =>
  numberOf(name, isFull ? sizes.full : sizes.ci);

/** All variants of a test in the full tier, and the first ones otherwise. */
export const sampled = <T>(variants: readonly T[], count = 1): T[] => variants.slice(0, isFull ? undefined : count);

function numberOf(name: string, fallback: number): number {
  const text = env[name] ?? `${fallback}`;
  if (!/^\d+$/.test(text)) throw new Error(`${name}=${text}: expected a whole number`);
  return Number(text);
}
