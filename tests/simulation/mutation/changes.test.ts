import { expect, test } from 'vitest';
import { applied, changesOf } from './changes.ts';

const every = (source: string): string[] => changesOf(source).map((change) => applied(source, change));

test('each mutation makes one change', () => {
  expect(every('if (a < b && !c) go(1 + 2);')).toEqual([
    'if (a < b || !c) go(1 + 2);',
    'if (a <= b && !c) go(1 + 2);',
    'if (a < b && c) go(1 + 2);',
    'if (a < b && !c) ;',
    'if (a < b && !c) go(1 - 2);',
  ]);
});

test('strings, types, assertions and logging are not mutated', () => {
  const source =
    'invariant(a === b, `a` + c); this.known.note(d > e); type T = { a: true }; throw new Error(f ? "a" : "b" + g);';
  expect(changesOf(source)).toEqual([]);
});
