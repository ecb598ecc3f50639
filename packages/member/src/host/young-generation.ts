// Keeps the pauses of the young generation short. A collection copies whatever is still in use, twice in all. Left to V8, a
// moderate load would fill the space for ten seconds, and one pause would copy all connections and watches of that time.

import { PerformanceObserver, constants, performance } from 'node:perf_hooks';
import type { PerformanceEntry } from 'node:perf_hooks';
import { getHeapSpaceStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collector = (options: { readonly type: 'minor' }) => void;
type Collection = PerformanceEntry & { readonly detail: { readonly kind: number } };

const checkMs = 100;
/** A collection takes about a millisecond even if nothing survives, and a write waits for those of several members. */
const usedBytesMin = 4 << 20;
/** A thread that is busier keeps the whole space, because the additional collections would cost it throughput. */
const utilizationMax = 0.8;

const usedBytes = (): number =>
  getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')!.space_used_size;

/** The returned function is true while V8 marks the whole heap incrementally. */
function watchMarking(): () => boolean {
  let isMarking = false;
  new PerformanceObserver((list) => {
    const { detail } = list.getEntries().at(-1) as Collection;
    isMarking = detail.kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
  }).observe({ type: 'gc' });
  return () => isMarking;
}

/** Goes on for the life of the process. Does nothing if V8 has ignored --expose-gc. */
export function collectYoungEarly(): void {
  // Only a context that is made after the flag has the function.
  const collect = runInNewContext('globalThis.gc') as Collector | undefined;
  if (collect === undefined) return;
  const isMarking = watchMarking();
  let before = performance.eventLoopUtilization();
  setInterval(() => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    // V8 would do the rest of the marking in one pause.
    if (isMarking()) return;
    if (utilization <= utilizationMax && usedBytes() >= usedBytesMin) collect({ type: 'minor' });
  }, checkMs).unref();
}
