import { randomBytes } from 'node:crypto';
import { gunzipSync, inflateRawSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { GzipWriter } from './gzip-writer.ts';

test.each([
  ['no chunk', []],
  ['one chunk', [Buffer.from('abc')]],
  // Small chunks finish compressing first, but must stay in order.
  [
    'chunks of any kind',
    [randomBytes(300_000), Buffer.from('a'), Buffer.alloc(0), Buffer.alloc(300_000), randomBytes(9)],
  ],
])('the file of %s is a single gzip member that holds the bytes in their order', async (_, chunks) => {
  const written: Uint8Array[] = [];
  const writer = new GzipWriter((bytes) => Promise.resolve(void written.push(bytes)));
  for (const chunk of chunks) await writer.write(chunk);
  await writer.end();
  const [file, content] = [Buffer.concat(written), Buffer.concat(chunks)];
  expect(gunzipSync(file).equals(content)).toBe(true);
  expect(inflateRawSync(file.subarray(10, -8)).equals(content)).toBe(true);
});
