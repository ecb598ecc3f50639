// Ranks seeds by their likeness to one run, without running them. A change in timing alters a run, but not the knobs and
// faults that its seed draws, so a defect that one seed used to find is soon found by a similar one.

import { Random } from '../base/random.ts';
import { drawPlan } from '../plan/plan.ts';
import { drawRunKnobs, plainRunKnobs } from '../plan/run-knobs.ts';
import type { RunKnobs } from '../plan/run-knobs.ts';

const isWorkload = (trait: string): boolean => /^(procedure|drill)/.test(trait);

function traitsOf(seed: number): string[] {
  const random = new Random(seed).stream('run');
  const knobs = drawRunKnobs(random.stream('knobs'), 'small');
  const changed = (Object.keys(knobs) as (keyof RunKnobs)[]).filter((name) => knobs[name] !== plainRunKnobs[name]);
  const kinds = new Set(drawPlan(random.stream('plan'), knobs).map(({ kind }) => kind));
  return [...changed.map((name) => (isWorkload(name) ? `${name}=${knobs[name]}` : name)), ...kinds];
}

/** Returns a function that orders the seeds from 1 to `count`. A shared trait counts by its rarity. */
export function similarSeeds(count: number): (like: number) => number[] {
  const seeds = Array.from({ length: count }, (_, i) => i + 1);
  const holders = new Map<string, number[]>();
  for (const seed of seeds)
    for (const trait of traitsOf(seed)) (holders.get(trait) ?? holders.set(trait, []).get(trait)!).push(seed);
  return (like) => {
    const scores = new Float64Array(count + 1);
    for (const trait of traitsOf(like)) {
      const sharing = holders.get(trait) ?? [];
      const weight = (isWorkload(trait) ? 3 : 1) * Math.log(count / sharing.length);
      for (const seed of sharing) scores[seed] += weight;
    }
    return seeds.toSorted((a, b) => scores[b] - scores[a]);
  };
}
