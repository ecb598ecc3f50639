import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { linesOf } from './lines.ts';

const byteByByte = (bytes: Buffer) =>
  Readable.from(linesOf(Readable.from([...bytes].map((byte) => Uint8Array.of(byte))))).toArray();

it.each(['\n', '\r\n', '\r'])('reads lines that end in %j, in every encoding', async (end) => {
  const lines = ['Café', '', '上'];
  const text = lines.join(end);
  const utf16 = () => Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}${end}`), utf16(), utf16().swap16()])
    expect(await byteByByte(bytes)).toEqual(lines);
});

it('names the line that is in another encoding', async () => {
  await expect(byteByByte(Buffer.from('ls /\nset /a Café\n', 'latin1'))).rejects.toThrow('standard input:2: not UTF-8');
});

it('passes a comment in another encoding, and a genuine U+FFFD', async () => {
  const bytes = Buffer.concat([Buffer.from('  # Café\n', 'latin1'), Buffer.from('set /a \ufffd\n')]);
  expect(await byteByByte(bytes)).toEqual([expect.stringContaining('# Caf'), 'set /a \ufffd']);
});
