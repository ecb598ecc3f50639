// Effects that the session machine asks for, in order, until its host takes them.

import type { Liveness } from './liveness.ts';
import type { Effect } from './session-events.ts';

export class EffectQueue {
  readonly #liveness: Liveness;
  #effects: Effect[] = [];

  constructor(liveness: Liveness) {
    this.#liveness = liveness;
  }

  add(effect: Effect): void {
    this.#effects.push(effect);
  }

  /** Everything that is sent is a sign of life as well. */
  send(link: number, bytes: Uint8Array, now: number): void {
    this.#liveness.sent(now);
    this.#effects.push({ kind: 'send', link, bytes });
  }

  /** Leaves a link. With a cause, the host answers with `broken`, because it knows whether the round is over. */
  hangUp(link: number, cause: Error | null): void {
    this.#effects.push({ kind: 'hangUp', link, cause });
  }

  take(): Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
