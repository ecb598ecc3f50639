import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compactJson, formatJson, formatsOf, guessFormat, bytesOf } from './formats.ts';
import { gunzip, gzip, unpackedMax } from './gzip.ts';

it('lays out JSON as JSON.stringify does, but keeps large numbers and repeated keys', async () => {
  await fc.assert(
    fc.property(fc.json(), (text) => void expect(formatJson(text)).toBe(JSON.stringify(JSON.parse(text), null, 2))),
  );
  expect(formatJson('{"a":12345678901234567890, "a":[ ]}')).toBe('{\n  "a": 12345678901234567890,\n  "a": []\n}');
});

it('compacts formatted JSON to the text that it was', async () => {
  await fc.assert(fc.property(fc.json(), (text) => compactJson(formatJson(text)) === text));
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
  const gbk = { data: Buffer.from('d6d0cec4', 'hex').toString('base64'), encoding: 'base64' } as const;
  expect([guessFormat(gbk), formatsOf(gbk)]).toEqual(['hex', ['gbk', 'latin1', 'text', 'hex']]);
  expect(guessFormat({ data: gzipSync('x').toString('base64'), encoding: 'base64' })).toBe('gzip');
});

it.each([
  ['yaml', '# pool\nserver:\n  port: 80\nlist:\n- a\n'],
  ['yaml', `---\n${'key: value\n'.repeat(1000)}`],
  ['xml', '<?xml version="1.0"?>\n<a b="c"/>\n'],
  ['properties', 'hosts[0]=a\n名称 = b: c\n'],
  ['text', 'Note: two lines\nof prose'],
  ['text', 'host:2181\nother:2181'],
])('recognizes %s, also with a byte order mark and CRLF (%#)', (format, text) => {
  for (const data of [text, `\ufeff${text.replaceAll('\n', '\r\n')}`])
    expect(guessFormat({ data, encoding: 'utf8' })).toBe(format);
});

it('packs what it has unpacked to the same content', async () => {
  for (const content of [Buffer.from('\ufeff界\r\n'), Buffer.of(0xff, 0)]) {
    const { value } = (await gunzip(new Uint8Array(gzipSync(content))))!;
    expect(gunzipSync(bytesOf(await gzip(value)))).toEqual(content);
  }
});

it('unpacks gzip up to its bound and no further', async () => {
  const unpack = (size: number) => gunzip(new Uint8Array(gzipSync('x'.repeat(size))));
  expect((await unpack(unpackedMax))?.isWhole).toBe(true);
  const cut = await unpack(unpackedMax + 1);
  expect([cut?.isWhole, cut?.value.data?.length]).toEqual([false, unpackedMax]);
  expect(await gunzip(Uint8Array.of(0x1f, 0x8b, 1, 2, 3))).toBeNull();
});
