// Watch fan-out, for any protocol. Every connection watches all nodes, and a writer sets the nodes in turn. A set is finished
// when every watcher has the new value and watches again, and `depth` sets are unfinished at any time.

import { performance } from 'node:perf_hooks';
import { failure } from './run.ts';
import type { Run } from './run.ts';
import { openAll } from './wire.ts';
import type { LinkOptions } from './wire.ts';
import { nodesOf, portOf } from './workloads.ts';
import type { Job } from './workloads.ts';

/** State that the writer and the watchers share. */
export class Fanout {
  readonly job: Job;
  readonly nodes: number;
  readonly #run: Run;
  /** Nodes without a set in flight, in FIFO order. */
  readonly #idle: number[];
  /** By node: when its set was sent, and how many watchers are done with it. */
  readonly #setAt: Float64Array;
  readonly #caughtUp: Int32Array;
  #send: (node: number) => void = () => undefined;
  #drained: () => void = () => undefined;

  constructor(job: Job, run: Run) {
    this.job = job;
    this.#run = run;
    this.nodes = nodesOf(job);
    this.#idle = Array.from({ length: this.nodes }, (_, node) => node);
    this.#setAt = new Float64Array(this.nodes);
    this.#caughtUp = new Int32Array(this.nodes);
  }

  /** Sets nodes until the run ends; resolves when the last set is finished. */
  play(send: (node: number) => void): Promise<void> {
    this.#send = send;
    for (let i = 0; i < this.job.depth; i++) this.#next();
    return new Promise((resolve) => (this.#drained = resolve));
  }

  notified(node: number, now: number): void {
    this.#run.done(this.#setAt[node], now);
  }

  /** Records that a watcher has the new value and is watching again. */
  caughtUp(node: number): void {
    if (++this.#caughtUp[node] < this.job.connections) return;
    this.#caughtUp[node] = 0;
    this.#idle.push(node);
    if (this.#run.going) this.#next();
    else if (this.#idle.length === this.nodes) this.#drained();
  }

  #next(): void {
    const node = this.#idle.shift();
    if (node === undefined) throw new Error(`a depth of ${this.job.depth} needs at least as many watched nodes`);
    this.#setAt[node] = performance.now();
    this.#send(node);
  }
}

export interface FanoutOptions extends LinkOptions {
  readonly fanout: Fanout;
  /** A watcher is ready when it watches every node. */
  readonly ready: () => void;
}

interface Closable {
  close(): Promise<void>;
}

/** The two kinds of connection in one protocol. */
export interface FanoutLinks {
  watcher(options: FanoutOptions): Closable;
  writer(options: FanoutOptions): Closable & { set(node: number): void; flush(): void };
}

export async function watchFanout(job: Job, run: Run, links: FanoutLinks): Promise<void> {
  const { fail, failed } = failure();
  const fanout = new Fanout(job, run);
  const options = (index: number, ready: () => void) => ({ port: portOf(job, index), fanout, ready, fail });
  const work = async (): Promise<void> => {
    const watchers = await openAll(job.connections, (index, ready) => links.watcher(options(index, ready)));
    const [writer] = await openAll(1, (index, ready) => links.writer(options(index, ready)));
    const played = fanout.play((node) => {
      writer.set(node);
      // Batches the sets of one event loop turn into one write, as the other workloads do.
      setImmediate(() => writer.flush());
    });
    await Promise.all([played, run.timed(job.warmupSeconds, job.seconds)]);
    await Promise.all([writer, ...watchers].map((link) => link.close()));
  };
  return Promise.race([work(), failed]);
}
