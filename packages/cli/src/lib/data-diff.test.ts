import { expect, it } from 'vitest';
import { dataDiff } from './data-diff.ts';

const plain = { bold: String, dim: String, red: String, green: String, yellow: String, cyan: String };
const diff = (a: string, b: string): string[] => dataDiff(Buffer.from(a), Buffer.from(b), plain);

it.each([
  [
    '{"a":{"b":1},"c":[1],"d":null}',
    '{"c":[1,{"x":"y"}],"a":{"b":"1"}}',
    ['~ .a.b: 1 -> "1"', '+ .c[1]: {"x":"y"}', '- .d: null'],
  ],
  ['{"id":9007199254740992}', '{"id":9007199254740993}', ['~ .id: 9007199254740992 -> 9007199254740993']],
  ['{}', '{"__proto__":1,"a.b":"\\":"}', ['+ .__proto__: 1', '+ ["a.b"]: "\\":"']],
  ['{"a":1}', '{ "a" : 1 }\n', ['(same JSON, other formatting)']],
  ['[]', '{}', ['~ .: [] -> {}']],
  ['{"a":1}', '{"a":', ['- {"a":1}', '+ {"a":']],
  ['a\nb\nc\n', 'a\nx\nc\n', ['- b', '+ x']],
  ['a\n', 'a\nb\n', ['+ b']],
  ['\nb', 'a\nb', ['- ', '+ a']],
  ['a\nb\nc', 'a\nc', ['- b']],
  ['a\nb\nc', 'x\nb\ny', ['- a', '+ x', '- c', '+ y']],
  ['a\0b', 'a\0c', ['- 3 bytes, from offset 2: 62', '+ 3 bytes, from offset 2: 63']],
])('compares %j with %j', (a, b, lines) => expect(diff(a, b)).toEqual(lines));

it('keeps the output short, and the difference in it', () => {
  const nested = (leaf: string): string => `${'['.repeat(50_000)}${leaf}${']'.repeat(50_000)}`;
  expect(diff(nested('1'), nested('2')).join()).toMatch(/^.{1,300}\[1\].{1,300}\[2\].{1,300}$/);
  expect(diff('a\n'.repeat(5000), 'b\n'.repeat(5000)).at(-1)).toBe('... 9960 more lines');
});
