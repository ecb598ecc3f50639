// Schedulers order effects by assigning their delays. Each strategy finds different bugs: uniform random delays,
// priorities that change a few times (PCT), and short delays with a few long stalls.

import type { Random } from './random.ts';

/** Effects with a duration: bytes on the network, a step of a disk, a turn of the event loop. */
export type Activity = 'network' | 'disk' | 'turn' | 'client';

export interface Scheduler {
  readonly name: string;
  /** Milliseconds until an effect of this actor (a link, a disk) happens. */
  delay(actor: number, activity: Activity): number;
  /** Disables long stalls for the rest of the run. */
  endStalls?(): void;
}

/** The id under which the scheduler assigns delays to one direction of a link. */
export const linkActor = (from: number, to: number): number => 1000 + ((from & 0xff) << 8) + (to & 0xff);

/** Every effect takes one millisecond: for scenarios, where order is part of the script. */
export const steadyScheduler: Scheduler = {
  name: 'steady',
  delay: (_actor, activity) => (activity === 'turn' ? 0 : 1),
};

export function uniformScheduler(random: Random, maxMs: number): Scheduler {
  return {
    name: 'uniform',
    delay: (_actor, activity) => (activity === 'turn' ? random.below(2) : random.below(maxMs + 1)),
  };
}

/** Each actor has a priority that scales its delays. At `changes` random points, one priority is redrawn. */
export function priorityScheduler(random: Random, maxMs: number, changes: number, events: number): Scheduler {
  const levels = new Map<number, number>();
  const changeAt = new Set(Array.from({ length: changes }, () => random.below(events)));
  const scales = [1, 2, Math.max(3, maxMs >> 2), maxMs, maxMs * 4];
  let asked = 0;
  return {
    name: 'priority',
    endStalls: () => void scales.fill(maxMs, -1),
    delay(actor, activity) {
      const redraw = changeAt.has(asked++);
      let level = levels.get(actor);
      if (level === undefined || redraw) {
        level = random.below(scales.length);
        levels.set(actor, level);
      }
      return activity === 'turn' ? 0 : 1 + random.below(scales[level]);
    },
  };
}

/** All effects take 1 ms, except for a few long stalls. */
export function delayBoundedScheduler(random: Random, maxMs: number, delays: number, events: number): Scheduler {
  const late = new Set(Array.from({ length: delays }, () => random.below(events)));
  let asked = 0;
  return {
    name: 'delay-bounded',
    endStalls: () => late.clear(),
    delay(_actor, activity) {
      if (activity === 'turn') return 0;
      return late.has(asked++) ? maxMs * (1 + random.below(40)) : 1;
    },
  };
}

export function drawScheduler(random: Random, maxMs: number, events: number): Scheduler {
  switch (random.below(3)) {
    case 0:
      return uniformScheduler(random, maxMs);
    case 1:
      return priorityScheduler(random, maxMs, 2 + random.below(3), events);
    default:
      return delayBoundedScheduler(random, maxMs, 3 + random.below(8), events);
  }
}
