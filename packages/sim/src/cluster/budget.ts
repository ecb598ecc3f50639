// The production disk budget with the limit `diskBudgetBytes`. The checkers see each append that it has delayed.

import { DiskBudget } from '@corral/core';
import type { BudgetParts, Task } from '@corral/core';
import { checkResumedAppend } from '../checkers/append-room.ts';
import type { SimDisk } from '../disk/disk.ts';
import { usageOf } from './storage.ts';
import type { World } from './world.ts';

type Parts = Pick<BudgetParts, 'disk' | 'time' | 'requestSnapshot' | 'treeBytes'>;

interface Owner {
  readonly sid: number;
  readonly isAlive: boolean;
}

export class SimBudget extends DiskBudget {
  readonly #world: World;
  readonly #owner: Owner;
  readonly #time: Parts['time'];
  /** The result of the last survey. The server cannot know what another program has taken since. */
  readonly #measured: { freeBytes: number };

  constructor(world: World, owner: Owner, files: SimDisk, parts: Parts) {
    const { keepSnapshots, diskBudgetBytes: bytesMax, syncLimitMs } = world.knobs;
    const keep = Math.max(1, keepSnapshots);
    const measured = { freeBytes: Infinity };
    super({
      ...parts,
      jitter: 0,
      syncLimitMs,
      policy: () => ({ keep, keepMin: 1, retainMs: Infinity, bytesMax, paceBytes: bytesMax, logBytesMin: 256 }),
      survey: (done) =>
        parts.disk.storage.pause(() => {
          measured.freeBytes = files.freeBytes;
          done(undefined, usageOf(files));
        }),
      report: () => undefined,
    });
    this.#world = world;
    this.#owner = owner;
    this.#time = parts.time;
    this.#measured = measured;
  }

  override beforeAppend(bytes: number): Task | undefined {
    const delay = super.beforeAppend(bytes);
    if (delay === undefined) return undefined;
    const since = this.#time.moment().now;
    const freeBefore = this.#measured.freeBytes;
    return (done) =>
      delay((error) => {
        if (this.#owner.isAlive) this.#resumed(bytes, freeBefore, since);
        done(error);
      });
  }

  #resumed(bytes: number, freeBefore: number, since: number): void {
    const { auditor, knobs } = this.#world;
    checkResumedAppend(auditor.ghost, this.#owner.sid, knobs.syncLimitMs, {
      bytes,
      freeBefore,
      freeAfter: this.#measured.freeBytes,
      waitedMs: this.#time.moment().now - since,
      isMakingRoom: !this.isIdle,
    });
  }
}
