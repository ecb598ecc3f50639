// Returns freed memory to the system. V8 collects garbage only when more is allocated, so a server that has become quiet
// would keep its released chunks, closed connections and burst buffers indefinitely.

import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import type { Engine } from '@corral/core';

const checkMs = 1000;
/** Released chunks of the tree that are worth a collection, even under load. */
const releasedBytesMin = 8 << 20;
/** Growth of the memory outside the tree that is worth a collection on a quiet server. */
const growthBytesMin = 16 << 20;
/** A collection is incremental, and frees its buffers in the background, so it may outlast a check. */
const trimsPerCollection = 3;
const quietUtilization = 0.25;
/** After a shorter lull, the collection would slow down the next burst. */
const quietMs = 5000;
/** The time between two collections on a quiet server grows with the heap, as their cost does. */
const intervalMs = (heapBytes: number): number => Math.max(10_000, heapBytes / 5000);

export interface MemorySample {
  readonly now: number;
  /** Resident memory, without that of the tree. */
  readonly otherBytes: number;
  readonly heapBytes: number;
  /** The tree's running total, which restarts when a snapshot replaces the tree. */
  readonly releasedBytes: number;
  /** Share of the time since the previous sample in which the event loop was busy. */
  readonly utilization: number;
}

export class CollectionSchedule {
  #lowestBytes: number;
  #collected: MemorySample;
  #busyAt = -Infinity;

  constructor(first: MemorySample) {
    this.#lowestBytes = first.otherBytes;
    this.#collected = first;
  }

  /** True if a collection should start now. */
  isDue(sample: MemorySample): boolean {
    this.#lowestBytes = Math.min(this.#lowestBytes, sample.otherBytes);
    if (sample.utilization >= quietUtilization) this.#busyAt = sample.now;
    const isDue =
      Math.abs(sample.releasedBytes - this.#collected.releasedBytes) >= releasedBytesMin ||
      (sample.now - this.#busyAt >= quietMs &&
        sample.otherBytes - this.#lowestBytes >= growthBytesMin &&
        sample.now - this.#collected.now >= intervalMs(sample.heapBytes));
    if (isDue) this.#collected = sample;
    return isDue;
  }
}

/**
 * V8 starts an incremental collection when array buffers have grown by 64 MiB. This one is never written, so it takes no
 * memory. `gc()` would need a process-wide flag, and block the event loop for the whole heap.
 */
function startCollection(): void {
  try {
    Buffer.allocUnsafeSlow(65 << 20);
  } catch {
    // Out of address space. V8 has collected garbage before it gave up.
  }
}

/** Starts collections as they become due, and calls `trim` after each. Returns a function that stops it. */
export function collectGarbage(host: { readonly engine: Engine }, trim?: () => void): () => void {
  let loop = performance.eventLoopUtilization();
  const sample = (): MemorySample => {
    const { heldBytes, releasedBytes } = host.engine.inspect().tree.memory;
    const { utilization } = performance.eventLoopUtilization(loop);
    loop = performance.eventLoopUtilization();
    const heapBytes = getHeapStatistics().used_heap_size;
    return { now: performance.now(), otherBytes: residentBytes() - heldBytes, heapBytes, releasedBytes, utilization };
  };
  const schedule = new CollectionSchedule(sample());
  let trimsLeft = 0;
  const timer = setInterval(() => {
    if (trimsLeft-- > 0) trim?.();
    if (!schedule.isDue(sample())) return;
    startCollection();
    trimsLeft = trimsPerCollection;
  }, checkMs).unref();
  return () => clearInterval(timer);
}

/** Reading the current size fails without /proc or a free file descriptor; the peak is always available. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return 1024 * process.resourceUsage().maxRSS;
  }
}
