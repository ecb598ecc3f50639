// Every rule of the simulator can fail. mutants.test.ts runs the mutants, and the simulator's checkers.test.ts plays the
// breaches; both assert the rule that breaks first. Rules that neither can show have a test here.

import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { rules } from '@corral/sim';
import type * as Sim from '@corral/sim';
import { expect, onTestFinished, test } from 'vitest';
import { breaches } from '../../../packages/sim/src/testing/breaches.ts';
import { asset } from '../../harness/places.ts';
import { isFull, seed } from '../../harness/tier.ts';
import { MutantLab, describeMutant, loadMutant, mutantNames } from './mutant.ts';

const labelOf = ({ number, title }: { number: number; title: string }): string => `${number} ${title}`;
const brokenByMutants = new Set(mutantNames().map((name) => describeMutant(name).rule));

const otherBreaches: readonly (readonly [rule: Sim.RuleName, what: string, check: () => Promise<void>])[] = [
  ['anyStart', 'an empty server votes', checkEmptyVoter],
  ['determinism', 'the core calls Math.random', checkRealRandomness],
  ['electorate', 'a truncated configuration stays', checkCutConfiguration],
];

async function checkEmptyVoter(): Promise<void> {
  const mutant = (await loadMutant(['A37'])) as typeof Sim;
  const [violation] = mutant.runStart({ disks: ['intact', 'behind', 'empty'], isFirstLate: true }, seed);
  expect(violation).toContain('invariant 77 (any start)');
  expect(violation).toContain('serves without /late');
}

/** The simulator with a defect that no random run finds. */
async function simulatorWith(file: string, right: string, wrong: string): Promise<typeof Sim> {
  const lab = new MutantLab(asset('packages/sim/dist/index.js'));
  onTestFinished(() => lab.close());
  const source = readFileSync(asset(file), 'utf8').replace(right, wrong);
  return (await import(pathToFileURL(await lab.makeWith('edited', file, source)).href)) as typeof Sim;
}

async function checkCutConfiguration(): Promise<void> {
  const [right, wrong] = [
    'historyReplaced: () => this.#matchHistory()',
    'historyReplaced: () => this.#app.configured()',
  ];
  const mutant = await simulatorWith('packages/core/src/zab/zab-node.ts', right, wrong);
  const script = readFileSync(asset('packages/sim/scenarios/A51-cut-and-left-alone.scenario'), 'utf8');
  expect(mutant.runScenario(script).failure).toContain('invariant 53 (electorate)');
}

async function checkRealRandomness(): Promise<void> {
  const mutant = await simulatorWith('packages/core/src/zab/history-identity.ts', 'this.#random()', 'Math.random()');
  const traces = (): string[] => [1, 2, 3].map((each) => mutant.runSeed(each).trace);
  expect(traces()).not.toEqual(traces());
}

test('every rule is broken by a mutant or a test', () => {
  const brokenByTests = new Set<string>([...breaches, ...otherBreaches].map(([rule]) => rule));
  const unproved = Object.entries(rules)
    .filter(([name, rule]) => !brokenByTests.has(name) && !brokenByMutants.has(labelOf(rule)))
    .map(([name]) => name);
  expect(unproved).toEqual([]);
});

test('every mutant records a rule of the table', () => {
  const labels = Object.values(rules).map(labelOf);
  expect([...brokenByMutants].filter((label) => !labels.includes(label))).toEqual([]);
});

test('no two rules have the same number', () => {
  const numbers = Object.values(rules).map(({ number }) => number);
  expect(numbers).toEqual([...new Set(numbers)]);
});

test.runIf(isFull).each(otherBreaches)('%s is broken when %s', (_rule, _what, check) => check());
