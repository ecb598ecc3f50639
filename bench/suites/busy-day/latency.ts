// The latency of the requests that were due in a window of time.

import { quantile } from '../common/samples.ts';

/** Milliseconds on a clock that all processes share. */
export const sharedNow = (): number => Number(process.hrtime.bigint()) / 1e6;

export interface Window {
  readonly from: number;
  readonly to: number;
}

/** In milliseconds. */
export interface Quantiles {
  readonly requests: number;
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

export interface Latency extends Quantiles {
  /** The longest wait in each of `timelineSteps` equal parts of the window. */
  readonly timeline: readonly number[];
}

export interface Measured {
  readonly latency: Latency;
  /** The wait of each request, for the quantiles of all rounds. */
  readonly waits: readonly number[];
}

export interface Report {
  /** One for each window. */
  readonly measured: readonly Measured[];
  /** When a server closed the connection of an ordinary client. */
  readonly droppedAt: readonly number[];
}

export const timelineSteps = 20;

export const rounded = (value: number): number => Number(value.toPrecision(3));

export function quantilesOf(waits: readonly number[]): Quantiles {
  const [p50, p99, p999, max] = [0.5, 0.99, 0.999, 1].map((share) => rounded(quantile(waits, share)));
  return { requests: waits.length, p50, p99, p999, max };
}

/** `samples` holds pairs: when a request was due, and how long it waited. */
export function measuredIn(samples: Float64Array, { from, to }: Window): Measured {
  const waits: number[] = [];
  const timeline = Array<number>(timelineSteps).fill(0);
  for (let at = 0; at < samples.length; at += 2) {
    if (samples[at] < from || samples[at] >= to) continue;
    const step = Math.floor((timelineSteps * (samples[at] - from)) / (to - from));
    timeline[step] = Math.max(timeline[step], samples[at + 1]);
    waits.push(samples[at + 1]);
  }
  if (waits.length === 0) throw new Error(`no request was due in a window of ${Math.round(to - from)} ms`);
  return { latency: { ...quantilesOf(waits), timeline: timeline.map(rounded) }, waits };
}
