// Writes to a guest, and compares its tree with what was acknowledged. The record is on the host, which keeps its power.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../harness/random.ts';
import { until } from '../../harness/wait.ts';
import { WireError, body, op } from '../../harness/wire/wire.ts';
import type { Wire } from '../../harness/wire/wire.ts';

export class Ledger {
  readonly #random: Random;
  readonly #sent: Buffer[] = [];
  /** Indexes into `#sent` of the writes that were acknowledged or have been read. */
  readonly #committed = new Set<number>();

  constructor(random: Random) {
    this.#random = random;
  }

  get committed(): number {
    return this.#committed.size;
  }

  /** Starts 16 writers. After `count` replies it runs `event`, and they go on until that is over. */
  async writeThrough(wire: Wire, count: number, event: () => Promise<unknown>, pauseMs = 0): Promise<void> {
    const target = this.committed + count;
    const failures: unknown[] = [];
    const writers = Array.from({ length: 16 }, () =>
      this.#write(wire, pauseMs).catch((error: unknown) => failures.push(error)),
    );
    await until(() => this.committed >= target || failures.length > 0, { timeoutMs: Infinity });
    if (failures.length > 0) throw failures[0];
    await event();
    wire.drop();
    await Promise.all(writers);
    for (const failure of failures) if (failure instanceof WireError) throw failure;
  }

  async #write(wire: Wire, pauseMs: number): Promise<never> {
    for (;;) {
      // Most records share a sector with their neighbors, and some span many.
      const value = randomBytes(1 + this.#random.below(this.#random.chance(0.03) ? 40_000 : 600));
      const index = this.#sent.push(value) - 1;
      await wire.call(op.create, body.create(`/n${index}`, value));
      this.#committed.add(index);
      await sleep(pauseMs);
    }
  }

  /** Reads every node. A write without a reply may be missing, but must not have other data. */
  async check(wire: Wire): Promise<{ lost: number; corrupt: number }> {
    const result = { lost: 0, corrupt: 0 };
    const names = new Set((await wire.call(op.getChildren, body.pathWatch('/'))).names());
    const read = async (value: Buffer, index: number): Promise<void> => {
      if (names.has(`n${index}`)) {
        this.#committed.add(index);
        if (!(await wire.call(op.getData, body.pathWatch(`/n${index}`))).bytes()?.equals(value)) result.corrupt += 1;
      } else if (this.#committed.has(index)) result.lost += 1;
    };
    await Promise.all(this.#sent.map(read));
    return result;
  }
}
