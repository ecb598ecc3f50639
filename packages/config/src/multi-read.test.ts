import { expect, test } from 'vitest';
import { load, minimal } from './testing/loading.ts';

const limitWith = (line: string, ...flags: string[]): number =>
  load([...flags, 'zoo.cfg'], { '/srv/zoo.cfg': minimal + line }).config.multiReadBytesMax;

test.each([
  ['1000', 1000],
  ['0x400', 1024],
  ['4294967296', 2 ** 32],
  ['0', 0],
  ['-1', 0],
  ['9223372036854775807', 0],
  ['64MB', 64 << 20],
  ['', 64 << 20],
])('multiRead.maxResponseBytes=%s starts, and means what it means in ZooKeeper', (text, bytes) => {
  expect(limitWith(`multiRead.maxResponseBytes=${text}`)).toBe(bytes);
  expect(limitWith('', `-Dzookeeper.multiRead.maxResponseBytes=${text}`)).toBe(bytes);
});

test('only its default follows jute.maxbuffer', () => {
  expect(limitWith('', '-Djute.maxbuffer=10000000')).toBe(64 << 20);
  expect(limitWith('', '-Djute.maxbuffer=50000000')).toBe(200_000_000);
  expect(limitWith('multiRead.maxResponseBytes=1000', '-Djute.maxbuffer=50000000')).toBe(1000);
});
