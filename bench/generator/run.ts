// The clock of one measurement inside the load generator: warm-up, then the measured window, then the end. Links report
// each finished operation here. Throughput counts the replies inside the window. Latency also counts those that come
// after it, or a stall at the end of the window would be missed.

import { performance } from 'node:perf_hooks';
import { Histogram } from './histogram.ts';
import { compilerSeconds, cpuSeconds, machineTime, mainThreadSeconds, threadSeconds } from './proc.ts';
import type { MachineTime } from './proc.ts';

/** Output of the generator: one line of JSON. */
export interface LoadResult {
  readonly ops: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly serverCpuSeconds: number;
  /** The server's CPU time in JIT compiler threads. */
  readonly compilerCpuSeconds: number;
  readonly mainThreadCpuSeconds: number;
  /** CPU time of the busiest thread of any server. It limits the throughput on any number of cores. */
  readonly busiestThreadCpuSeconds: number;
  readonly generatorCpuSeconds: number;
  /** Cores used by anything but server and generator, and cores lost to the host. */
  readonly otherCores: number;
  readonly stealCores: number;
}

interface Mark {
  readonly ops: number;
  readonly at: number;
  readonly serverCpu: number;
  readonly compilerCpu: number;
  readonly mainThreadCpu: number;
  readonly threadCpu: ReadonlyMap<string, number>;
  readonly ownCpu: number;
  readonly machine: MachineTime;
}

const microsPerMilli = 1000;

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** A promise that can only reject, to race against other work, and its reject function. */
export function failure(): { fail: (error: Error) => void; failed: Promise<never> } {
  let fail: (error: Error) => void = () => undefined;
  const failed = new Promise<never>((_, reject) => (fail = reject));
  return { fail, failed };
}

export class Run {
  readonly #histogram = new Histogram();
  readonly #serverPids: readonly number[];
  #ops = 0;
  #started: Mark;
  #ended: Mark | undefined;

  constructor(serverPids: readonly number[]) {
    this.#serverPids = serverPids;
    this.#started = this.#mark();
  }

  /** False once the measured window has ended. */
  get going(): boolean {
    return this.#ended === undefined;
  }

  /** When the window ended, in milliseconds; Infinity before. */
  get endedAt(): number {
    return this.#ended?.at ?? Infinity;
  }

  /** One operation that began at `sentAt` (milliseconds) was answered at `now`. */
  done(sentAt: number, now: number): void {
    this.#ops++;
    this.#histogram.record((now - sentAt) * microsPerMilli);
  }

  /** Discards the measurements so far. */
  restart(): void {
    this.#histogram.reset();
    this.#started = this.#mark();
  }

  /** Warm-up, then the measured window. */
  async timed(warmupSeconds: number, seconds: number): Promise<void> {
    await pause(warmupSeconds * 1000);
    this.restart();
    await pause(seconds * 1000);
    this.stop();
  }

  /** Ends the measured window. */
  stop(): void {
    this.#ended = this.#mark();
  }

  /** Complete once all operations of the window are answered. */
  result(): LoadResult {
    const from = this.#started;
    const to = this.#ended ?? this.#mark();
    const seconds = (to.at - from.at) / 1000;
    const serverCpuSeconds = to.serverCpu - from.serverCpu;
    const generatorCpuSeconds = to.ownCpu - from.ownCpu;
    const busy = to.machine.busy - from.machine.busy;
    return {
      ops: to.ops - from.ops,
      seconds,
      p50Ms: this.#histogram.percentile(50) / microsPerMilli,
      p99Ms: this.#histogram.percentile(99) / microsPerMilli,
      maxMs: this.#histogram.max / microsPerMilli,
      serverCpuSeconds,
      mainThreadCpuSeconds: to.mainThreadCpu - from.mainThreadCpu,
      busiestThreadCpuSeconds: Math.max(
        0,
        ...[...to.threadCpu].map(([id, cpu]) => cpu - (from.threadCpu.get(id) ?? 0)),
      ),
      // The JVM ends idle compiler threads, whose CPU time then disappears from the sum.
      compilerCpuSeconds: Math.max(0, to.compilerCpu - from.compilerCpu),
      generatorCpuSeconds,
      otherCores: Math.max(0, busy - serverCpuSeconds - generatorCpuSeconds) / seconds,
      stealCores: (to.machine.steal - from.machine.steal) / seconds,
    };
  }

  #mark(): Mark {
    const own = process.cpuUsage();
    return {
      ops: this.#ops,
      at: performance.now(),
      serverCpu: cpuSeconds(this.#serverPids),
      ownCpu: (own.user + own.system) / 1e6,
      machine: machineTime(),
      mainThreadCpu: mainThreadSeconds(this.#serverPids),
      threadCpu: threadSeconds(this.#serverPids),
      compilerCpu: compilerSeconds(this.#serverPids),
    };
  }
}
