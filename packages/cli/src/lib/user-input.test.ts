import { parseJson } from '@corral/protocol';
import { expect, it } from 'vitest';
import { decodePem } from './user-input.ts';

it.each(['"b": NaN', '"b": [1,]', '// comment', "'b': 1", '"a": 2', '"b": 1 2'])(
  'names the line of %s in JSON',
  (line) => {
    expect(() => parseJson(`{\n"a": 1,\n${line}\n}\n`)).toThrow(/^.* \(line 3\)$/);
  },
);

it.each([
  String.raw`{"a\\":1,"a\\":2}`,
  String.raw`{"a\\\\" :1,"a\\\\" :2}`,
  String.raw`{"a":1,"\u0061":2}`,
  String.raw`{"":1,"":2}`,
  String.raw`[[1,2],{"b":[{"a":"\":","a":[3]}]}]`,
])('finds the repeated key in %s', (text) => expect(() => parseJson(text)).toThrow('appears twice'));

it.each([String.raw`{"a":"{\"a\":1,\"a\":2}"}`, String.raw`{"a":":","b":"\\\":"}`, '{"//":1,"//":2}'])(
  'finds no repeated key in %s',
  (text) => expect(parseJson(text)).toEqual(JSON.parse(text)),
);

it('reads indented PEM in UTF-16', () => {
  expect(decodePem(Buffer.from('\ufeff  -----BEGIN\r\n  QQ==\r\n', 'utf16le'))).toBe('-----BEGIN\nQQ==\n');
});
