// The scheduler of scenarios: each network or disk operation takes 1 ms unless the script slows it down.

import { linkActor } from '../base/scheduler.ts';
import type { Activity, Scheduler } from '../base/scheduler.ts';

export class ScenarioScheduler implements Scheduler {
  readonly name = 'scenario';
  readonly #disks = new Map<number, number>();
  readonly #links = new Map<number, number>();

  delay(actor: number, activity: Activity): number {
    if (activity === 'turn') return 0;
    const slow = activity === 'disk' ? this.#disks : this.#links;
    return slow.get(actor) ?? 1;
  }

  slowDisk(sid: number, ms: number): void {
    this.#disks.set(sid, ms);
  }

  /** Milliseconds that an operation of this disk takes. */
  diskMs(sid: number): number {
    return this.delay(sid, 'disk');
  }

  slowLink(from: number, to: number, ms: number): void {
    this.#links.set(linkActor(from, to), ms);
  }

  heal(): void {
    this.#disks.clear();
    this.#links.clear();
  }
}
