import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ConfigError } from '@corral/config';
import { parseJaas } from './jaas.ts';

it('reads comments, quoted names, bare values and escapes', () => {
  const text = `// one\nServer { /* two\n */ a.B REQUIRED debug=true "user_svc/a" = "p\\"\\\\;//\\101\\t"; };\r\nEmpty {};`;
  const options = new Map([
    ['debug', 'true'],
    ['user_svc/a', 'p"\\;//A\t'],
  ]);
  expect(Object.fromEntries(parseJaas('f', text))).toEqual({ Server: [{ name: 'a.B', options }], Empty: [] });
});

it.each([
  ['S {\n  m required a="b"\n};', 'f:3:1: expected an option or ;'],
  ['S { m required; }', 'f:1:18: expected ; after }'],
  ['S { m a="b"; };', 'f:1:7: expected required, requisite, sufficient or optional'],
  ['S { m required a="b; };', 'f:1:18: expected a value in double quotes'],
  ['S {}; S {};', 'f:1:8: a section of this name exists already'],
])('names the place of the error in %j', (text, message) => {
  expect(() => parseJaas('f', text)).toThrow(message);
});

it('refuses any text that ends inside a section', async () => {
  const tokens = fc.constantFrom('{', ';', '=', '"', '\\', '/*', '*/', '//', '\n', ' a ', ' required ');
  await fc.assert(
    fc.property(
      fc.array(tokens),
      (parts) => void expect(() => parseJaas('f', `S {${parts.join('')}`)).toThrow(ConfigError),
    ),
  );
});
