import { describe, expect, test } from 'vitest';
import { withFigures } from '../common/page.ts';
import { publishedRatios } from './baseline.ts';
import { nameOf, suiteOf } from './cases.ts';
import { render, renderBesideEtcd, renderForPage, renderPairs, runKey } from './report.ts';
import type { LoadResult } from '../../generator/run.ts';
import type { LifeRun } from './measure.ts';
import type { ServerKind } from './servers.ts';
import { figuresOf, spread, untilWarm } from './stats.ts';

const run = (opsPerSecond: number, otherCores = 0): LoadResult => ({
  ops: opsPerSecond,
  seconds: 1,
  p50Ms: 1,
  p99Ms: 2,
  maxMs: 3,
  serverCpuSeconds: 1,
  compilerCpuSeconds: 0,
  mainThreadCpuSeconds: 0,
  busiestThreadCpuSeconds: 0,
  generatorCpuSeconds: 0.5,
  otherCores,
  stealCores: 0,
});

describe('figures', () => {
  test('are medians with their range', () => {
    expect(spread([3, 1, 2])).toEqual({ median: 2, min: 1, max: 3, count: 3 });
    expect(spread([4, 1, 2, 3])?.median).toBe(2.5);
    expect(spread([])).toBeUndefined();
  });

  test('leave noisy runs out as long as three quiet ones remain', () => {
    const quiet = [run(100), run(110), run(120)];
    expect(figuresOf([...quiet, run(10, 1)]).opsPerSecond?.median).toBe(110);
    expect(figuresOf([run(100), run(110), run(10, 1)]).opsPerSecond?.median).toBe(100);
  });
});

describe('a measurement in which Java compiles', () => {
  const taken = (times: number, ...shares: number[]): Promise<LoadResult> =>
    untilWarm(times, () => Promise.resolve({ ...run(100), compilerCpuSeconds: shares.shift() ?? NaN }));

  test('is repeated until the server is warm', async () => {
    expect((await taken(9, 0.4, 0.06, 0.04, 0)).compilerCpuSeconds).toBe(0.04);
  });

  test('is repeated only so often', async () => {
    expect((await taken(2, 0.4, 0.3, 0)).compilerCpuSeconds).toBe(0.3);
  });
});

describe('report', () => {
  const alone = suiteOf(1);
  const three = suiteOf(3);
  const get = alone.cases.find((one) => one.name === 'get 64x16')!;
  const runs = (corral: number): Map<string, LoadResult[]> =>
    new Map([
      [runKey('corral', get), [run(corral)]],
      [runKey('apache', get), [run(100)]],
    ]);
  const measured = (corral: number): Parameters<typeof render>[0] => ({
    suite: alone,
    cases: [get],
    runs: runs(corral),
    lives: new Map<ServerKind, []>(),
    znodes: 0,
  });

  test('says whether a target is met', () => {
    expect(render(measured(441), [])).toContain('4.41 (≥ 4.4: met)');
    expect(render(measured(439), [])).toContain('4.39 (≥ 4.4: **missed**)');
  });

  const only = (name: string, byKind: Partial<Record<ServerKind, LoadResult>>): Parameters<typeof render>[0] => {
    const one = alone.cases.find((each) => each.name === name)!;
    const entries = Object.entries(byKind).map(
      ([kind, result]) => [runKey(kind as ServerKind, one), [result]] as const,
    );
    return { ...measured(0), cases: [one], runs: new Map(entries) };
  };

  test('limits p99 and CPU time in every case but 1x1', () => {
    const both = { corral: run(220), apache: run(100) };
    expect(render(only('set 64x1', both), [])).toContain('0.45 (≤ 0.45: **missed**)');
    expect(render(only('set 1x1', both), [])).not.toContain('≤');
  });

  test('gives the ceiling per core of the generator, and marks a server that the generator held back', () => {
    const corral = { ...run(900), generatorCpuSeconds: 0.95 };
    const text = render(only('get 64x1', { corral, apache: run(100), canned: run(480) }), []);
    expect(text).toMatch(/\| 900 \[900\.\.900\] † \| 100 \[100\.\.100\] \|.*\| 960 \|/);
  });

  test('with client threads has a model in which the main thread ends the growth', () => {
    const corral = { ...run(100_000), mainThreadCpuSeconds: 0.2 };
    const text = render({ ...only('get 64x1', { corral, apache: run(25_000) }), hasThreads: true }, []);
    expect(text).toContain('| get 64x1 | 2.00 | 8.00 | 40.0 | 375 / 100 | 500 / 200 | 500 / 400 |');
  });

  test('marks a server that was not warm', () => {
    const apache = { ...run(100), compilerCpuSeconds: 0.2 };
    expect(render(only('get 64x1', { corral: run(200), apache }), [])).toContain(
      '| 200 [200..200] | 100 [100..100] ‡ |',
    );
  });

  test("beside etcd has the generator's ceiling for each protocol, and the CPU time of all three", () => {
    const text = renderBesideEtcd(only('get 64x1', { corral: run(400), apache: run(200), etcd: run(100) }), []);
    expect(text).toContain('| 100 [100..100] | 4.00 | 800 / 200 |');
    expect(text).toContain('| 2,500 / 5,000 / 10,000 | 0.25 |');
  });

  test('shows the latency of the generator alone beside that at a fixed rate', () => {
    const text = render(only('set 64x16 at 5000/s', { canned: run(5000) }), []);
    expect(text).toContain('| – / – / – | 1.00 / 2.00 / 3.00 |');
  });

  test('of two builds has their ratios and a verdict', () => {
    const text = renderPairs(only('get 64x1', { corral: run(200), before: run(100) }), []);
    expect(text).toContain('| 200 | 100 | 2.00 [2.00..2.00] | 0.50 [0.50..0.50] | 1.00 [1.00..1.00] | too few pairs |');
  });

  test('for the page replaces its own figures only, which become the baseline', () => {
    const first = withFigures('Words.\n', nameOf(alone), renderForPage(measured(200), []));
    const both = withFigures(first, nameOf(three), renderForPage(measured(300), []));
    const page = withFigures(both, nameOf(alone), renderForPage(measured(400), []));
    expect(page).toMatch(/^Words\./);
    expect([alone, three].map((suite) => publishedRatios(page, suite)[get.name])).toEqual([
      [1 / 4],
      [expect.closeTo(1 / 3)],
    ]);
  });

  test('judges an ensemble by its own targets and says that figures are of all servers', () => {
    const lives = new Map<ServerKind, LifeRun[]>([
      ['corral', [{ full: 500 }, { failOver: 0.2, worstFailOver: 0.3 }]],
      ['apache', [{ full: 1100 }, { failOver: 0.25, worstFailOver: 0.9 }]],
    ]);
    const text = render({ suite: three, cases: [get], runs: runs(201), lives, znodes: 1000 }, []);
    expect(text).toContain('### Latency and CPU time, of 3 servers together');
    expect(text).toContain('1.00 (≤ 0.6: **missed**)');
    expect(text).toMatch(/memory of all after the fill, MB \|.*\| 0\.45 \(≤ 0\.5: met\)/);
    expect(text).toMatch(/first write accepted, median, s \|.*\| 0\.80 \(≤ 0\.7: \*\*missed\*\*\)/);
    expect(text).toMatch(/the worst of a round, s \|.*\| 0\.33 \|/);
  });
});
