// Tells before a start or an upgrade whether the tree of a data directory is within the default of `treeBytesMax`.

import { randomInt } from 'node:crypto';
import { RestoredState, recover } from '@corral/core';
import { byteText } from '@corral/protocol';
import { treeWarningShare } from '../cluster/tree-size.ts';
import { availableMemory, treeCapacity } from '../config/memory-limits.ts';
import { isOutOfMemory } from '../platform/index.ts';
import { NodeFiles } from '../storage/node-files.ts';
import type { Diagnosis, Finding } from './doctor.ts';

class TooLarge extends Error {}

/** Loads the tree, but gives up above `bytesMax`, before the doctor itself runs out of memory. */
function measure({ snapDir, logDir }: Diagnosis, bytesMax: number): { bytes: number; isComplete: boolean } {
  let bytes = 0;
  const loading = (soFar: number): void => {
    bytes = soFar;
    if (bytes > bytesMax) throw new TooLarge();
  };
  const options = { tickMs: 1000, extendedTypes: true, emulate353: false, seed: randomInt(2 ** 31), loading };
  try {
    recover(new NodeFiles(), { snapDir, logDir, readOnly: true }, () => new RestoredState(options));
    return { bytes, isComplete: true };
  } catch (error) {
    if (error instanceof TooLarge || isOutOfMemory(error)) return { bytes, isComplete: false };
    throw error;
  }
}

/** Reports the size of the tree, and the limit that a server would have with the memory of this process. */
export function treeFindings(diagnosis: Diagnosis): Finding[] {
  if (!diagnosis.starts) return [];
  const { snapDir: file } = diagnosis;
  const { container } = availableMemory();
  const limit = treeCapacity(new NodeFiles().list(file).includes('currentEpoch') ? 'member' : 'standalone');
  const { bytes, isComplete } = measure(diagnosis, 1.5 * limit);
  const text =
    `the tree takes ${isComplete ? '' : 'more than '}${byteText(bytes)}; ` +
    `with the ${byteText(container)} of memory here, its default limit is ${byteText(limit)}`;
  if (isComplete && bytes < treeWarningShare * limit) return [{ level: 'ok', file, text }];
  const advice = 'At the limit, writes that grow the tree fail: add memory, or set treeBytesMax (0 means no limit)';
  return [{ level: 'note', file, text: `${text}. ${advice}` }];
}
