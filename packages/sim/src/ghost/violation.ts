// An invariant violation. The invariants are numbered as in ../../README.md.

/** A violated invariant. It stops the simulation, and the run's seed reproduces it. */
export class Violation extends Error {
  override readonly name = 'Violation';
  readonly invariant: number;
  readonly title: string;

  constructor(invariant: number, title: string, facts: string) {
    super(`invariant ${invariant} (${title}): ${facts}`);
    this.invariant = invariant;
    this.title = title;
  }
}

export type Report = (violation: Violation) => void;
