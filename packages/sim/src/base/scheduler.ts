// Schedulers order network, disk and event loop steps by assigning their delays. Each strategy finds different bugs:
// uniform random delays, priorities that change a few times (PCT), and short delays with a few long stalls.

import type { Random } from './random.ts';

/** Kinds of activity that take simulated time, such as a network delivery, disk operation or event loop turn. */
export type Activity = 'network' | 'disk' | 'turn' | 'client';

export interface Scheduler {
  readonly name: string;
  /** The delay in milliseconds of the next `activity` of `actor`, such as a link's delivery or a disk's write. */
  delay(actor: number, activity: Activity): number;
  /** Disables long stalls for the rest of the run. */
  endStalls?(): void;
}

/** The id under which the scheduler assigns delays to one direction of a link. */
export const linkActor = (from: number, to: number): number => 1000 + ((from & 0xff) << 8) + (to & 0xff);

/** Gives network and disk operations a fixed delay of 1 ms, so that a scenario's script controls their order. */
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

/** A scheduler under which each network or disk operation takes 1 ms, except for a few long stalls. */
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
