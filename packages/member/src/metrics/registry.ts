// The counters and summaries of a running server. Hot paths look up their metrics once, at construction, so recording
// needs no lookup or allocation.

import { opNames } from '@corral/protocol';
import { Histogram } from './histogram.ts';
import * as table from './table.ts';
import type {
  AdvancedSummaryName,
  AdvancedSummarySetName,
  CounterName,
  CounterSetName,
  HistogramSetName,
  SummaryName,
  SummarySetName,
} from './table.ts';

export class Counter {
  /** The total since the start. A counter that is copied from the core is assigned here, and no reset affects it. */
  value = 0;
  #marked = 0;
  #added = 0;
  add(amount: number): void {
    this.value += amount;
    this.#added += amount;
  }
  mark(): void {
    this.#marked = this.#added;
  }
  get sinceMark(): number {
    return this.value - this.#marked;
  }
}

// Values below 32 are exact. Above that, each power of two has 16 buckets, so a percentile is at most 1/16 too large.
// Values are capped at 2^31.
const exactValues = 32;
const stepsPerOctave = 16;
const bucketCount = exactValues + (31 - 5) * stepsPerOctave;

function bucketOf(value: number): number {
  if (!(value >= 0)) return 0;
  if (value >= 2147483648) return bucketCount - 1;
  const whole = value | 0;
  if (whole < exactValues) return whole;
  const octave = 31 - Math.clz32(whole);
  return exactValues + (octave - 5) * stepsPerOctave + ((whole >>> (octave - 4)) & (stepsPerOctave - 1));
}

/** The largest whole number that falls into a bucket. */
function bucketTop(bucket: number): number {
  if (bucket < exactValues) return bucket;
  const octave = Math.floor((bucket - exactValues) / stepsPerOctave) + 5;
  const step = (bucket - exactValues) % stepsPerOctave;
  return (stepsPerOctave + step + 1) * 2 ** (octave - 4) - 1;
}

/** Prometheus quantiles cover the last eight to ten minutes. */
export const quantileWindow = { steps: 5, stepMs: 120_000 } as const;

interface Totals {
  readonly count: number;
  readonly sum: number;
}

const noTotals: Totals = { count: 0, sum: 0 };

/**
 * Count, sum, minimum, maximum and percentiles of integers. Buckets are allocated lazily, since most summaries stay
 * empty.
 */
export class Summary {
  count = 0;
  sum = 0;
  /** The latest value. */
  last = 0;
  /** The extremes since the last `mark`. */
  #min = Infinity;
  #max = -Infinity;
  /** A copy of this summary at the last `mark`. */
  #marked: Summary | undefined;
  #buckets: Float64Array | undefined;
  /** Copies of the buckets taken every `quantileWindow.stepMs`, oldest first, for recent percentiles. */
  readonly #earlier: Float64Array[] = [];
  /** Count and sum at the last two of those moments. */
  #earlierTotals = [noTotals, noTotals];

  record(value: number, times = 1): void {
    this.count += times;
    this.sum += value * times;
    this.last = value;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
    this.#buckets ??= new Float64Array(bucketCount);
    const bucket = bucketOf(value);
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + times;
  }
  get min(): number {
    return this.count === 0 ? 0 : this.#lowest;
  }
  get max(): number {
    return this.count === 0 ? 0 : this.#highest;
  }
  get #lowest(): number {
    return this.#marked === undefined ? this.#min : Math.min(this.#min, this.#marked.#min);
  }
  get #highest(): number {
    return this.#marked === undefined ? this.#max : Math.max(this.#max, this.#marked.#max);
  }
  get average(): number {
    return this.count === 0 ? 0 : this.sum / this.count;
  }
  /** The value that `fraction` of all recorded values do not exceed. */
  percentile(fraction: number): number {
    if (this.#buckets === undefined || this.count === 0) return 0;
    return this.#valueAt(Math.ceil(fraction * this.count), this.#buckets);
  }
  /** The percentile of the values within `quantileWindow`; NaN if there are none. */
  recentPercentile(fraction: number): number {
    if (this.#buckets === undefined) return NaN;
    const expired = this.#earlier.at(-quantileWindow.steps);
    const recent = expired === undefined ? this.#buckets : this.#buckets.map((count, at) => count - expired[at]);
    const total = recent.reduce((sum, count) => sum + count, 0);
    return total === 0 ? NaN : this.#valueAt(Math.ceil(fraction * total), recent);
  }
  /** Count and sum of the last two to four minutes. */
  get recent(): Totals {
    const [{ count, sum }] = this.#earlierTotals;
    return { count: this.count - count, sum: this.sum - sum };
  }
  advanceWindow(): void {
    this.#earlierTotals = [this.#earlierTotals[1], { count: this.count, sum: this.sum }];
    if (this.#buckets !== undefined) this.#earlier.push(this.#buckets.slice());
    if (this.#earlier.length > quantileWindow.steps) this.#earlier.shift();
  }
  #valueAt(rank: number, buckets: Float64Array): number {
    let left = rank;
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      left -= buckets[bucket];
      if (left <= 0) return Math.min(bucketTop(bucket), this.max);
    }
    return this.max;
  }
  /** Number of values that do not exceed `bound`. Exact for a bound below 32, or one less than a power of two. */
  countUpTo(bound: number): number {
    return this.#buckets?.subarray(0, bucketOf(bound) + 1).reduce((sum, count) => sum + count, 0) ?? 0;
  }
  /** Adds the values recorded in `now` since its copy `before`. Minimum and maximum cover all of `now`. */
  addDifference(now: Summary, before: Summary): void {
    if (now.#buckets === undefined) return;
    this.#buckets ??= new Float64Array(bucketCount);
    for (let bucket = 0; bucket < bucketCount; bucket++)
      this.#buckets[bucket] += now.#buckets[bucket] - (before.#buckets?.[bucket] ?? 0);
    this.count += now.count - before.count;
    this.sum += now.sum - before.sum;
    this.#min = Math.min(this.#min, now.#lowest);
    this.#max = Math.max(this.#max, now.#highest);
  }
  /** A summary of the values of all parts. */
  static of(parts: readonly Summary[]): Summary {
    if (parts.length === 1) return parts[0];
    const [all, expired] = [new Summary(), new Float64Array(bucketCount)];
    for (const part of parts) {
      all.addDifference(part, new Summary());
      part.#earlier.at(-quantileWindow.steps)?.forEach((count, at) => (expired[at] += count));
    }
    all.#earlier.push(...Array.from({ length: quantileWindow.steps }, () => expired));
    return all;
  }
  mark(): void {
    const copy = new Summary();
    copy.addDifference(this, new Summary());
    [this.#marked, this.#min, this.#max] = [copy, Infinity, -Infinity];
  }
  /** The values recorded since the last `mark`; all of them if there was none. */
  get sinceMark(): Summary {
    if (this.#marked === undefined) return this;
    const since = new Summary();
    since.addDifference(this, this.#marked);
    [since.#min, since.#max] = [this.#min, this.#max];
    return since;
  }
  reset(): void {
    this.count = 0;
    this.sum = 0;
    this.#min = Infinity;
    this.#max = -Infinity;
    this.#marked = undefined;
    this.#buckets?.fill(0);
    this.#earlier.length = 0;
    this.#earlierTotals = [noTotals, noTotals];
  }
}

/** Maximum keys per metric. Further keys count as `other`, so that clients cannot force a counter per path. */
const keysPerSetMax = 1000;
export const overflowKey = 'other';

/** Metrics with the same name and different keys. */
export class MetricSet<M> {
  readonly #members = new Map<string, M>();
  readonly #make: () => M;
  constructor(make: () => M) {
    this.#make = make;
  }
  of(key: string, keysMax = keysPerSetMax): M {
    const known = this.#members.get(key);
    if (known !== undefined) return known;
    if (this.#members.size >= keysMax && key !== overflowKey) return this.of(overflowKey);
    const made = this.#make();
    this.#members.set(key, made);
    return made;
  }
  entries(): IterableIterator<[string, M]> {
    return this.#members.entries();
  }
  reset(): void {
    this.#members.clear();
  }
}

const mapOf = <M>(names: object, make: () => M): ReadonlyMap<string, M> =>
  new Map(Object.keys(names).map((name) => [name, make()]));

function known<M>(map: ReadonlyMap<string, M>, name: string): M {
  const metric = map.get(name);
  if (metric === undefined) throw new Error(`no such metric: ${name}`);
  return metric;
}

export class Metrics {
  readonly counters = mapOf(
    { ...table.counters, ...Object.fromEntries(opNames.map((name) => [table.operationCounter(name), ''])) },
    () => new Counter(),
  );
  readonly counterSets = mapOf(table.counterSets, () => new MetricSet(() => new Counter()));
  readonly summaries = mapOf(table.summaries, () => new Summary());
  readonly summarySets = mapOf(table.summarySets, () => new MetricSet(() => new Summary()));
  readonly advancedSummaries = mapOf(table.advancedSummaries, () => new Summary());
  readonly advancedSummarySets = mapOf(table.advancedSummarySets, () => new MetricSet(() => new Summary()));
  readonly histogramSets = mapOf(table.histogramSets, () => new MetricSet(() => new Histogram()));

  counter(name: CounterName): Counter {
    return known(this.counters, name);
  }
  /** The counter of one operation; the names are those of the operation table. */
  operation(name: (typeof opNames)[number]): Counter {
    return known(this.counters, table.operationCounter(name));
  }
  counterSet(name: CounterSetName): MetricSet<Counter> {
    return known(this.counterSets, name);
  }
  summary(name: SummaryName): Summary {
    return known(this.summaries, name);
  }
  summarySet(name: SummarySetName): MetricSet<Summary> {
    return known(this.summarySets, name);
  }
  advanced(name: AdvancedSummaryName): Summary {
    return known(this.advancedSummaries, name);
  }
  advancedSet(name: AdvancedSummarySetName): MetricSet<Summary> {
    return known(this.advancedSummarySets, name);
  }
  histogramSet(name: HistogramSetName): MetricSet<Histogram> {
    return known(this.histogramSets, name);
  }

  /** Call this every `quantileWindow.stepMs`, so that recording needs no clock. */
  advanceWindow(): void {
    const sets = [...this.summarySets.values(), ...this.advancedSummarySets.values()];
    for (const group of [this.summaries, this.advancedSummaries, ...sets])
      for (const [, summary] of group.entries()) summary.advanceWindow();
  }

  /**
   * Resets what `mntr`, `srvr` and the admin commands show, as the word srst does. The totals stay, because Prometheus
   * would lose what was counted between its last scrape and the reset.
   */
  reset(): void {
    const plain = [this.counters, this.summaries, this.advancedSummaries];
    const sets = [...this.counterSets.values(), ...this.summarySets.values(), ...this.advancedSummarySets.values()];
    for (const group of [...plain, ...sets]) for (const [, metric] of group.entries()) metric.mark();
  }
}
