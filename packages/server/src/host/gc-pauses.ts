// Tunes V8's garbage collector for short and rare pauses (docs/decisions/0041).

import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const checkMs = { busy: 100, idle: 1000 };
/** Allocation between two checks below which the server counts as idle. */
const idleBytes = 64 << 10;
const collectBytes = 1.5 * 2 ** 20;
/** With more writes between two checks, most survivors are writes in flight, so collecting early only costs throughput. */
const peakWrites = 300;
/** Above this event loop utilization, requests queue anyway, and collecting early only costs throughput too. */
const peakUtilization = 0.9;

interface YoungGeneration {
  usedBytes(): number;
  collect(): void;
}

interface Load {
  readonly lastZxid: () => number;
  /** The event loop utilization since the previous call, from 0 to 1. */
  readonly utilization: () => number;
}

/**
 * V8 collects the young generation when it is full, which takes seconds under a moderate load, and then copies all that
 * has survived since. Its size can be limited only before Node starts. Returns a function that stops the collections.
 */
export function collectEarly(young: YoungGeneration, { lastZxid, utilization }: Load): () => void {
  let [before, survivors, zxid] = [young.usedBytes(), 0, lastZxid()];
  const check = (): void => {
    const used = young.usedBytes();
    const isIdle = Math.abs(used - before) < idleBytes;
    const isPeak = utilization() > peakUtilization || lastZxid() - zxid > peakWrites;
    [before, survivors, zxid] = [used, Math.min(survivors, used), lastZxid()];
    if (!isIdle && !isPeak && used - survivors >= collectBytes) {
      young.collect();
      before = survivors = young.usedBytes();
    }
    timer = setTimeout(check, isIdle ? checkMs.idle : checkMs.busy).unref();
  };
  let timer = setTimeout(check, checkMs.idle).unref();
  return () => clearTimeout(timer);
}

let gc: NodeJS.GCFunction | undefined;

const youngGeneration: YoungGeneration = {
  usedBytes: () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_used_size ?? 0,
  collect() {
    // On a busy machine, waiting for V8's other threads takes longer than a small collection.
    setFlagsFromString('--no-parallel-scavenge');
    (gc ??= runInNewContext('gc') as NodeJS.GCFunction)({ type: 'minor' });
    setFlagsFromString('--parallel-scavenge');
  },
};

let loopTimes = performance.eventLoopUtilization();

function utilization(): number {
  const before = loopTimes;
  loopTimes = performance.eventLoopUtilization();
  return performance.eventLoopUtilization(loopTimes, before).utilization;
}

/** After a lull, V8 leaves a small heap a few MB of room, so new clients cause one full collection after another. */
function setHeapGrowth(): void {
  const heap = getHeapStatistics();
  const isSmall = heap.used_heap_size < heap.heap_size_limit / 32;
  // 0 leaves it to V8.
  setFlagsFromString(`--heap-growing-percent=${isSmall ? 200 : 0}`);
}

/** Sets process-wide flags, so an embedded server must not call this. Returns a function that stops the timers. */
export function shortenPauses(lastZxid: () => number): () => void {
  // Writes in flight survive one garbage collection, so V8 would take them for long-lived and allocate all later ones
  // in the old generation. That costs a tenth of the throughput and lengthens the pauses.
  setFlagsFromString('--no-allocation-site-pretenuring');
  setFlagsFromString('--expose-gc');
  const growth = setInterval(setHeapGrowth, checkMs.idle).unref();
  const stopCollecting = collectEarly(youngGeneration, { lastZxid, utilization });
  return () => {
    clearInterval(growth);
    stopCollecting();
  };
}
