// A queue of disk operations.

import { invariant } from '../base/invariant.ts';
import type { DiskOp } from '../contract/effects.ts';
import { run, wait } from './steps.ts';
import type { Steps, Task } from './steps.ts';

export type Done<T = void> = (error: Error | undefined, value?: T) => void;

interface Job {
  /** Number of the disk operation. Undefined for work that the core did not request. */
  readonly op: DiskOp | undefined;
  readonly begin: () => void;
}

/** A FIFO queue that runs one job at a time. */
export class Lane {
  readonly #jobs: Job[] = [];
  #newest: DiskOp = 0;
  #isBusy = false;
  #steps = 0;
  /** Counts an I/O step. */
  readonly stepped = (): void => void this.#steps++;

  /** The number of completed I/O steps; undefined while idle. */
  get progress(): number | undefined {
    return this.isIdle ? undefined : this.#steps;
  }

  get isIdle(): boolean {
    return this.#jobs.length === 0;
  }

  get length(): number {
    return this.#jobs.length;
  }

  get oldest(): DiskOp | undefined {
    return this.#jobs.find(({ op }) => op !== undefined)?.op;
  }

  add<T>(op: DiskOp | undefined, steps: Steps<T>, done: Done<T>): void {
    this.addTask<T>(op, (ended) => run(steps, ended, this.stepped), done);
  }

  /** The task calls `stepped` itself. */
  addTask<T>(op: DiskOp | undefined, task: Task<T>, done: Done<T>): void {
    // After a restore, a new engine numbers its operations from the start.
    if (this.oldest === undefined) this.#newest = 0;
    invariant((op ?? Infinity) > this.#newest, 'disk operations have increasing sequence numbers', { op });
    this.#newest = op ?? this.#newest;
    const ended: Done<T> = (error, value) => {
      invariant(this.#isBusy && this.#jobs[0].op === op, 'disk operations complete once each, in order');
      this.#jobs.shift();
      this.#isBusy = false;
      done(error, value);
      this.#next();
    };
    this.#jobs.push({ op, begin: () => task(ended) });
    this.#next();
  }

  /** Holds this queue while `steps` run. The caller runs them, so they count as the progress of its queue. */
  *inTurn<T>(steps: Steps<T>): Steps<T> {
    const release = yield* wait<Done>((acquired) => {
      const hold: Task = (done) => acquired(undefined, done);
      this.add(undefined, wait(hold), () => undefined);
    });
    try {
      return yield* steps;
    } finally {
      release(undefined);
    }
  }

  /** Holds back this queue's later jobs until the queue `other` has finished its current ones. */
  waitFor(other: Lane, pause: Task): void {
    let isDone = false;
    let resume: Done | undefined;
    other.add(undefined, wait(pause), () => {
      isDone = true;
      resume?.(undefined);
    });
    const gate: Task = (done) => (isDone ? done(undefined) : void (resume = done));
    this.add(undefined, wait(gate), () => undefined);
  }

  #next(): void {
    if (this.#isBusy || this.#jobs.length === 0) return;
    this.#isBusy = true;
    this.#jobs[0].begin();
  }
}
