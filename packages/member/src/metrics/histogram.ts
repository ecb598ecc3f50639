// A histogram of durations in seconds, in both forms that Prometheus knows: classic buckets with fixed bounds, and the
// exponential buckets of a native histogram.

/** Upper bounds of the classic buckets. */
export const classicBounds = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

/** Each power of two is cut into 2^schema native buckets: bucket i ends at 2^(i / 8), 9 % above the one before. */
export const nativeSchema = 3;
const perOctave = 2 ** nativeSchema;
/** Values up to about a microsecond count as zero, and those above 4096 seconds go into the last bucket. */
const zeroIndex = -20 * perOctave;
const lastIndex = 12 * perOctave;
export const zeroThreshold = 2 ** (zeroIndex / perOctave);

export class Histogram {
  count = 0;
  sum = 0;
  readonly #classic = new Float64Array(classicBounds.length + 1);
  readonly #native = new Float64Array(lastIndex - zeroIndex + 1);

  record(seconds: number, times = 1): void {
    this.count += times;
    this.sum += seconds * times;
    let bucket = 0;
    while (bucket < classicBounds.length && seconds > classicBounds[bucket]) bucket++;
    this.#classic[bucket] += times;
    const index = seconds > zeroThreshold ? Math.min(Math.ceil(Math.log2(seconds) * perOctave), lastIndex) : zeroIndex;
    this.#native[index - zeroIndex] += times;
  }

  /** For each of `classicBounds`, how many values did not exceed it. */
  cumulative(): number[] {
    let total = 0;
    return classicBounds.map((_, bucket) => (total += this.#classic[bucket]));
  }

  get zeroCount(): number {
    return this.#native[0];
  }

  /** The native buckets that are not empty, ascending. */
  nativeBuckets(): { readonly index: number; readonly count: number }[] {
    const all = Array.from(this.#native, (count, at) => ({ index: at + zeroIndex, count }));
    return all.filter(({ index, count }) => index > zeroIndex && count > 0);
  }
}
