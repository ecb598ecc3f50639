// Export, import, diff, sync and cp hold a tree in memory. A tree that cannot fit is refused before it is read.

import { constants } from 'node:buffer';
import { hardMemoryLimit, heapLimit } from '@corral/platform';
import { UsageError, advising } from '../lib/exit-codes.ts';

const heapBytes = heapLimit();
const memoryBytes = hardMemoryLimit();
const heapBytesPerNode = { tree: 2000, export: 2000, 'YAML export': 6000 };
const inParts = 'process one subtree at a time';

export function checkNodeCount(source: keyof typeof heapBytesPerNode, count: number): void {
  const max = Math.floor(heapBytes / heapBytesPerNode[source]);
  if (count <= max) return;
  throw new UsageError(
    `the ${source} has more than ${max} nodes, the limit for a heap of ${Math.round(heapBytes / 2 ** 20)} MiB: ` +
      `${source === 'YAML export' ? 'use JSON' : inParts}, or set NODE_OPTIONS=--max-old-space-size=MiB`,
  );
}

export function checkDataBytes(bytes: number): void {
  if (bytes > memoryBytes)
    throw new UsageError(`the data of the nodes exceeds the memory of ${memoryBytes} bytes: ${inParts}`);
}

export const exportBytesMax = constants.MAX_STRING_LENGTH;

export const exportTooLong = (name: string): UsageError =>
  advising(
    new UsageError(`${name} exceeds ${exportBytesMax} bytes, the limit of an export: ${inParts}, or use corral sync`),
    'sync',
  );
