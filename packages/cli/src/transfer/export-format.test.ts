import { documentFormats } from '@corral/shell/export-format';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { documentText, parseExport } from './export-format.ts';

const parseDocument = async (text: string) => (await parseExport(text)).nodes;
const rows = [{ path: '' }, { path: '/a', data: 'one\n# end of export\n' }, { path: '/b', data: 'two' }];
const nodes = await parseDocument(JSON.stringify({ corral: 1, nodes: rows }));
const pathsIn = async (text: string) => (await parseDocument(text)).map(({ path }) => path);

it.each(documentFormats)('refuses %s that is truncated at any position', async (format) => {
  const text = (await documentText('/app', nodes, format)).trimEnd();
  for (const whole of [text, text.replaceAll('\n', '\r\n')]) {
    expect(await parseDocument(whole)).toEqual(nodes);
    for (let end = 0; end < whole.length; end++)
      await expect(parseDocument(whole.slice(0, end)), whole.slice(0, end)).rejects.toThrow(/export/);
  }
});

it.each(documentFormats)('reads an empty %s export', async (format) => {
  expect(await pathsIn(await documentText('/app', [], format))).toEqual([]);
});

it('reads YAML that a program has edited', async () => {
  const text = await documentText('/app', nodes, 'yaml');
  const value = parse(text) as { nodes: unknown[] };
  expect(value).toEqual(JSON.parse(await documentText('/app', nodes, 'json')));
  expect(await pathsIn(stringify({ ...value, nodes: value.nodes.slice(0, 1) }))).toEqual(['']);
  expect(await pathsIn(`${text}  - path: /c\n`)).toEqual(['', '/a', '/b', '/c']);
});

it('reads ndjson that a program has edited', async () => {
  const text = await documentText('/app', nodes, 'ndjson');
  expect(await pathsIn(text.replace(/.*"\/a".*\n/, ''))).toEqual(['', '/b']);
  expect(await pathsIn(text.replace('"path":"/b"', '"path":"/c"'))).toEqual(['', '/a', '/c']);
  expect(await pathsIn(`${text}{"path":"/c"}\n`)).toEqual(['', '/a', '/b', '/c']);
});

it.each([
  '{"$schema":"s","//":"a","//":"b","corral":1,"nodes":[{"path":"/a"}],"notes":["n"],"type":"config"}',
  '{"corral":1,"source":{"path":"/etc"}}\n{"path":"/a"}',
  'corral: 1\nacl: &acl [{scheme: world, id: anyone, perms: r}]\nnodes:\n- {path: /a, acl: *acl}',
  'corral: 1\nshared: &all [{path: /a}]\nnodes: *all\nx-disabled: [{path: /b}]',
])('ignores the custom keys of %j', async (text) => {
  expect(await pathsIn(text)).toEqual(['/a']);
});

it.each([
  'Nodes: [{Path: /b}]',
  'ndoes: [{path: /b}]',
  'node: {path: /b}',
  '-path: /b',
  'path: /b',
  '/b: x',
  'data: 1',
])('refuses the misplaced %s', async (line) => {
  await expect(parseDocument(`corral: 1\nnodes:\n- path: /a\n${line}\n`)).rejects.toThrow(`"${line.split(':')[0]}"`);
});

it('reads YAML that uses an anchor on every node', async () => {
  const many = Array.from({ length: 300 }, (_, n) => `- {path: /n${n}, acl: *acl}\n`).join('');
  const text = `corral: 1\nacl: &acl [{scheme: world, id: anyone, perms: r}]\nnodes:\n${many}`;
  expect(await pathsIn(text)).toHaveLength(300);
});

it.each([
  [
    'aliases expand',
    `a0: &a0 x\n${Array.from({ length: 30 }, (_, n) => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}]\n`).join('')}`,
  ],
  ['limit of an export', `x: &x ${'x'.repeat(1e6)}\nnodes:\n${'- {path: /a, data: *x}\n'.repeat(600)}`],
  ['nested too deeply', `nodes: ${'['.repeat(20_000)}${']'.repeat(20_000)}`],
  ['limit for a heap', `nodes:\n${'- path: /a\n'.repeat(2e6)}`],
])('refuses excessive YAML: %s', async (cause, text) => {
  await expect(parseDocument(`corral: 1\n${text}`)).rejects.toThrow(cause);
});

it('names the line of a second YAML document', async () => {
  await expect(parseDocument('---\ncorral: 1\nnodes: []\n'.repeat(2))).rejects.toThrow(
    'second YAML document begins at line 4',
  );
});

it.each([
  ['/b', ['', '/a'], 'lacks the last one'],
  ['count', ['', '/a', '/b'], 'lost its first line'],
])(
  'reads ndjson without the lines that contain %s, and reports that it may be incomplete',
  async (word, paths, why) => {
    const lines = (await documentText('/app', nodes, 'ndjson')).split('\n');
    const text = lines.filter((line) => !line.includes(word)).join('\n');
    expect((await parseExport(text, () => undefined)).nodes.map(({ path }) => path)).toEqual(paths);
    await expect(parseExport(text)).rejects.toThrow(why);
  },
);
