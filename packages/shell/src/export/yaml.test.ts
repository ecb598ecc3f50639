// Corral 0.5.0 and earlier wrote and read exports with the package `yaml`, so it is the reference here.

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import * as earlier from 'yaml';
import { parseYaml, yamlOf, yamlOfRows } from './yaml.ts';

const pieces = [
  ['\n', '\n', ' ', ' ', '\t', '\r', '\0', '\x1b', '\x7f', '\x85', '\xa0', '\u2028', '\ufeff', '\ufffe', '\uffff'],
  ['  - ', 'path: ', '#', '"', "'", '\\', '*a', '&a ', '!', '|', '>', '...', '---', '<<', '=', '😀'],
  ['no', '~', '1e3', '0o7', '0b1', '1_0', '.inf', '2001-01-01', 'x'.repeat(50), 'some words '.repeat(8)],
].flat();
const values = fc.array(fc.constantFrom(...pieces), { maxLength: 6 }).map((parts) => parts.join(''));
const exportOf = (data: string) => ({ nodes: [{ path: '/a', data, encoding: 'utf8' }] });

it('writes in slices what the library does at once', async () => {
  const check = (data: string): void => {
    const nodes = Array.from({ length: 102 }, (_, n) => ({ path: `/${n}`, data: n < 98 ? '' : data }));
    expect(yamlOfRows(nodes)).toBe(yamlOf({ nodes }));
  };
  await fc.assert(fc.property(values, check), { numRuns: 30 });
});

it('reads back every value that it writes', async () => {
  const check = (data: string): void => {
    expect(parseYaml(yamlOf(exportOf(data)))).toEqual(exportOf(data));
  };
  const examples: [string][] = [[' \n'], [' \n\t\n'], [` ${'some words '.repeat(9)}\n`]];
  await fc.assert(fc.property(values, check), { numRuns: 2000, examples });
});

it('reads every value that earlier releases wrote correctly', async () => {
  const check = (data: string): void => {
    const text = earlier.stringify(exportOf(data));
    fc.pre((earlier.parseDocument(text).toJS() as ReturnType<typeof exportOf>).nodes[0].data === data);
    expect(parseYaml(text)).toEqual(exportOf(data));
  };
  await fc.assert(fc.property(values, check), { numRuns: 2000, examples: [['\uffff'], ['a\n\ufffe']] });
});

it.each([
  'a: [no, yes, on, y, True, NULL, ~, "", 1e3, 1E+3, .5, 5., -.inf, .NaN, 010, 0o17, 0x1F, 0b1, 1_000, 1:30, +1, -0x1, =]',
  'a: [2001-01-01, 2001-01-01T10:00:00Z, 2001-01-01 10:00:00+00:00]',
  'a: [!!str 1, !!int "1", ! 1, !!timestamp 2001-01-01, !!null ""]',
  '%YAML 1.1\n---\na: [no, 010, 1_000, 2001-01-01]\nb: &b {c: 1}\nd: {<<: *b}',
  '%YAML 1.2\n---\na: no\n...\n',
  'a: &a {b: 1}\nc:\n  <<: *a',
  'a: &a {b: 1}\nc:\n  !!merge <<: *a',
  'a:\n  [\n    {b: 1},\n  ]\nc: {\n  d: 1 }\n',
  '\ufeffa: |\r\n  one\r\n  two\r\nb: "three\r\n  four"\r\n',
  'a:\t1 \t# comment\n\t\n# \x1b\nb: x\x1b[0m\n',
  'a: >-\n  one\n  two\n\n   three\nb: |+\n  four\n\n',
  'a: |\n  no line end',
  '1: a\n__proto__: {b: 1}\n? c\n',
])('reads %j as earlier releases do', (text) => {
  expect(parseYaml(text)).toEqual(earlier.parse(text));
});

it('reads the tag of binary data', () => {
  expect(parseYaml('a: !!binary AAH/')).toEqual({ a: Uint8Array.of(0, 1, 255) });
});

it.each([
  ['a: 1\nb: 2\na: 3\n', /duplicated mapping key at line 3, column 1/],
  ['a:\n\tb: 1\n', /tab .* at line 2/],
  ['a: 1\nb: !secret x\n', /!secret.* at line 2/],
  ['a: 1\nb: *c\n', /alias "c" at line 2/],
  ['a:\n  - b\n c: 1\n', /at line 3/],
  ['a: [\n  1,\n]\n', /indented further than its key at line 3/],
  ['a: 1\n---\n', /second YAML document begins at line 2/],
  ['a: 1\n...\nb: 2\n', /second YAML document begins at line 3/],
  ['a: &a [*a]\n', /aliases expand/],
])('refuses %j', (text, problem) => {
  expect(() => parseYaml(text)).toThrow(problem);
});
