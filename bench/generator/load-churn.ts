// Connection churn: each slot connects, opens a session, closes it, waits for the server to close the socket, and
// repeats.

import { performance } from 'node:perf_hooks';
import { Link } from './link.ts';
import { failure } from './run.ts';
import type { Run } from './run.ts';
import { portOf } from './workloads.ts';
import type { Job } from './workloads.ts';

class BriefLink extends Link {
  readonly #closed: () => void;

  constructor(port: number, closed: () => void, fail: (error: Error) => void) {
    super({ port, fail });
    this.#closed = closed;
  }

  protected override opened(): void {
    void this.close().then(this.#closed);
  }

  protected override received(): void {
    // The only reply is that of closeSession, which Link handles.
  }
}

export async function churn(job: Job, run: Run): Promise<void> {
  const { fail, failed } = failure();
  const slots: Promise<void>[] = [];
  let dueAt = performance.now();
  const slot = (index: number): Promise<void> =>
    new Promise((ended) => {
      const again = (): void => {
        if (!run.going) return ended();
        const startedAt = performance.now();
        const closed = (): void => {
          run.done(startedAt, performance.now());
          next();
        };
        new BriefLink(portOf(job, index), closed, fail);
      };
      const next = (): void => {
        if (job.perMinute === undefined) return again();
        dueAt += 60_000 / job.perMinute;
        setTimeout(again, Math.max(0, dueAt - performance.now()));
      };
      next();
    });
  const work = async (): Promise<void> => {
    for (let i = 0; i < job.connections; i++) slots.push(slot(i));
    await run.timed(job.warmupSeconds, job.seconds);
    await Promise.all(slots);
  };
  return Promise.race([work(), failed]);
}
