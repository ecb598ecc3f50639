import { expect, test } from 'vitest';
import { prune } from './prune.ts';

function keptTests(code: string): string[] {
  const { text, hasTests } = prune(
    `import { open, inner as hidden } from 'a';\n${code}`,
    (_, name) => name === 'inner',
  );
  const kept = text.match(/(?<=test\(')\w+/g) ?? [];
  expect(hasTests).toBe(kept.length > 0);
  return kept;
}

test.each([
  ['directly', "test('a', () => hidden());"],
  ['through later declarations', "test('a', one); function one() { two(); } const { two } = { two: hidden };"],
  ['as a base class', "class A extends hidden {} test('a', () => new A());"],
  ['in a hook of its suite', "describe('s', () => { beforeAll(hidden); test('a', open); });"],
  ['in the table of its suite', "describe.each(hidden)('s', () => { test('a', open); });"],
])('a test that uses a private name %s is left out, and its neighbor stays', (_, code) => {
  expect(keptTests(code)).toEqual([]);
  expect(keptTests(`describe('outer', () => { ${code} test('b', open); });`)).toEqual(['b']);
});

test('a type or a property of the same name is no use', () => {
  expect(keptTests("test('a', (one: hidden) => one.hidden);")).toEqual(['a']);
});

test.each(['beforeAll(hidden);', "vi.mock('a');"])('%s leaves out the whole file', (setUp) => {
  expect(keptTests(`${setUp} test('a', open);`)).toEqual([]);
});
