import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compactJson, formatJson, guessFormat, gunzip, properties, unpackedMax } from './formats.ts';

it('lays out JSON as JSON.stringify does, but keeps large numbers and repeated keys', () => {
  fc.assert(
    fc.property(fc.json(), (text) => void expect(formatJson(text)).toBe(JSON.stringify(JSON.parse(text), null, 2))),
  );
  expect(formatJson('{"a":12345678901234567890, "a":[ ]}')).toBe('{\n  "a": 12345678901234567890,\n  "a": []\n}');
});

it('compacts formatted JSON to the text that it was', () => {
  fc.assert(fc.property(fc.json(), (text) => compactJson(formatJson(text)) === text));
  expect(compactJson('{ " a " : 1.50 ,\n"b": [ ] }')).toBe('{" a ":1.50,"b":[]}');
});

it('does not let deep nesting square the size', () => {
  expect(formatJson('['.repeat(5000) + ']'.repeat(5000)).length).toBeLessThan(500_000);
});

it('guesses the format', () => {
  const texts = ['{"a":1}', '{a', 'a=1\n# note\nb = 2', 'a=1', 'x\0'].map((data) =>
    guessFormat({ data, encoding: 'utf8' }),
  );
  expect(texts).toEqual(['json', 'text', 'properties', 'text', 'hex']);
  expect(guessFormat({ data: gzipSync('x').toString('base64'), encoding: 'base64' })).toBe('gzip');
});

it('reads properties with comments, colons and continued lines', () => {
  expect(properties('! no\na : 1\nb\\=c=x\\\n   y\nalone')).toEqual([
    ['a', '1'],
    ['b\\=c', 'xy'],
    ['alone', ''],
  ]);
});

it('unpacks gzip up to its bound and no further', async () => {
  const unpack = (size: number) => gunzip(new Uint8Array(gzipSync('x'.repeat(size))));
  expect((await unpack(unpackedMax))?.isWhole).toBe(true);
  const cut = await unpack(unpackedMax + 1);
  expect([cut?.isWhole, cut?.text.length]).toEqual([false, unpackedMax]);
  expect(await gunzip(Uint8Array.of(0x1f, 0x8b, 1, 2, 3))).toBeNull();
});
