// Steers `run.pick` in the runs of a named race, so that each option comes up. Their combinations are left to the seed.

export class Variants {
  readonly race: string;
  /** How often each option was taken. A pick is known by its position in the run, and by its number of options. */
  readonly #counts = new Map<string, number[]>();

  constructor(race: string) {
    this.race = race;
  }

  get areAllPlayed(): boolean {
    return [...this.#counts.values()].every((counts) => !counts.includes(0));
  }

  /** Returns the index of an option that has not come up yet, or else `drawn`. */
  choose(position: number, options: number, drawn: number): number {
    const key = `${position} ${options}`;
    const counts = this.#counts.get(key) ?? Array<number>(options).fill(0);
    const index = counts[drawn] > 0 && counts.includes(0) ? counts.indexOf(0) : drawn;
    this.#counts.set(key, counts.with(index, counts[index] + 1));
    return index;
  }
}
