// Remembers the latest plans, so that a conflict can name the nodes that have changed. A plan's id is only a hash.

import { createHash } from 'node:crypto';
import { ProblemError } from '@corral/api';
import { inTurns, listText } from '@corral/history';
import type { Plan, Step } from '@corral/history';

const plansMax = 8;

const existingOf = ({ steps }: Plan): Step[] => steps.filter(({ op }) => op !== 'create' && op !== 'advanceSequence');

/** A deleted node shows in its parent's number of children. */
const fingerprint = ({ path, before }: Step): number =>
  createHash('sha256')
    .update(`${before?.mzxid} ${before?.aversion} ${before?.children} ${path}`)
    .digest()
    .readInt32BE();

export class ShownPlans {
  /** By plan id, oldest first. */
  readonly #fingerprints = new Map<string, readonly number[]>();

  async remember(plan: Plan): Promise<void> {
    const fingerprints: number[] = [];
    await inTurns(existingOf(plan), (step) => void fingerprints.push(fingerprint(step)));
    this.#fingerprints.delete(plan.id);
    this.#fingerprints.set(plan.id, fingerprints);
    for (const id of [...this.#fingerprints.keys()].slice(0, -plansMax)) this.#fingerprints.delete(id);
  }

  /** Names only nodes of `current`, which was read with this caller's permissions. */
  async conflict(shownId: string, current: Plan, verb: 'written' | 'restored'): Promise<ProblemError> {
    const [shown, changed] = [new Set(this.#fingerprints.get(shownId)), new Set<string>()];
    if (this.#fingerprints.has(shownId))
      await inTurns(existingOf(current), (step) => {
        if (!shown.has(fingerprint(step))) changed.add(step.path);
      });
    const names = changed.size === 0 ? '' : ` (${listText([...changed])})`;
    return new ProblemError(
      'Conflict',
      `nodes have changed since the plan${names}, so nothing was ${verb}; plan again, and if this repeats, stop the client that writes them`,
    );
  }
}
