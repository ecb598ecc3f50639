// Counts the coverage points that a campaign reaches, and keeps the first runs that reach them.

import { marks } from '@corral/sim';
import type { Mark } from '@corral/sim';
import type { First, Tally } from './tasks.ts';

/** A campaign with at least this many small runs must reach every coverage point. */
const enough = 5000;

export class Coverage {
  readonly #counts = new Map<Mark, number>(marks.map((mark) => [mark, 0]));
  readonly #firsts: First[] = [];

  /** Adds the results of a worker. */
  add({ marks: met, firsts }: Tally): void {
    for (const [mark, count] of met) this.#counts.set(mark, this.#counts.get(mark)! + count);
    // Only runs that reach a rare point are candidates for the corpus.
    this.#firsts.push(...firsts.filter((run) => run.marks.some((mark) => this.#counts.get(mark)! < 10)));
  }

  get missed(): Mark[] {
    return marks.filter((mark) => this.#counts.get(mark) === 0);
  }

  isIncomplete(runs: number): boolean {
    return runs >= enough && this.missed.length > 0;
  }

  summary(): string {
    const { missed } = this;
    const line = `${marks.length - missed.length} of ${marks.length} coverage points reached`;
    if (missed.length > 10) return `${line}; --marks lists them`;
    return missed.length === 0 ? line : `${line}; never: ${missed.join('; ')}`;
  }

  /** All coverage points, the rarest first. */
  table(): string {
    const rows = [...this.#counts].sort(([, a], [, b]) => a - b);
    return rows.map(([mark, count]) => `${String(count).padStart(8)}  ${mark}`).join('\n');
  }

  /** A greedy set cover: a few seeds that together reach every point that the campaign reached. */
  corpus(): number[] {
    const open = new Set(marks.filter((mark) => this.#counts.get(mark)! > 0));
    const chosen: number[] = [];
    while (open.size > 0) {
      const added = ({ marks: met }: First) => met.filter((mark) => open.has(mark));
      const best = this.#firsts.reduce((a, b) => (added(b).length > added(a).length ? b : a));
      if (added(best).length === 0) break;
      chosen.push(best.seed);
      for (const mark of best.marks) open.delete(mark);
    }
    return chosen.sort((a, b) => a - b);
  }
}
