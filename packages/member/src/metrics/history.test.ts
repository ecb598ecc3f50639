import { describe, expect, it } from 'vitest';
import { Metrics } from './registry.ts';
import { MetricsHistory } from './history.ts';

function sampled() {
  const metrics = new Metrics();
  const reading = { requests: 0, outstanding: 0, connections: 0 };
  const history = new MetricsHistory(metrics, () => ({ ...reading }), 0);
  let now = 0;
  const pass = (ms = 1000): void => history.sample((now += ms), now);
  return { metrics, reading, history, pass };
}

describe('the history of metrics', () => {
  it('has the rate, the percentiles and the fsyncs of each second alone, and of the minute as a whole', () => {
    const { metrics, reading, history, pass } = sampled();
    for (let i = 0; i < 100; i++) metrics.advanced('readlatency').record(i < 98 ? 1 : 20);
    for (const ms of [0, 1, 2, 128, 5000]) metrics.summary('fsynctime').record(ms);
    Object.assign(reading, { requests: 100, outstanding: 7 });
    pass();
    metrics.advanced('updatelatency').record(5);
    Object.assign(reading, { requests: 110, outstanding: 0 });
    pass(2000);
    pass();
    expect(history.samples('15m')).toMatchObject({
      opsPerSecond: [100, 5, 0],
      p50Ms: [1, 5, null],
      p99Ms: [20, 5, null],
      outstanding: [7, 0, 0],
    });
    expect(history.samples('15m').fsyncs.map(String)).toEqual([
      '2,1,0,0,0,0,1,1',
      '0,0,0,0,0,0,0,0',
      '0,0,0,0,0,0,0,0',
    ]);
    for (let second = 3; second < 60; second++) pass();
    expect(history.samples('24h')).toMatchObject({ opsPerSecond: [1.8], p50Ms: [1], p99Ms: [20], outstanding: [7] });
  });

  it('continues after a counter reset', () => {
    const { metrics, reading, history, pass } = sampled();
    for (const [requests, ms] of [
      [50, 9],
      [3, 2],
    ]) {
      // prettier-ignore
      metrics.reset();
      for (let i = 0; i < requests; i++) metrics.advanced('readlatency').record(ms);
      reading.requests = requests;
      pass();
    }
    expect(history.samples('15m')).toMatchObject({ opsPerSecond: [50, 3], p99Ms: [9, 2] });
  });

  it('keeps 15 minutes and 24 hours, however long the server runs', () => {
    const { history, pass } = sampled();
    const seconds = 25 * 3600;
    for (let second = 0; second < seconds; second++) pass();
    const ends = (count: number, stepMs: number) =>
      Array.from({ length: count }, (_, i) => seconds * 1000 - (count - 1 - i) * stepMs);
    expect(history.samples('15m').time).toEqual(ends(900, 1000));
    expect(history.samples('24h').time).toEqual(ends(1440, 60_000));
  });
});
