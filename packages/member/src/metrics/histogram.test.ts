import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Histogram, classicBounds } from './histogram.ts';
import { prometheusProtobuf } from './protobuf-format.ts';
import { prometheusText } from './text-format.ts';
import { allNames } from '../status/shown-names.ts';
import { fakeStatus } from '../status/testing/fake-status.ts';

const name = 'corral_request_duration_seconds';

it('a histogram puts every value into the one bucket of each form whose bounds hold it', async () => {
  await fc.assert(
    fc.property(
      fc.oneof(fc.double({ min: 1e-6, max: 4096, noNaN: true }), fc.constantFrom(...classicBounds)),
      (value) => {
        const histogram = new Histogram();
        histogram.record(value, 3);
        expect(histogram.cumulative()).toEqual(classicBounds.map((bound) => (value <= bound ? 3 : 0)));
        const [{ index, count }, ...others] = histogram.nativeBuckets();
        expect([count, others]).toEqual([3, []]);
        expect(value / 2 ** (index / 8)).toBeLessThan(1 + 1e-12);
        expect(value / 2 ** ((index - 1) / 8)).toBeGreaterThan(1 - 1e-12);
      },
    ),
  );
});

it('a histogram counts values beyond its range', () => {
  const histogram = new Histogram();
  for (const value of [0, 1e-9, 1e9]) histogram.record(value);
  expect([histogram.count, histogram.zeroCount, histogram.nativeBuckets()]).toEqual([3, 2, [{ index: 96, count: 1 }]]);
});

describe('/metrics', () => {
  const facts = fakeStatus();
  const reads = facts.metrics.histogramSet(name).of('getData');
  reads.record(0.5, 3);
  reads.record(0.53);
  reads.record(2, 2);

  it('has cumulative buckets, sum and count in its text', () => {
    const lines = prometheusText(facts, allNames).split('\n');
    expect(lines).toEqual(
      expect.arrayContaining([
        `# TYPE ${name} histogram`,
        `${name}_bucket{op="getData",le="0.25"} 0`,
        `${name}_bucket{op="getData",le="0.5"} 3`,
        `${name}_bucket{op="getData",le="1"} 4`,
        `${name}_bucket{op="getData",le="+Inf"} 6`,
        `${name}_sum{op="getData"} ${1.5 + 0.53 + 4}`,
        `${name}_count{op="getData"} 6`,
      ]),
    );
  });

  it('has the same families in protobuf, and native buckets as spans and deltas', () => {
    const bytes = prometheusProtobuf(facts, allNames);
    const families: string[] = [];
    for (let at = 0; at < bytes.length;) {
      let length = 0;
      for (let shift = 0, more = true; more; shift += 7) {
        length |= (bytes[at] & 127) << shift;
        more = bytes[at++] > 127;
      }
      families.push(bytes.toString('utf8', at + 2, at + 2 + bytes[at + 1]));
      at += length;
    }
    expect(families).toEqual(
      [...prometheusText(facts, allNames).matchAll(/^# TYPE (\S+)/gm)].map(([, family]) => family),
    );
    // Buckets -8, -7 and 8 hold 3, 1 and 2: spans (-8, 2) and (14, 1), deltas 3, -2, 1. Signed numbers are zigzag-coded.
    expect(bytes.toString('hex')).toContain('6204080f1002' + '6204081c1001' + '6806' + '6803' + '6802');
  });
});
