// Recent samples of a few metrics for the console's charts, in ring buffers: 15 minutes by the second and 24 hours by
// the minute. This sampling is the only cost of an idle console.

import type { Samples } from '@corral/api';
import { opNames, opcodes } from '@corral/protocol';
import { Summary } from './registry.ts';
import type { Metrics } from './registry.ts';
import type { EngineHost } from '../host/host.ts';

/** Upper bounds of the fsync buckets, in ms. An extra bucket holds the slower ones. */
const fsyncBoundsMs = [1, 3, 7, 15, 31, 127, 1023];

const ranges = {
  '15m': { stepMs: 1000, samples: 900 },
  '24h': { stepMs: 60_000, samples: 1440 },
} as const;

export type Range = keyof typeof ranges;

/** The server's counters since its start, and its current gauges. */
export interface Reading {
  readonly requests: number;
  readonly outstanding: number;
  readonly connections: number;
}

/** Reads the current counters. Avoids the gauges of `mntr`, some of which iterate over all connections. */
export function readingOf({ engine }: EngineHost): Reading {
  const { stats, connections } = engine.inspect();
  const requests = opNames.reduce((sum, name) => sum + (name === 'ping' ? 0 : stats.operations(opcodes[name])), 0);
  return { requests, outstanding: engine.outstandingCount, connections: connections.size };
}

/** Column of the first fsync bucket in a stored sample. Columns follow the fields of `Samples`, from `time` on. */
const fsyncsAt = 6;
const rowLength = fsyncsAt + fsyncBoundsMs.length + 1;

/** The samples of one time range: a ring buffer of finished intervals, plus the interval being collected. */
class Ring {
  readonly #size: (typeof ranges)[Range];
  readonly #rows: Float64Array;
  #written = 0;
  #step = { seconds: 0, ms: 0, requests: 0, outstanding: 0, connections: 0 };
  readonly latency = new Summary();
  readonly fsyncs = new Summary();

  constructor(range: Range) {
    this.#size = ranges[range];
    this.#rows = new Float64Array(this.#size.samples * rowLength);
  }

  /** Adds a one-second sample. `ms` is its actual duration, and `requests` the count within it. */
  add(wall: number, ms: number, { requests, outstanding, connections }: Reading): void {
    const step = this.#step;
    step.ms += ms;
    step.requests += requests;
    step.outstanding = Math.max(step.outstanding, outstanding);
    step.connections = Math.max(step.connections, connections);
    if (++step.seconds * 1000 < this.#size.stepMs) return;
    const { latency, fsyncs } = this;
    const percentiles = [0.5, 0.99].map((fraction) => (latency.count === 0 ? NaN : latency.percentile(fraction)));
    const upTo = [...fsyncBoundsMs.map((bound) => fsyncs.countUpTo(bound)), fsyncs.count];
    const rate = Math.round((step.requests * 10_000) / Math.max(1, step.ms)) / 10;
    this.#rows.set(
      [wall, rate, ...percentiles, step.outstanding, step.connections, ...upTo.map((n, i) => n - (upTo[i - 1] ?? 0))],
      (this.#written++ % this.#size.samples) * rowLength,
    );
    this.#step = { seconds: 0, ms: 0, requests: 0, outstanding: 0, connections: 0 };
    latency.reset();
    fsyncs.reset();
  }

  /** The newest `count` samples, oldest first. */
  last(count: number): Samples {
    const { samples, stepMs } = this.#size;
    const length = Math.min(count, samples, this.#written);
    const starts = Array.from({ length }, (_, i) => ((this.#written - length + i) % samples) * rowLength);
    const column = (at: number): number[] => starts.map((start) => this.#rows[start + at]);
    const withGaps = (at: number): (number | null)[] => column(at).map((ms) => (Number.isNaN(ms) ? null : ms));
    return {
      stepMs,
      fsyncBoundsMs,
      time: column(0),
      opsPerSecond: column(1),
      p50Ms: withGaps(2),
      p99Ms: withGaps(3),
      outstanding: column(4),
      connections: column(5),
      fsyncs: starts.map((start) => Array.from(this.#rows.subarray(start + fsyncsAt, start + rowLength))),
    };
  }
}

export class MetricsHistory {
  readonly #rings = { '15m': new Ring('15m'), '24h': new Ring('24h') };
  /** The sampled summaries: the live one, its copy at the last sample, and the chart series that it feeds. */
  readonly #summaries: readonly { now: Summary; before: Summary; part: 'latency' | 'fsyncs' }[];
  readonly #read: () => Reading;
  readonly #began: number;
  /** Number of samples recorded so far. */
  count = 0;
  #last: { readonly now: number; readonly requests: number };

  /** `now` is monotonic time in ms. */
  constructor(metrics: Metrics, read: () => Reading, now: number) {
    const followed = (summary: Summary, part: 'latency' | 'fsyncs') => ({ now: summary, before: new Summary(), part });
    this.#summaries = [
      followed(metrics.advanced('readlatency'), 'latency'),
      followed(metrics.advanced('updatelatency'), 'latency'),
      followed(metrics.summary('fsynctime'), 'fsyncs'),
    ];
    this.#read = read;
    this.#began = now;
    this.#last = { now, requests: read().requests };
  }

  /** Takes one sample. Call it once a second, with the monotonic and the wall-clock time. */
  sample(now: number, wall: number): void {
    const reading = this.#read();
    const rings = Object.values(this.#rings);
    for (const { now: summary, before, part } of this.#summaries) {
      if (summary.count === before.count) continue;
      for (const ring of rings) ring[part].addDifference(summary, before);
      before.addDifference(summary, before);
    }
    // The request counter restarts from 0 when a snapshot restore replaces the tree.
    const requests = reading.requests - (reading.requests < this.#last.requests ? 0 : this.#last.requests);
    for (const ring of rings) ring.add(wall, now - this.#last.now, { ...reading, requests });
    this.#last = { now, requests: reading.requests };
    this.count++;
  }

  /** The uptime at the last sample. */
  get uptimeMs(): number {
    return Math.round(this.#last.now - this.#began);
  }

  samples(range: Range, count = Infinity): Samples {
    return this.#rings[range].last(count);
  }
}

/** Feeds the `metrics` topic with the samples taken since the last poll. */
export function metricsFeed(history: MetricsHistory): { poll(): Samples | undefined } {
  let sent = history.count;
  return {
    poll() {
      const fresh = history.count - sent;
      sent = history.count;
      return fresh === 0 ? undefined : history.samples('15m', fresh);
    },
  };
}
