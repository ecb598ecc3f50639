// The name service of one process, behind the resolver that real servers use.

import { NameResolver } from '@corral/protocol';
import type { NameCallback } from '@corral/protocol';
import type { EventQueue } from '../events.ts';

export class SimNames {
  /**
   * Once set, lookups fail after this time for the rest of the process's life, so the liveness checks run during the outage.
   * A name that the process has never asked for still resolves: nothing could stand in for it.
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
