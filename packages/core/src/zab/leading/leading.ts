// The leader as its own parts see it: admission, discovery and synchronisation.

import type { LearnerProgress } from './learner-progress.ts';
import type { Known } from '../member-state.ts';

/** The leader as its own parts see it. */
export interface Leading {
  readonly known: Known;
  /** By connection. */
  readonly learners: ReadonlyMap<number, LearnerProgress>;
  /** Whether a quorum has this leader's history. */
  readonly isServing: boolean;
  /** Ends the connection to a learner. */
  drop(learner: LearnerProgress, reason: string): void;
  /** A quorum has initLimit from now on to get through the next phase. */
  restartClock(): void;
}

/** The introduction of a learner. */
export interface Greeting {
  readonly sid: number;
  readonly accepted: number;
  readonly configVersion: number;
  readonly isObserver: boolean;
}
