import { describe, expect, it } from 'vitest';
import { control, sanitize, isPlain, oneLine, printable } from './terminal.ts';

/** Every single code unit that can control a terminal or disguise text. */
const hostile = [
  ...Array.from({ length: 0x20 }, (_, code) => code),
  0x7f,
  ...Array.from({ length: 0x20 }, (_, at) => 0x80 + at),
  0x061c,
  0x200e,
  0x200f,
  ...Array.from({ length: 7 }, (_, at) => 0x2028 + at),
  ...Array.from({ length: 4 }, (_, at) => 0x2066 + at),
].map((code) => String.fromCharCode(code));

function streams(isTTY: boolean) {
  const written: (string | Uint8Array)[] = [];
  const write = (data: string | Uint8Array): void => void written.push(data);
  return { written, ...printable({ stdout: { isTTY, write }, stderr: { isTTY, write } }) };
}

describe('terminal output', () => {
  it('escapes all control characters but newline and tab, on both streams, in text and bytes', () => {
    const { written, stdout, stderr } = streams(true);
    for (const one of hostile) {
      stdout.write(`a${one}b`);
      stdout.write(Buffer.from(`a${one}b`));
      stderr.write(`a${one}b`);
    }
    for (const [at, text] of written.entries()) {
      const one = hostile[Math.floor(at / 3)];
      const code = one.charCodeAt(0).toString(16).padStart(4, '0');
      expect(text).toBe(one === '\n' || one === '\t' ? `a${one}b` : `a\\u${code}b`);
    }
    expect(written).toHaveLength(3 * hostile.length);
  });

  it('keeps CRLF and non-Latin text', () => {
    const { written, stdout } = streams(true);
    stdout.write('a\r\nb\r\n中文 é 👩‍👩‍👧');
    expect(written).toEqual(['a\r\nb\r\n中文 é 👩‍👩‍👧']);
  });

  it('replaces invalid UTF-8', () => {
    const { written, stdout } = streams(true);
    stdout.write(Buffer.from([0x41, 0x9b, 0x42, 0xff]));
    expect(written).toEqual(['A\ufffdB\ufffd']);
  });

  it('passes our own escape sequences, but no imitation', () => {
    const { written, stdout } = streams(true);
    stdout.write(`${control('[31m')}\u001b[32mred${control('[39m')}`);
    expect(written).toEqual(['\u001b[31m\\u001b[32mred\u001b[39m']);
  });
});

describe('piped output', () => {
  it('keeps bytes exact, and escapes control characters in text', () => {
    const { written, stdout } = streams(false);
    const bytes = Buffer.from('\u001b[2J\u0000\u202e');
    stdout.write(bytes);
    stdout.write('\u001b[2J\u009b\u202e');
    expect(written).toEqual([bytes, '\\u001b[2J\\u009b\u202e']);
  });
});

describe('a line', () => {
  it('cannot contain a newline', () => {
    expect(oneLine('a\nb\r\nc\rd')).toBe('a\\u000ab\\u000d\\u000ac\\u000dd');
    expect(sanitize('a\nb\u001b')).toBe('a\nb\\u001b');
  });

  it('is plain if it has no control characters', () => {
    for (const one of hostile) expect(isPlain(`a${one}b`)).toBe(false);
    expect(isPlain('/a b/中文')).toBe(true);
  });
});
