import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { constants, deflateRawSync, gzipSync } from 'node:zlib';
import { JuteWriter, ProtocolError } from '@corral/protocol';
import { expect, test } from 'vitest';
import { suiteDir } from '../../platform/src/testing/temp-dirs.ts';
import { NodeFiles } from './node-files.ts';

const dir = suiteDir();

const gibibyte = 2 ** 30;
const content = randomBytes(300_000);

/** Padded to `size` as a sparse file. */
function fileOf(extension: string, bytes: Uint8Array, size = bytes.length): string {
  const file = join(dir, `snapshot.1${extension}`);
  fs.writeFileSync(file, bytes);
  fs.truncateSync(file, size);
  return file;
}

function beginningOf(file: string, length = Infinity): Buffer {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for (const chunk of new NodeFiles().readSnapshot(file)) {
    chunks.push(Buffer.from(chunk));
    if ((bytes += chunk.length) >= length) break;
  }
  return Buffer.concat(chunks, Math.min(bytes, length));
}

/** Blocks of 60 bytes, each of them one literal. */
function snappy(bytes: Uint8Array): Uint8Array {
  const w = new JuteWriter();
  w.raw(Buffer.from('\x82SNAPPY\0', 'latin1'));
  w.int(1);
  w.int(1);
  for (let at = 0; at < bytes.length; at += 60) w.buffer(Uint8Array.of(60, 59 << 2, ...bytes.subarray(at, at + 60)));
  return w.view();
}

const forms = [
  ['', content],
  ['.gz', gzipSync(content)],
  ['.snappy', snappy(content)],
] as const;

test.each(forms)('a snapshot%s is read whole, and a file of 5 GiB in pieces', (extension, packed) => {
  expect(beginningOf(fileOf(extension, packed)).equals(content)).toBe(true);
  expect(beginningOf(fileOf(extension, packed, 5 * gibibyte), content.length).equals(content)).toBe(true);
});

test('a small file that unpacks to 5 GiB is unpacked in pieces', () => {
  const megabyte = Buffer.alloc(1 << 20, 'x');
  const block = deflateRawSync(megabyte, { finishFlush: constants.Z_SYNC_FLUSH });
  const header = gzipSync('').subarray(0, 10);
  const file = fileOf('.gz', Buffer.concat([header, ...Array.from({ length: 5 * 1024 }, () => block)]));
  expect(beginningOf(file, megabyte.length).equals(megabyte)).toBe(true);
});

test('the members of a gzip file follow each other', () => {
  const members = [content.subarray(0, 100_000), content.subarray(100_000)].map((part) => gzipSync(part));
  expect(beginningOf(fileOf('.gz', Buffer.concat(members))).equals(content)).toBe(true);
});

test.each(forms.slice(1))('a truncated or invalid snapshot%s is reported as corrupt', (extension, packed) => {
  for (const bytes of [packed.subarray(0, 5), packed.subarray(0, 18), packed.subarray(0, -1), content])
    expect(() => beginningOf(fileOf(extension, bytes))).toThrow(ProtocolError);
});

test('a wrong checksum at the end of a gzip file, and an impossible length of a snappy block, are damage', () => {
  const packed = gzipSync(content);
  packed[packed.length - 8] ^= 1;
  expect(() => beginningOf(fileOf('.gz', packed))).toThrow(ProtocolError);
  for (const first of [0x7f, 0xff]) {
    const blocks = snappy(content).fill(first, 16, 17);
    expect(() => beginningOf(fileOf('.snappy', blocks, 5 * gibibyte))).toThrow('impossible length');
  }
});
