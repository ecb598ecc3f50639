// Messages between a campaign and its workers: tasks one way, results the other.

import type { Mark, SeedOptions } from '@corral/sim';
import type { Call } from './calls.ts';

/** Runs seeds from `from` to before `to`; `points` runs each again for each operation of a disk. */
export interface SeedTask extends SeedOptions {
  readonly kind?: 'range' | 'points';
  readonly from: number;
  readonly to: number;
  readonly stopsAtFirst?: boolean;
}

export type Task =
  | SeedTask
  | { readonly kind: 'scenario'; readonly text: string }
  | ({ readonly kind: 'shrink'; readonly seed: number } & SeedOptions);

/** A run that broke a rule. */
export interface Violation {
  readonly seed: number;
  readonly options: SeedOptions;
  readonly verdict: string;
  readonly message: string;
  /** The command that runs it again. */
  readonly again: string;
}

/** The first run of a worker to reach some coverage point. */
export interface First {
  readonly seed: number;
  readonly marks: readonly Mark[];
}

/** Results of some runs. */
export interface Tally {
  readonly runs: number;
  readonly found: readonly Violation[];
  /** Number of runs that reached each coverage point. */
  readonly marks: ReadonlyMap<Mark, number>;
  readonly firsts: readonly First[];
  readonly calls: readonly Call[];
}

export interface ShrunkRun {
  readonly shrunk?: { readonly rule: string; readonly steps: number; readonly text: string } | undefined;
  /** The error that prevented shrinking. */
  readonly failure?: string | undefined;
}

/** Messages of a worker: violations as they come, and then the result. */
export type Message =
  | { readonly kind: 'violation'; readonly violation: Violation }
  | { readonly kind: 'done'; readonly result: unknown };
