// Spaces out a job that takes whatever has piled up, so that a steady stream of small tasks becomes a few batches.

/** This many runs may follow each other without a pause. */
const burst = 20;

/** Returns a function that asks for a run of `job`. It comes at once, and after a burst only once in `everyMs`. */
export function paced(everyMs: number, job: () => void): () => void {
  let isDue = false;
  /** The time of the latest run if all had been evenly spaced. */
  let runAt = -Infinity;
  const run = (): void => {
    isDue = false;
    job();
  };
  return () => {
    if (isDue) return;
    isDue = true;
    const now = performance.now();
    runAt = Math.max(runAt, now - burst * everyMs) + everyMs;
    if (runAt <= now) setImmediate(run);
    else setTimeout(run, runAt - now).unref();
  };
}
