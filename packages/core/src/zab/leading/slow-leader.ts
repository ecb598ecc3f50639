// Decides when a leader hands over because its own log holds back a quorum of followers.

import type { Zxid } from '@corral/protocol';
import { pendingBytesMax } from '../queue-limits.ts';
import type { RoleParts } from '../role-parts.ts';

/** The checksum, length and end mark of a log record. */
const recordFrameBytes = 13;

export class SlowLeader {
  readonly #parts: RoleParts;
  /** A proposal that a quorum has logged far ahead of the local log. */
  #ahead: { readonly zxid: Zxid; readonly since: number } | undefined;

  constructor(parts: RoleParts) {
    this.#parts = parts;
  }

  /** `acknowledged`: the last proposal that a quorum has logged. */
  check(acknowledged: Zxid): void {
    const { local, app, disk } = this.#parts;
    const { history, now, options } = local;
    const { firstPending, pendingBytes } = disk.batches;
    if (this.#ahead !== undefined && this.#ahead.zxid >= firstPending) {
      if (now - this.#ahead.since < options.tickMs || acknowledged <= history.committed) return;
      const reason = `the log of this leader has held back a quorum, and is over ${options.tickMs} ms (tickTime) behind it`;
      return app.beginHandOver(reason, 'another');
    }
    // Followers that are only a batch ahead have disks as slow as this one, and would lead no better.
    let excess = pendingBytes - pendingBytesMax(options) / 2;
    for (let i = history.indexAfter(acknowledged); i < history.length && excess > 0; i++)
      excess -= history.at(i)!.payload.length + recordFrameBytes;
    this.#ahead = excess > 0 ? { zxid: acknowledged, since: now } : undefined;
  }
}
