// Hands seeds to a worker thread.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { asset, program } from '../harness/places.ts';
import { MutantLab } from '../simulation/mutants/mutant.ts';
import { variableSizes } from './run/sizes.ts';
import type { Explored } from './run/explore.ts';

export interface Task {
  readonly scenario: string;
  /** Only this race of the scenario is played, without events. */
  readonly race?: string | undefined;
  /** If true, only the first variant of the race is played. */
  readonly isSample?: boolean;
  readonly seed: number;
}

export const mutantPatches = asset('tests/interleaving/mutants');

export class Explorer implements AsyncDisposable {
  readonly #lab: MutantLab;
  readonly #mutants: readonly string[];
  #bundle: string | undefined;
  #worker: Worker | undefined;

  /** With `mutant`, the libraries have the defect of that patch. */
  constructor(mutant?: string, patches = mutantPatches) {
    this.#lab = new MutantLab(program('tests/interleaving/worker.ts'), patches, [variableSizes]);
    this.#mutants = mutant === undefined ? [] : [mutant];
  }

  /** One task at a time. */
  async explore(task: Task): Promise<Explored> {
    this.#bundle ??= await this.#lab.make(...this.#mutants);
    // Vitest's flags would resolve the packages to their sources.
    this.#worker ??= new Worker(this.#bundle, { execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 96 } });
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
    this.#lab.close();
  }
}

export const replayCommand = ({ scenario, race, seed }: Task): string =>
  `npm run interleave -- --scenario ${scenario}${race === undefined ? '' : ` --race "${race}"`} --seed ${seed} --trace`;
