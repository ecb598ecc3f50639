// The metrics in Prometheus's protobuf format, the only one that carries native histograms: a sequence of length-delimited
// `io.prometheus.client.MetricFamily` messages. The numbers here are the field numbers of its metrics.proto.

import type { MetricsSource, Names } from './source.ts';
import { classicBounds, nativeSchema, zeroThreshold } from './histogram.ts';
import type { Histogram } from './histogram.ts';
import { histogramSets } from './table.ts';
import { scalarSamples } from './text-format.ts';
import type { Sample } from './text-format.ts';

export const protobufContentType =
  'application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited';

type Bytes = number[];

function varint(value: number): Bytes {
  const bytes: Bytes = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return [...bytes, rest];
}

const scratch = Buffer.alloc(8);
const delimited = (bytes: Bytes): Bytes => varint(bytes.length).concat(bytes);
const unsigned = (field: number, value: number): Bytes => [field * 8, ...varint(value)];
const signed = (field: number, value: number): Bytes => unsigned(field, value < 0 ? -2 * value - 1 : 2 * value);
const message = (field: number, ...fields: Bytes[]): Bytes => [field * 8 + 2].concat(delimited(joined(fields)));
const text = (field: number, value: string): Bytes => message(field, [...Buffer.from(value)]);
const joined = (parts: readonly Bytes[]): Bytes => ([] as Bytes).concat(...parts);

function double(field: number, value: number): Bytes {
  scratch.writeDoubleLE(value);
  return [field * 8 + 1, ...scratch];
}

const typeNumbers = { counter: 0, gauge: 1, summary: 2, histogram: 4 } as const;

const family = (name: string, help: string, type: keyof typeof typeNumbers, metrics: readonly Bytes[]): Buffer =>
  Buffer.from(delimited(joined([text(1, name), text(2, help), unsigned(3, typeNumbers[type]), ...metrics])));

const metric = (labels: Sample['labels'], value: Bytes): Bytes =>
  message(4, ...labels.map(([name, label]) => message(1, text(1, name), text(2, label))), value);

/** Encodes the response body of /metrics in the protobuf format. */
export function prometheusProtobuf(source: MetricsSource, names: Names): Buffer {
  const families = new Map<string, Sample[]>();
  for (const sample of scalarSamples(source, names)) {
    const known = families.get(sample.family);
    if (known === undefined) families.set(sample.family, [sample]);
    else known.push(sample);
  }
  const encoded = [...families].map(([name, all]) => family(name, all[0].help, all[0].type, scalarMetrics(all)));
  for (const [name, { label, meaning }] of Object.entries(histogramSets)) {
    const members = [...source.metrics.histogramSets.get(name)!.entries()];
    const metrics = members.map(([key, one]) => metric([[label, key]], histogram(one)));
    if (metrics.length > 0) encoded.push(family(name, meaning, 'histogram', metrics));
  }
  return Buffer.concat(encoded);
}

/** Encodes a metric family. A summary's samples must be in text format order: quantiles, count, sum. */
function scalarMetrics(samples: readonly Sample[]): Bytes[] {
  const metrics: Bytes[] = [];
  let summary: Bytes[] = [];
  for (const { family: base, name, type, labels, value } of samples) {
    if (type !== 'summary') metrics.push(metric(labels, message(type === 'gauge' ? 2 : 3, double(1, value))));
    else if (name === base) summary.push(message(3, double(1, Number(labels.at(-1)![1])), double(2, value)));
    else if (name === `${base}_count`) summary.push(unsigned(1, value));
    else {
      metrics.push(metric(labels, message(4, ...summary, double(2, value))));
      summary = [];
    }
  }
  return metrics;
}

function histogram(one: Histogram): Bytes {
  const buckets = one.nativeBuckets();
  const spans: { offset: number; length: number }[] = [];
  for (const [at, { index }] of buckets.entries()) {
    const gap = at === 0 ? index : index - buckets[at - 1].index - 1;
    if (at > 0 && gap === 0) spans[spans.length - 1].length++;
    else spans.push({ offset: gap, length: 1 });
  }
  return message(
    7,
    unsigned(1, one.count),
    double(2, one.sum),
    ...one.cumulative().map((count, at) => message(3, unsigned(1, count), double(2, classicBounds[at]))),
    signed(5, nativeSchema),
    double(6, zeroThreshold),
    unsigned(7, one.zeroCount),
    ...spans.map(({ offset, length }) => message(12, signed(1, offset), unsigned(2, length))),
    ...buckets.map(({ count }, at) => signed(13, count - (buckets[at - 1]?.count ?? 0))),
  );
}
