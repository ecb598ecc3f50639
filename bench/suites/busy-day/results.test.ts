import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { benchmarkPage, figuresIn, resultsFile } from '../common/page.ts';
import { drawChart } from './chart.ts';
import { measuredIn, quantilesOf } from './latency.ts';
import { chartFile, renderDay } from './report.ts';
import { missesOf } from './results.ts';

test('a request counts in the window in which it was due, however late its reply', () => {
  const waits = Array.from({ length: 2000 }, (_, due) => [due, due === 999 ? 5000 : due < 1000 ? 1 : 70]);
  const { latency } = measuredIn(Float64Array.from(waits.flat()), { from: 0, to: 1000 });
  expect(latency).toEqual({
    requests: 1000,
    p50: 1,
    p99: 1,
    p999: 5000,
    max: 5000,
    timeline: [...Array(19).fill(1), 5000],
  });
});

const losses = { lostConnections: 0, lostSessions: 0, lostEvents: 0, errors: 0, elections: 0 };
const even = { requests: 1000, p50: 1, p99: 10, p999: 20, max: 30, timeline: [], ms: 1, idlePercent: 60, ...losses };

/** The first round of each row stands for its pool. */
const dayOf = (results) => {
  const pooled = Object.fromEntries(Object.entries(results).map(([key, rounds]) => [key, rounds[0]]));
  return { facts: [], perSecond: 1, results, pooled };
};

test('a pause in one round of five shows in the pooled p99.9', () => {
  const round = (slow: number) => Array.from({ length: 1000 }, (_, at) => (at < slow ? 40 : 1));
  expect(quantilesOf([0, 0, 30, 0, 0].flatMap(round))).toEqual({ requests: 5000, p50: 1, p99: 1, p999: 40, max: 40 });
});

test.each([
  ['snapshot', [{}, {}, { p99: 99 }], []],
  ['snapshot', [{ p99: 11 }], ['p99 is 1.10']],
  ['snapshot', [{ p999: 22 }], ['p99.9 is 1.10']],
  ['reconnect', [{ p99: 5 }], []],
  ['reconnect', [{ p99: 6 }], ['the limit is 0.5']],
  ['sync', [{}, {}, { lostSessions: 2, elections: 1 }], ['2 lost sessions', '1 elections']],
  ['writes', [{ p99: 6 }], ['the limit is 0.5']],
  ['leak', [{ p99: 5, lostConnections: 1, lostEvents: 2, errors: 3 }], ['1 lost conn', '2 lost events', '3 errors']],
])('%s with the rounds %j misses %j', (name, rounds, misses) => {
  const results = { [`corral ${name}`]: rounds.map((round) => ({ ...even, ...round })), [`apache ${name}`]: [even] };
  expect(missesOf(dayOf(results))).toEqual(misses.map((miss) => expect.stringContaining(miss)));
});

test('the report has the pooled wait and the range of the rounds, and names a server without spare CPU time', () => {
  const rounds = (idlePercent: number) => [8, 1, 2, 9, 3].map((p99) => ({ ...even, p99, idlePercent }));
  const text = renderDay(dayOf({ 'corral rest': rounds(60), 'apache rest': rounds(5) }));
  expect(text).toContain('| 8.00 (1.00–9.00) |');
  expect(text.match(/Not comparable.*/g)).toEqual([expect.stringContaining('Apache')]);
});

test("the report sums the bystanders' losses over the rounds, and has the ratios of the waits", () => {
  const corral = [1, 2, 0].map((lostEvents) => ({ ...even, p99: 4, lostEvents }));
  const text = renderDay(dayOf({ 'corral leak': corral, 'apache leak': [{ ...even, errors: 7 }] }));
  expect(text).toContain('| watch leak | 0 / 0 | 0 / 0 | 3 / 0 | 0 / 7 |');
  expect(text).toContain('| watch leak | 0.40 | 1.00 |');
});

test('the page and the chart show the stored results', () => {
  const read = (file: string) => readFileSync(file, 'utf8').replaceAll('\r', '');
  const stored = (name: string) => JSON.parse(read(resultsFile(name)));
  for (const name of ['busy-day', 'busy-day-neighbors'])
    expect(figuresIn(read(benchmarkPage), name)).toBe(renderDay(stored(name)));
  expect(read(chartFile)).toBe(drawChart(stored('busy-day')));
});
