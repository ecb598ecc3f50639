import { describe, expect, it } from 'vitest';
import { decodeCommented, decodeFile, isGarbled, parseCommented } from './decode.ts';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');

describe.each(
  Object.entries({
    'UTF-8': (text: string) => Buffer.from(text),
    'UTF-8 with a mark': (text: string) => Buffer.from(`\ufeff${text}`),
    'UTF-16LE': utf16,
    'UTF-16BE': (text: string) => utf16(text).swap16(),
  }),
)('%s', (_, encode) => {
  it.each(['', 'é\r\n上🙂\n', 'a genuine \ufffd'])('is decoded exactly: %j', (text) => {
    expect([decodeFile('f', encode(text)), decodeCommented(encode(text))]).toEqual([text, text]);
    expect(isGarbled(text)).toBe(false);
  });
});

it.each([
  ['Latin-1', latin1('a\r\nb\rc\né'), 4],
  ['UTF-16 without a mark', Buffer.from('ab', 'utf16le'), 1],
  ['UTF-32', Buffer.from('fffe000061000000', 'hex'), 1],
  ['UTF-16 with half a character', Buffer.concat([utf16('a\n'), Buffer.of(10)]), 2],
  ['UTF-16 with a lone surrogate', utf16('a\n\ud800b'), 2],
])('%s is refused with its line', (_, bytes, line) => {
  expect(() => decodeFile('f', bytes)).toThrow(`f:${line}: not UTF-8 text; save the file as UTF-8`);
  expect(isGarbled(decodeCommented(bytes))).toBe(true);
});

it('takes CR for a line end only in a file without LF', () => {
  expect(['a\rb\r', 'a\rb\n'].map((text) => decodeCommented(Buffer.from(text)))).toEqual(['a\nb\n', 'a\rb\n']);
});

describe('in a format with comments', () => {
  const parse = (text: string): string[] => text.split('\n').filter((line) => !line.startsWith('#'));
  const read = (text: string, parser = parse) => parseCommented('f', latin1(text), parser, (lines) => lines);

  it('a comment may hold any bytes', async () => {
    expect(await read('# é\0\na')).toEqual(['a']);
  });

  it('the line of a value is named, and not that of an earlier comment', async () => {
    await expect(read('# é\na\né')).rejects.toThrow('f:3: not UTF-8');
  });

  it('the encoding is blamed for a syntax error only if the text is garbled', async () => {
    await expect(read('é', JSON.parse)).rejects.toThrow('f:1: not UTF-8');
    await expect(read('e', JSON.parse)).rejects.toThrow(SyntaxError);
  });
});
