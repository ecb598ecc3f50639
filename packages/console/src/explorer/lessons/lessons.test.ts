import { readFileSync } from 'node:fs';
import { Player, runScenario } from '@corral/sim';
import { describe, expect, test } from 'vitest';
import { scenarioOf } from './lesson.ts';
import { lessons } from './lessons.ts';

const glossary = readFileSync(new URL('../../../../../docs/glossary.zh-CN.md', import.meta.url), 'utf8');
const ruledOut = glossary
  .split('\n')
  .filter((line) => /^\| [^-]/.test(line))
  .slice(1)
  .flatMap((row) => row.split('|')[4].trim().split('、'))
  .filter((word) => word !== '');

describe.each(lessons)('the lesson $id', (lesson) => {
  test('meets its expectations at each step, and has the same trace as in the CLI', () => {
    const player = new Player();
    expect(player.load(lesson.start)).toBeUndefined();
    for (const { does } of lesson.steps) {
      expect(player.do(does)).toBeUndefined();
      player.seek(Infinity);
    }
    const { state } = player.view();
    expect(state.violation).toBeUndefined();
    const { failure, trace } = runScenario(`# ${lesson.id}\n${scenarioOf(lesson, Infinity)}`);
    expect({ failure, trace }).toEqual({ failure: undefined, trace: state.trace });
  });

  test('checks something in every step', () => {
    expect(lesson.steps.filter(({ does }) => !/\b(expect|await) /.test(does))).toEqual([]);
  });

  test('says the same facts in both languages, in the words of the glossary', () => {
    const facts = (text: string) => new Set(text.match(/`[^`]+`|\b[A-Z]{3,}(?=\b|s\b)/g));
    for (const [english, chinese] of [...lesson.steps.map(({ text }) => text), lesson.close]) {
      expect(facts(chinese)).toEqual(facts(english));
      expect(ruledOut.filter((word) => chinese.includes(word))).toEqual([]);
    }
  });
});

test('a false expectation in a lesson fails', () => {
  const write = scenarioOf(
    lessons.find(({ id }) => id === 'write')!,
    Infinity,
  );
  expect(new Player().load(write.replace('disk B slow 200ms; ', ''))).toMatch(
    /^expect B logs no x=2: expectation not met/,
  );
});
