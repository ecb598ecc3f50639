import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { asset } from '../../../tests/harness/places.ts';
import { withFigures } from '../common/page.ts';
import { compare, publishedRatios, ratiosOf } from './baseline.ts';
import { largeSuiteOf, suiteOf, tlsSuiteOf } from './cases.ts';
import { planOf } from './plan.ts';
import { runKey } from './report.ts';

test('a ratio compares the two servers in the same round, and needs both', () => {
  const [both, alone] = suiteOf(1).cases;
  const rounds = (...counts: number[]) => counts.map((ops) => ({ ops, seconds: 2 }));
  const runs = new Map([
    [runKey('corral', both), rounds(200, 90)],
    [runKey('apache', both), rounds(100, 30)],
    [runKey('corral', alone), rounds(1, 1)],
  ]);
  expect(ratiosOf([both, alone], runs)).toEqual({ [both.name]: [2, 3] });
});

test.each([
  [[2, 2.5, 3].map((ratio) => 0.85 * ratio), true, 'SLOWER'],
  [[1.5, 2.26, 2.3], false, 'ok'],
  [[1], false, 'not judged'],
])('rounds of %j against a baseline of 2 to 3 are slower: %s', (get, isSlower, word) => {
  expect(compare({ get: [2, 2.5, 3] }, { get })).toEqual([{ isSlower, line: expect.stringContaining(word) }]);
});

test.each([
  ['one server', suiteOf(1)],
  ['three servers', suiteOf(3)],
  ['TLS', tlsSuiteOf(1)],
])('every published ratio for %s is the baseline of a case', (_, suite) => {
  const published = publishedRatios(readFileSync(asset('docs/benchmarks.md'), 'utf8'), suite);
  const names = [...suite.cases, ...largeSuiteOf(suite.servers).cases].map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(Object.keys(published)));
});

test('the baseline follows the page, and an unreadable table is an error', () => {
  const page = withFigures('', 'compare-1', '| case | ratio |\n| --- | --: |\n| get 1x1 | 3.20 |\n\n| start | 1 |');
  expect(publishedRatios(page, suiteOf(1))).toEqual({ 'get 1x1': [3.2] });
  for (const word of ['ratio', '3.20'])
    expect(() => publishedRatios(page.replace(word, 'x'), suiteOf(1))).toThrow('no table of ratios');
});

test('a new case has no baseline', () => {
  expect(compare({}, { get: [1, 1, 1] })).toEqual([{ isSlower: false, line: 'get: no baseline' }]);
});

test('a baseline is not saved without Apache', () => {
  expect(() => planOf(['--save-baseline', '--servers', 'corral'])).toThrow('needs both');
});
