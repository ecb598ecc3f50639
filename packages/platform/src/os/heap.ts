// The size of V8's heap, and the options of Node that choose it.

import { getHeapStatistics } from 'node:v8';

// oxlint-disable-next-line no-restricted-properties -- NODE_OPTIONS applies to the whole process
const nodeOptions = (env: NodeJS.ProcessEnv = process.env): string =>
  [...process.execArgv, env['NODE_OPTIONS']].join(' ');

/** True if Node got such an option, on its command line or in NODE_OPTIONS. */
export const hasNodeOption = (option: RegExp, env?: NodeJS.ProcessEnv): boolean => option.test(nodeOptions(env));

export const heapLimit = (): number => getHeapStatistics().heap_size_limit;

const threeSemiSpaces = (bytes: number): number => 3 * 2 ** Math.ceil(Math.log2(bytes));

/** The part of `heapLimit` that V8 keeps for its young generation: three semi-spaces, each a power of two. */
export function youngHeapLimit(memory: number): number {
  const chosen = /max[-_]semi[-_]space[-_]size=(\d+)/.exec(nodeOptions());
  if (chosen !== null) return threeSemiSpaces(Number(chosen[1]) * 2 ** 20);
  const major = parseInt(process.versions.node);
  if (major >= 26) return threeSemiSpaces(Math.min(memory, 2 ** 32) / 128);
  if (memory <= 2 ** 29) return 3 << 20;
  return major < 24 ? 48 << 20 : threeSemiSpaces(Math.min(memory, 2 ** 32) / 64);
}
