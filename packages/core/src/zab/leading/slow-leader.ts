// Decides when a leader hands over because its own log holds back a quorum of followers.

import type { Zxid } from '@corral/protocol';
import { pendingBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';

export class SlowLeader {
  readonly #parts: RoleParts;
  /** A commit that waits only for the local log. */
  #held: { readonly zxid: Zxid; readonly since: number } | undefined;

  constructor(parts: RoleParts) {
    this.#parts = parts;
  }

  /** `acknowledged`: the last proposal that a quorum has logged. */
  check(acknowledged: Zxid): void {
    const { local, app } = this.#parts;
    const { history, now, options } = local;
    if (this.#held !== undefined && this.#held.zxid > history.committed) {
      if (now - this.#held.since < options.tickMs) return;
      const reason = `the log of this leader has held back a quorum for over ${options.tickMs} ms (tickTime)`;
      return app.beginHandOver(reason, 'another');
    }
    let bytes = 0;
    for (let i = history.indexAfter(history.committed), end = history.indexAfter(acknowledged); i < end; i++)
      bytes += history.at(i)!.payload.length;
    // Followers that are only a batch ahead have disks as slow as this one, and would lead no better.
    this.#held = bytes > pendingBytesMax(options) / 2 ? { zxid: acknowledged, since: now } : undefined;
  }
}
