// Worker threads that run seeds of the simulator.

import { Worker } from 'node:worker_threads';
import type { SeedOptions } from '@corral/sim';
import type { Message, SeedTask, ShrunkRun, Tally, Task, Violation } from './tasks.ts';
import { program } from '../../harness/places.ts';

/** One worker thread; `module` is that of a mutant, or else the simulator as it is. */
export class SeedWorker {
  readonly #worker: Worker;
  #crash: Error | undefined;

  constructor(module = program('tests/simulation/campaign/worker.ts')) {
    // Runs allocate many short-lived objects. A large young generation avoids copying them.
    const resourceLimits = { maxYoungGenerationSizeMb: 64 };
    // Vitest's flags would resolve the packages to their sources.
    this.#worker = new Worker(module, { resourceLimits, execArgv: [] }).on('error', (error) => (this.#crash = error));
  }

  /** Runs seeds, and calls `violation` as soon as one fails. */
  run(task: SeedTask, violation?: (violation: Violation) => void): Promise<Tally> {
    return this.#execute(task, violation) as Promise<Tally>;
  }

  /** Plays a scenario; resolves with how it deviates from its script, if it does. */
  async scenario(text: string): Promise<string | undefined> {
    const { failure } = (await this.#execute({ kind: 'scenario', text })) as ShrunkRun;
    return failure;
  }

  shrink(seed: number, options: SeedOptions = {}): Promise<ShrunkRun> {
    return this.#execute({ kind: 'shrink', seed, ...options }) as Promise<ShrunkRun>;
  }

  #execute(task: Task, violation: (violation: Violation) => void = () => undefined): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#crash !== undefined) return reject(this.#crash);
      const onMessage = (message: Message) => {
        if (message.kind === 'violation') return violation(message.violation);
        this.#worker.off('message', onMessage).off('error', reject);
        resolve(message.result);
      };
      this.#worker.on('message', onMessage).on('error', reject);
      this.#worker.postMessage(task);
    });
  }

  close(): Promise<number> {
    return this.#worker.terminate();
  }
}

/** Processes the items with a concurrency of `size`. */
export async function share<T>(
  items: Iterable<T>,
  size: number,
  hand: (item: T, at: number) => Promise<void>,
): Promise<void> {
  const waiting = items[Symbol.iterator]();
  const work = async (_: unknown, at: number) => {
    for (let next = waiting.next(); next.done !== true; next = waiting.next()) await hand(next.value, at);
  };
  await Promise.all(Array.from({ length: size }, work));
}

type Kind = Pick<SeedTask, 'kind'>;

/** Seeds [from, from + count) in ranges, small enough that no worker idles at the end. */
export function* ranges(
  from: number,
  count: number,
  size: number,
  options: SeedOptions & Kind,
): Generator<SeedTask, void> {
  for (let at = from; at < from + count; at += size) {
    yield { from: at, to: Math.min(at + size, from + count), ...options };
  }
}

/** Yields tasks of all kinds with new seeds, until `hours` have passed. */
export function* nightly(
  hours: number,
  from = Math.floor(Date.now() / 1000),
  options: SeedOptions = {},
): Generator<SeedTask, void> {
  const end = performance.now() + hours * 3_600_000;
  for (let at = from, round = 0; performance.now() < end; round++) {
    yield { from: at, to: (at += 200), ...options };
    if (round % 10 === 4) yield { from: at, to: at + 1, ...options, tier: 'long' };
    if (round % 10 === 9) yield { kind: 'points', from: at, to: at + 1, ...options };
  }
}
