// Taking and summarizing samples.

export const quantile = (values: readonly number[], share: number): number =>
  Float64Array.from(values).sort()[Math.min(values.length - 1, Math.floor(values.length * share))];

export const median = (values: readonly number[]): number => quantile(values, 0.5);

/** The results of all rounds, by case. */
export class Samples<T, K = string> extends Map<K, T[]> {
  add(key: K, ...values: readonly T[]): void {
    this.set(key, [...(this.get(key) ?? []), ...values]);
  }
}

/** Reverses the order in every other round, to cancel drift in machine speed. */
export const inTurn = <T>(round: number, list: readonly T[]): readonly T[] =>
  round % 2 === 0 ? list : list.toReversed();

/** Elapsed milliseconds. */
export async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}
