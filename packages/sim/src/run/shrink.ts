// Shrinks a failing run: removes steps, servers and clients, simplifies knobs and ends earlier, as long as the same
// invariant is violated.

import { needsOf } from '../plan/procedure-knobs.ts';
import { plainRunKnobs } from '../plan/run-knobs.ts';
import type { RunKnobs } from '../plan/run-knobs.ts';
import type { RunReport } from './random-run.ts';
import { reproduction, runSeed } from './seed.ts';
import type { SeedOptions } from './seed.ts';

export interface Shrunk {
  readonly seed: number;
  readonly options: SeedOptions;
  readonly report: RunReport;
  /** Number of runs that shrinking took. */
  readonly runs: number;
}

type Overrides = Partial<Record<keyof RunKnobs, number>>;

const runsMax = 400;
/** Knobs that are not reset to their defaults, because the planned steps depend on the run's length. */
const fixed = new Set<string>(['events', 'endAt']);

/** Minimizes a failing run while it violates the same invariant. Returns undefined if the run passes. */
export function shrink(seed: number, options: SeedOptions = {}): Shrunk | undefined {
  const report = runSeed(seed, options);
  return report.verdict === 'pass' ? undefined : new Shrinker(seed, options, report).shrink();
}

class Shrinker {
  readonly #seed: number;
  readonly #options: SeedOptions;
  #report: RunReport;
  #only: readonly string[];
  #knobs: Overrides = {};
  #runs = 1;

  constructor(seed: number, options: SeedOptions, report: RunReport) {
    this.#seed = seed;
    this.#options = options;
    this.#report = report;
    this.#only = report.steps.map(({ id }) => id);
  }

  shrink(): Shrunk {
    for (let before = ''; before !== this.#state && this.#runs < runsMax;) {
      before = this.#state;
      this.#dropSteps();
      this.#makePlain();
      this.#endEarlier();
    }
    const options = this.#with(this.#knobs, this.#only);
    return { seed: this.#seed, options, report: this.#report, runs: this.#runs };
  }

  get #state(): string {
    return reproduction(this.#seed, this.#with(this.#knobs, this.#only));
  }

  #with(knobs: Overrides, only: readonly string[]): SeedOptions {
    const changed = Object.entries(knobs).map(([name, value]) => `${name}=${value}`);
    const { tier, knobs: given = '' } = this.#options;
    return { ...(tier && { tier }), only, knobs: [...(given === '' ? [] : [given]), ...changed].join(',') };
  }

  /** Tries a smaller run. Adopts it and returns true if it violates the same invariant. */
  #isEnough(knobs: Overrides, only: readonly string[]): boolean {
    if (this.#runs >= runsMax) return false;
    this.#runs++;
    const report = runSeed(this.#seed, this.#with(knobs, only));
    if (report.verdict !== this.#report.verdict) return false;
    this.#report = report;
    this.#knobs = knobs;
    const happened = new Set(report.steps.map(({ id }) => id));
    this.#only = only.filter((id) => happened.has(id));
    return true;
  }

  /** Tries to remove steps in ever smaller chunks, down to single steps. */
  #dropSteps(): void {
    for (let size = this.#only.length; size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let at = 0; at < this.#only.length;) {
        const rest = [...this.#only.slice(0, at), ...this.#only.slice(at + size)];
        if (!this.#isEnough(this.#knobs, rest)) at += size;
      }
    }
  }

  #makePlain(): void {
    for (const [name, plain] of Object.entries(plainRunKnobs) as [keyof RunKnobs, number][]) {
      const value = this.#report.knobs[name];
      // Skip knobs that are at their default or must not change, and never raise `voters` to its default.
      if (value === plain || fixed.has(name) || (name === 'voters' && value < plain)) continue;
      if (Object.hasOwn(needsOf(this.#report.knobs.procedure), name)) continue;
      this.#isEnough({ ...this.#knobs, [name]: plain }, this.#only);
    }
  }

  #endEarlier(): void {
    for (;;) {
      const { endAt, events } = this.#report.knobs;
      const half = Math.floor((endAt > 0 ? endAt : Math.min(events, this.#report.events)) / 2);
      if (half < 10 || !this.#isEnough({ ...this.#knobs, endAt: half }, this.#only)) return;
    }
  }
}

/** Formats a minimized run: its failure, its remaining steps and the command that reproduces it. */
export function reportShrunk({ seed, options, report, runs }: Shrunk): string {
  const { knobs, steps, scheduler, message } = report;
  const special = (Object.keys(plainRunKnobs) as (keyof RunKnobs)[])
    .filter((name) => !fixed.has(name) && name !== 'voters' && knobs[name] !== plainRunKnobs[name])
    .map((name) => `${name}=${knobs[name]}`);
  return [
    `seed ${seed}, shrunk in ${runs} runs: ${message}`,
    `  ${knobs.voters} voters, ${scheduler} order${special.length === 0 ? '' : `, ${special.join(', ')}`}`,
    ...steps.map(({ at, what }) => `  ${String(at).padStart(6)} ms  ${what}`),
    `  ${reproduction(seed, options)}`,
  ].join('\n');
}
