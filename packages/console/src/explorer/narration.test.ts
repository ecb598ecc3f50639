import { Lab } from '@corral/sim';
import { expect, test, vi } from 'vitest';
import { language } from '../preferences.ts';
import { scenarioOf } from './lessons/lesson.ts';
import { lessons } from './lessons/lessons.ts';
import { narrate } from './narration.ts';

vi.mock('../preferences.ts', () => ({ language: { value: 'en' } }));

test('every action of the lessons and of the scenario language has a sentence', () => {
  const examples = Lab.statements
    .flatMap((usage) => usage.replace(/ \[.*?\]|\|[a-z]+/g, '').split(' | '))
    .map((form) => form.split(':')[0].replace('OPERATION', 'sync'));
  const actions = [...examples, ...lessons.flatMap((lesson) => scenarioOf(lesson, Infinity).split(/; |\n/))].filter(
    (statement) => !/^(run|settle|elect|await|expect|mark|step)\b/.test(statement),
  );
  language.value = 'zh-CN';
  expect(actions.length).toBeGreaterThan(100);
  expect(actions.filter((statement) => !/\p{Script=Han}/u.test(narrate(statement)))).toEqual([]);
});

test.each([
  ['ask put x=1 by s', 'Client s writes x=1'],
  ['get x linearizable @A', 'Client @A syncs, then reads x'],
  ['hold C->B DIFF after 2', 'DIFF from C to B is held back'],
  ['cut C|AB', 'The network separates C from A, B'],
  ['kill all', 'Killed: all servers'],
])('%s', (statement, sentence) => {
  language.value = 'en';
  expect(narrate(statement)).toBe(sentence);
});
