// A lesson is a scenario in parts, with a text before each part. The user starts every part by hand.
//
// Whatever a text claims about the run is an `expect` in the statements that come before it, so a lesson that is no longer true
// fails its test.

import type { Row } from '../../strings/table.ts';

/** English and Chinese. Words between backticks are code, and words between two stars are bold. */
export type Words = Row<string>;

export interface Step {
  /** Lesson text that explains the simulation's current state and the next step. */
  readonly text: Words;
  readonly button: Words;
  /** The scenario statements that run when the user starts this lesson step. */
  readonly does: string;
}

export interface Lesson {
  /** The lesson's name in URLs. */
  readonly id: string;
  readonly title: Words;
  /** Setup statements, which run before the lesson is shown. */
  readonly start: string;
  /** A diagram to show between the servers and their logs. */
  readonly diagram?: 'ballots' | 'lock' | 'work';
  readonly steps: readonly Step[];
  /** The text shown after the lesson's last step. */
  readonly close: Words;
}

/** The scenario of a lesson's start and its first steps. */
export const scenarioOf = ({ start, steps }: Lesson, count: number): string =>
  [start, ...steps.slice(0, count).map(({ does }) => does)].join('\n');
