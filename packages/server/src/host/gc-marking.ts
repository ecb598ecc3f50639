// V8 does not expose whether a full collection is under way, but it reports the start of marking and the end.

import { PerformanceObserver, constants } from 'node:perf_hooks';
import type { PerformanceEntry } from 'node:perf_hooks';

interface Marking {
  /** Lags by up to one turn of the event loop. */
  readonly isMarking: () => boolean;
  readonly stop: () => void;
}

export function observeMarking(): Marking {
  let isMarking = false;
  const update = (entries: readonly PerformanceEntry[]): boolean => {
    for (const entry of entries) {
      const { kind } = (entry as PerformanceEntry & { detail: { kind: number } }).detail;
      if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) isMarking = true;
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) isMarking = false;
    }
    return isMarking;
  };
  const observer = new PerformanceObserver((list) => void update(list.getEntries()));
  observer.observe({ type: 'gc' });
  return { isMarking: () => update(observer.takeRecords()), stop: () => observer.disconnect() };
}
