// Simulated DNS for one process, under the production resolver.

import { NameResolver } from '@corral/protocol';
import type { NameCallback } from '@corral/protocol';
import type { EventQueue } from '../events.ts';

export class SimNames {
  /**
   * Once set, lookups fail after this delay until the process ends, so the liveness checks run during the outage. The
   * first lookup of a name still succeeds, because there is no cached address to fall back on.
   */
  failsAfterMs: number | undefined;
  readonly resolver: NameResolver;
  readonly #asked = new Set<string>();

  constructor(queue: EventQueue) {
    const lookup = (name: string, done: NameCallback): void => {
      if (this.failsAfterMs !== undefined && this.#asked.has(name))
        return void queue.after(this.failsAfterMs, () => done({ addresses: [] }));
      this.#asked.add(name);
      done({ addresses: [name] });
    };
    const after = (ms: number, task: () => void): (() => void) => {
      const event = queue.after(ms, task);
      return () => event.cancel();
    };
    this.resolver = new NameResolver({ lookup, after });
  }
}
