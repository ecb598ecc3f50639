// The loop of workloads in which every connection sends its own operations, for any protocol. In a closed loop each reply
// triggers the next operation; in an open loop a schedule does.

import { performance } from 'node:perf_hooks';
import { failure } from './run.ts';
import type { Run } from './run.ts';
import { Schedule } from './schedule.ts';
import { openAll } from './wire.ts';
import type { LinkOptions } from './wire.ts';
import { portOf } from './workloads.ts';
import type { Job } from './workloads.ts';

export interface SenderOptions extends LinkOptions {
  readonly job: Job;
  readonly run: Run;
  /** Undefined in a closed loop. */
  readonly schedule: Schedule | undefined;
  readonly index: number;
  readonly ready: () => void;
}

/** One connection of the loop. */
export interface Sender {
  readonly turns: Turns;
  flush(): void;
  close(): Promise<void>;
}

/** Appends the connection's `sequence`-th operation, whose latency counts from `startedAt`. */
type Send = (sequence: number, startedAt: number) => void;

/** Sends as many operations of a connection as it was allowed, with at most `depth` of them in flight. */
export class Turns {
  readonly #options: SenderOptions;
  readonly #send: Send;
  #allowed = 0;
  #sent = 0;
  #answered = 0;
  #isAbandoned = false;
  #drained: (() => void) | undefined;

  constructor(options: SenderOptions, send: Send) {
    this.#options = options;
    this.#send = send;
  }

  /** Allows `count` more operations; Infinity lasts until `drain`. */
  allow(count: number): void {
    if (this.#isAbandoned) return;
    this.#allowed += count;
    this.#fill(performance.now());
  }

  answered(startedAt: number, now: number): void {
    this.#answered++;
    this.#options.run.done(startedAt, now);
    this.#fill(now);
    if (this.#answered === this.#allowed) this.#drained?.();
  }

  /** Ends an open loop after the connection is lost. Unanswered operations count with their wait so far. */
  abandon(now: number): void {
    this.#isAbandoned = true;
    while (this.#answered < this.#allowed) this.#options.run.done(this.#dueAt(this.#answered++, now), now);
    this.#drained?.();
  }

  /** Resolves when all operations that were allowed are answered. */
  drain(): Promise<void> {
    if (this.#allowed === Infinity) this.#allowed = this.#sent;
    if (this.#answered === this.#allowed) return Promise.resolve();
    return new Promise((resolve) => (this.#drained = resolve));
  }

  #dueAt(sequence: number, now: number): number {
    const { job, schedule, index } = this.#options;
    return schedule === undefined ? now : schedule.dueAt(sequence * job.connections + index);
  }

  #fill(now: number): void {
    const { job } = this.#options;
    while (this.#sent < this.#allowed && this.#sent - this.#answered < job.depth) {
      const sequence = this.#sent++;
      this.#send(sequence, this.#dueAt(sequence, now));
    }
  }
}

function allow(sender: Sender, count: number): void {
  sender.turns.allow(count);
  sender.flush();
}

export async function loop(job: Job, run: Run, open: (options: SenderOptions) => Sender): Promise<void> {
  const { fail, failed } = failure();
  const { connections, count, perSecond } = job;
  const schedule = perSecond === undefined ? undefined : new Schedule(perSecond);
  const work = async (): Promise<void> => {
    const shared = { job, run, schedule, fail };
    const senders = await openAll(connections, (index, ready) =>
      open({ ...shared, port: portOf(job, index), index, ready }),
    );
    const drain = (): Promise<unknown> => Promise.all(senders.map(({ turns }) => turns.drain()));
    if (count > 0) {
      run.restart();
      for (const [index, sender] of senders.entries()) allow(sender, Math.ceil((count - index) / connections));
      await drain();
      run.stop();
    } else {
      if (schedule === undefined) for (const sender of senders) allow(sender, Infinity);
      const paced = schedule?.follow(run, (request) => allow(senders[request % connections], 1));
      await run.timed(job.warmupSeconds, job.seconds);
      await paced;
      await drain();
    }
    await Promise.all(senders.map((sender) => sender.close()));
  };
  return Promise.race([work(), failed]);
}
