// Expressions that would hold the event loop while they are compiled.

import { RE2JS } from 're2js';
import { expect, it, vi } from 'vitest';
import { globOf, regexOf } from './patterns.ts';

it.each([
  `(${'.'.repeat(180)})\\Q\\E{1000}`,
  `(?i)[${'B-\u{1e942}'.repeat(60)}]`,
  `(?si:[${'B-\\x{1e942}'.repeat(20)}])`,
  '\\pL'.repeat(80),
])('an expression that is costly to compile is refused before that (%#)', (source) => {
  using compile = vi.spyOn(RE2JS, 'compile');
  expect(() => regexOf(source)).toThrow(/query\.regex/);
  expect(compile).not.toHaveBeenCalled();
});

it('a few wide classes are fine', () => {
  expect(regexOf('(?i)^/[a-z]{3}/[а-я]+/\\p{Han}$').matches('/App/Да/锁')).toBe(true);
});

it('a long path is matched without the DFA, and with the same outcome', () => {
  using test = vi.spyOn(RE2JS.prototype, 'test');
  using testExact = vi.spyOn(RE2JS.prototype, 'testExact');
  const path = `/${'ab'.repeat(450)}/x.json`;
  const patterns = [
    regexOf('(b[ab]{20})/x'),
    regexOf('^[ab]{20}'),
    globOf('/abababababab*/*.json'),
    globOf('/abababababab*/x'),
  ];
  expect(patterns.map((pattern) => pattern.matches(path))).toEqual([true, false, true, false]);
  expect([test.mock.calls, testExact.mock.calls]).toEqual([[], []]);
});
