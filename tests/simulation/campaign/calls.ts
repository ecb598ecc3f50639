// Records which functions of the core a worker calls, with V8's coverage by function.

import { Session } from 'node:inspector';
import type { Profiler } from 'node:inspector';

/** A function that was called: its compiled file, and its offsets there. */
export interface Call {
  readonly url: string;
  readonly start: number;
  readonly end: number;
}

let session: Session | undefined;

/** Call it before the core is loaded. */
export function recordCalls(): void {
  session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: false });
}

/** The functions that have had their first call since the last time; none unless calls are recorded. */
export function takeCalls(): Call[] {
  let scripts: Profiler.ScriptCoverage[] = [];
  // A session with its own thread answers synchronously.
  session?.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error !== null) throw error;
    scripts = coverage.result.filter(({ url }) => url.includes('/packages/core/dist/'));
  });
  return scripts.flatMap(({ url, functions }) =>
    functions
      .map(({ ranges }) => ranges[0])
      .filter(({ count }) => count > 0)
      .map(({ startOffset, endOffset }) => ({ url, start: startOffset, end: endOffset })),
  );
}
