// Keeps the pauses for V8's young generation short. V8 collects it when it is full, which takes seconds under a moderate
// load, and then copies everything that has survived since. Its size can be limited only before Node starts.

import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const checkMs = { busy: 100, idle: 1000 };
/** Allocation between two checks below which the server counts as idle. */
const idleBytes = 64 << 10;
const collectBytes = 1.5 * 2 ** 20;
/** With more writes between two checks, most survivors are writes in flight, so collecting early only costs throughput. */
const peakWrites = 300;

export interface YoungGeneration {
  usedBytes(): number;
  collect(): void;
}

/** Collects whenever a little has been allocated. Returns a function that stops it. */
export function collectEarly(young: YoungGeneration, lastZxid: () => number): () => void {
  let [before, survivors, zxid] = [young.usedBytes(), 0, lastZxid()];
  const check = (): void => {
    const used = young.usedBytes();
    const isIdle = Math.abs(used - before) < idleBytes;
    const isPeak = lastZxid() - zxid > peakWrites;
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

/** Sets process-wide flags, so an embedded server must not call this. */
export function tuneYoungGeneration(): YoungGeneration {
  // Writes in flight survive one garbage collection, so V8 would take them for long-lived and allocate all later ones
  // in the old generation. That costs a tenth of the throughput and lengthens the pauses.
  setFlagsFromString('--no-allocation-site-pretenuring');
  setFlagsFromString('--expose-gc');
  let gc: NodeJS.GCFunction | undefined;
  return {
    usedBytes: () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_used_size ?? 0,
    collect() {
      // On a busy machine, waiting for V8's other threads takes longer than a small collection.
      setFlagsFromString('--no-parallel-scavenge');
      (gc ??= runInNewContext('gc') as NodeJS.GCFunction)({ type: 'minor' });
      setFlagsFromString('--parallel-scavenge');
    },
  };
}
