// Statistics over several rounds: medians, ranges and ratios.

import type { LoadResult } from '../../generator/run.ts';

/** A run counts as noisy if other processes or the hypervisor took more than this many cores. */
export const quietCoresMax = 0.2;
/** Noisy runs are left out when at least this many quiet ones remain. */
const quietRunsMin = 3;

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
  readonly count: number;
}

export function spread(values: readonly number[]): Spread | undefined {
  const sorted = [...values].sort((a, b) => a - b);
  const [min, max] = [sorted[0], sorted.at(-1)];
  if (min === undefined || max === undefined) return undefined;
  const lower = sorted[(sorted.length - 1) >> 1] ?? min;
  const upper = sorted[sorted.length >> 1] ?? max;
  return { median: (lower + upper) / 2, min, max, count: sorted.length };
}

/** First median divided by the second, undefined when either is missing. */
export function ratio(first: Spread | undefined, second: Spread | undefined): number | undefined {
  if (first === undefined || second === undefined || second.median === 0) return undefined;
  return first.median / second.median;
}

export const isQuiet = (run: LoadResult): boolean => run.otherCores + run.stealCores <= quietCoresMax;

/** A server is not warm yet if JIT compilation took more than this share of its CPU time in a run. */
export const compilerShareMax = 0.05;

export const isWarm = (run: LoadResult): boolean => run.compilerCpuSeconds <= compilerShareMax * run.serverCpuSeconds;

/** Repeats a measurement until the server is warm, up to `times` runs. Returns the last run. */
export async function untilWarm(times: number, measure: () => Promise<LoadResult>): Promise<LoadResult> {
  let run = await measure();
  for (let done = 1; done < times && !isWarm(run); done++) run = await measure();
  return run;
}

/** Results of one server in one case, over all rounds. */
export interface CaseFigures {
  readonly opsPerSecond: Spread | undefined;
  readonly p50Ms: Spread | undefined;
  readonly p99Ms: Spread | undefined;
  readonly maxMs: Spread | undefined;
  readonly serverMicrosPerOp: Spread | undefined;
  readonly mainThreadMicrosPerOp: Spread | undefined;
  readonly busiestThreadMicrosPerOp: Spread | undefined;
  /** Operations per second of the generator's CPU time: what its one thread could do with a whole core. */
  readonly ceiling: Spread | undefined;
  readonly serverCores: Spread | undefined;
  readonly generatorCores: Spread | undefined;
  readonly compilerShare: Spread | undefined;
  /** Runs that were noisy, whether they were left out or not. */
  readonly noisy: number;
}

export function figuresOf(runs: readonly LoadResult[]): CaseFigures {
  const quiet = runs.filter(isQuiet);
  const used = quiet.length >= quietRunsMin ? quiet : runs;
  const over = (figure: (run: LoadResult) => number): Spread | undefined => spread(used.map(figure));
  return {
    opsPerSecond: over((run) => run.ops / run.seconds),
    p50Ms: over((run) => run.p50Ms),
    p99Ms: over((run) => run.p99Ms),
    maxMs: over((run) => run.maxMs),
    serverMicrosPerOp: over((run) => (run.serverCpuSeconds / run.ops) * 1e6),
    mainThreadMicrosPerOp: over((run) => (run.mainThreadCpuSeconds / run.ops) * 1e6),
    busiestThreadMicrosPerOp: over((run) => (run.busiestThreadCpuSeconds / run.ops) * 1e6),
    ceiling: over((run) => run.ops / run.generatorCpuSeconds),
    serverCores: over((run) => run.serverCpuSeconds / run.seconds),
    generatorCores: over((run) => run.generatorCpuSeconds / run.seconds),
    compilerShare: over((run) => run.compilerCpuSeconds / run.serverCpuSeconds),
    noisy: runs.length - quiet.length,
  };
}

/**
 * A model: the most operations per second of a Corral with `threads=auto` on so many cores, from the µs that an operation
 * takes of its main thread and of all its threads. Either the main thread is full, or the client threads are.
 */
export function rateOnCores(cores: number, mainMicros: number, allMicros: number): number {
  const threads = Math.min(8, cores - 1);
  return 1e6 * Math.min(1 / mainMicros, threads / (allMicros - mainMicros));
}
