import { expect, test } from 'vitest';
import { loadConfig } from './load.ts';
import {
  memoryLimits,
  memorySettings,
  replayRoom,
  restoreRoom,
  throttlingWarning,
  treeCapacity,
} from './memory-limits.ts';
import type { Live } from './memory-limits.ts';

const mebibyte = 1 << 20;

/** Input, output, watches of a connection and all watches, in MiB. */
function limitsWith(container: number, heap: number, ...argv: string[]): number[] {
  const memory = { container: container * mebibyte, heap: heap * mebibyte };
  const { config } = loadConfig({ argv, env: {}, cwd: '/', readFile: () => undefined, memory });
  return memorySettings.map((name) => config[name] / mebibyte);
}

test('without a constraint, the limits are the documented defaults', () => {
  expect(limitsWith(Infinity, 2096)).toEqual([64, 256, 64, 512]);
});

test('a small container lowers all limits', () => {
  expect(limitsWith(512, 304)).toEqual([16, 64, 32, 64]);
});

test('a small heap lowers the limits on watches, but never to 0, which means no limit', () => {
  expect(limitsWith(Infinity, 176)).toEqual([64, 256, 16, 32]);
  expect(limitsWith(Infinity, 64)).toEqual([64, 256, 1, 1]);
});

test.each([1e6, 50e6, 1.4e9, 20e9])('a tree of %i bytes fits the memory that the sizing guide asks for', (tree) => {
  for (const [kind, empty] of [
    ['standalone', 130e6],
    ['member', 162e6],
  ] as const) {
    const young = parseInt(process.versions.node) >= 24 && empty + tree > 256 * mebibyte ? 100e6 : 0;
    const container = (empty + tree > 1.6e9 ? 2.25 : 2) * (empty + tree) + young;
    const limit = treeCapacity(kind, { container, heap: Infinity });
    expect(limit).toBeGreaterThanOrEqual(tree);
    expect(2 * limit + empty).toBeLessThan(container);
  }
});

test.each([
  [Infinity, 2096, 32],
  [512, 2096, 8],
  [Infinity, 176, 4],
])('with %d MiB and a heap of %d, a subtree may have %d', (container, heap, expected) => {
  const memory = { container: container * mebibyte, heap: heap * mebibyte };
  expect(memoryLimits(0, memory).subtreeBytesMax).toBe(expected * mebibyte);
});

/** A server whose tree has this size, of which `aclBytes` are ACLs. */
const liveWith = (sizeBytes: number, aclBytes = 0): Live => ({
  tree: { sizeBytes, acls: { bytes: aclBytes }, memory: { heldBytes: sizeBytes - aclBytes } },
  watches: { bytes: 0 },
});

const machines = [
  [256, 176],
  [512, 304],
  [2048, 1120],
  [16_384, 4288],
].map(([container, heap]) => ({ container: container * mebibyte, heap: heap * mebibyte }));

test.each(machines)('with $container bytes, past ACLs borrow only from the tree, and never on a leader', (memory) => {
  const [capacity, own] = [treeCapacity('member', memory), memoryLimits(0, memory).replayBytesMax];
  expect(replayRoom(liveWith(capacity), 'follower', memory).aclBytesMax).toBe(own);
  expect(replayRoom(liveWith(0), 'follower', memory).aclBytesMax).toBe(own + capacity);
  expect(replayRoom(liveWith(0), 'leader', memory).aclBytesMax).toBe(own);
});

test.each(machines)('with $container bytes, history requests fit the heap beside the live ACLs', (memory) => {
  const aclBytes = 0.5 * memory.heap;
  const { heapMax } = replayRoom(liveWith(aclBytes, aclBytes), 'standalone', memory);
  expect(aclBytes + heapMax).toBeLessThan(0.8 * memory.heap);
});

test.each(machines)('with $container bytes, a full tree has room to restore its own snapshot', (memory) => {
  const capacity = treeCapacity('standalone', memory);
  const { bytes } = restoreRoom(liveWith(capacity), memory);
  expect(bytes).toBeGreaterThanOrEqual(capacity);
  expect(130e6 + capacity + bytes).toBeLessThan(memory.container);
  expect(restoreRoom(liveWith(memory.container, memory.heap), memory)).toEqual({ bytes: 16 << 20, heap: 16 << 20 });
});

test('explicit limits stay', () => {
  const given = ['-Dzookeeper.clientInputBytesMax=0', `-Dzookeeper.watchTotalBytesMax=${512 * mebibyte}`];
  expect(limitsWith(512, 304, ...given)).toEqual([0, 64, 32, 512]);
});

test('the buffers of a small container still hold the largest request', () => {
  expect(limitsWith(256, 304, `-Djute.maxbuffer=${10 * mebibyte}`).slice(0, 2)).toEqual([40, 40]);
});

test('memory.high lowers the buffers, but only warns about the tree', () => {
  const plenty = { container: 24_000 * mebibyte, heap: Infinity };
  const throttled = { ...plenty, high: 512 * mebibyte };
  const limits = memoryLimits(0, throttled);
  expect(memorySettings.map((name) => limits[name] / mebibyte)).toEqual([16, 64, 32, 64]);
  expect(treeCapacity('member', throttled)).toBe(treeCapacity('member', plenty));
  expect(throttlingWarning(110e6, 'member', throttled)).toMatch(/110 MB.*memory.high of 537 MB has room for 107 MB/);
  expect(throttlingWarning(100e6, 'member', throttled)).toBeUndefined();
  expect(throttlingWarning(110e9, 'member', plenty)).toBeUndefined();
});
