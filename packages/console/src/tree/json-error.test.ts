import { expect, it } from 'vitest';
import { jsonErrorIn } from './json-error.ts';

it.each([
  ['{"a":1,}', 1, 8],
  ['[1,\n2,,3]', 2, 3],
  ['{\n"a": yes}', 2, 6],
  ['{"a":1', 1, 7],
  ['{}x', 1, 3],
  ['', 1, 1],
])('finds the error in %j', (text, line, column) => {
  expect(jsonErrorIn(text)).toMatchObject({ line, column });
});
