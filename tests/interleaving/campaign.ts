// Hands seeds to a worker thread.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { program } from '../harness/places.ts';
import type { Explored } from './run/explore.ts';

export interface Task {
  readonly scenario: string;
  readonly seed: number;
}

export const workerProgram = program('tests/interleaving/worker.ts');

export class Explorer implements AsyncDisposable {
  readonly #module: string;
  #worker: Worker | undefined;

  /** `module` is the worker's program, or a mutant of it. */
  constructor(module = workerProgram) {
    this.#module = module;
  }

  /** One task at a time. */
  async explore(task: Task): Promise<Explored> {
    // Vitest's flags would resolve the packages to their sources.
    this.#worker ??= new Worker(this.#module, { execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 96 } });
    this.#worker.postMessage(task);
    try {
      const [explored] = (await once(this.#worker, 'message')) as [Explored];
      return explored;
    } catch (error) {
      this.#worker = undefined;
      return { runs: 1, broken: 'the process survives', events: [], trace: [String(error)] };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker?.terminate();
  }
}

export const replayCommand = ({ scenario, seed }: Task): string =>
  `npm run interleave -- --scenario ${scenario} --seed ${seed} --trace`;
