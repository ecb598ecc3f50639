// Tunes V8's garbage collector for short and rare pauses (docs/decisions/0041).

import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { HeapSpaceInfo } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { observeMarking } from './gc-marking.ts';
import { growthFlags } from './heap-growth.ts';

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
  /** During incremental marking, Node 24 turns a young collection into a full one that blocks for the whole heap. */
  readonly isMarking: () => boolean;
}

/**
 * V8 collects the young generation when it is full, which takes seconds under a moderate load, and then copies all that
 * has survived since. Returns a function that stops the collections.
 */
export function collectEarly(young: YoungGeneration, { lastZxid, utilization, isMarking }: Load): () => void {
  let [before, survivors, zxid] = [young.usedBytes(), 0, lastZxid()];
  const check = (): void => {
    const used = young.usedBytes();
    const isIdle = Math.abs(used - before) < idleBytes;
    const isPeak = utilization() > peakUtilization || lastZxid() - zxid > peakWrites;
    [before, survivors, zxid] = [used, Math.min(survivors, used), lastZxid()];
    if (!isIdle && !isPeak && used - survivors >= collectBytes && !isMarking()) {
      young.collect();
      before = survivors = young.usedBytes();
    }
    timer = setTimeout(check, isIdle ? checkMs.idle : checkMs.busy).unref();
  };
  let timer = setTimeout(check, checkMs.idle).unref();
  return () => clearTimeout(timer);
}

let gc: NodeJS.GCFunction | undefined;

const newSpace = (): HeapSpaceInfo | undefined =>
  getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');

const youngGeneration: YoungGeneration = {
  usedBytes: () => newSpace()?.space_used_size ?? 0,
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

function setHeapGrowth(nodeOptions: string): void {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  const heap = { usedBytes, limitBytes, youngBytes: newSpace()?.space_size ?? 0 };
  setFlagsFromString(growthFlags(heap, nodeOptions));
}

/** Sets process-wide flags, so an embedded server must not call this. Returns a function that stops the timers. */
export function shortenPauses(lastZxid: () => number, nodeOptions = ''): () => void {
  // Writes in flight survive one garbage collection, so V8 would take them for long-lived and allocate all later ones
  // in the old generation. That costs a tenth of the throughput and lengthens the pauses.
  setFlagsFromString('--no-allocation-site-pretenuring');
  setFlagsFromString('--expose-gc');
  const options = [...process.execArgv, nodeOptions].join(' ');
  const growth = setInterval(() => setHeapGrowth(options), checkMs.idle).unref();
  const { isMarking, stop: stopObserving } = observeMarking();
  const stopCollecting = collectEarly(youngGeneration, { lastZxid, utilization, isMarking });
  return () => {
    clearInterval(growth);
    stopCollecting();
    stopObserving();
  };
}
