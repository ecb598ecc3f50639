// Tracks a member's pending disk operations other than log appends. Operations are numbered and complete in order, so
// one completion implies all earlier ones. A result is recorded in any role, but its continuation runs only in the role
// that requested it.

import type { DiskOp } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';

interface PendingOp {
  /** Updates in-memory state when the disk operation completes, even if the server's role has changed. */
  readonly record: () => void;
  /** Runs when the disk operation is durable, unless the server's role has changed since it was requested. */
  readonly then: () => void;
}

export class DiskOps {
  /** Sequence number of the last completed disk operation; all earlier ones are complete too. Never decreases. */
  durable: DiskOp = 0;
  #last: DiskOp = 0;
  /** Incremented at each role change, so that disk callbacks of a former role are ignored. */
  #role = 0;
  readonly #pending = new Map<DiskOp, PendingOp>();
  readonly #whenLogged: (() => void)[] = [];

  /** Cancels the previous role's pending callbacks for disk operations. */
  roleChanged(): void {
    this.#role++;
  }

  /** Wraps a callback so that it does nothing once the current role has ended. */
  inThisRole(then: () => void): () => void {
    const role = this.#role;
    return () => {
      if (role === this.#role) then();
    };
  }

  /** Allocates the disk operation number for a log append. `LogBatches` tracks its completion. */
  next(): DiskOp {
    return ++this.#last;
  }

  start(record: () => void, then: () => void = nothing): DiskOp {
    this.#pending.set(++this.#last, { record, then: this.inThisRole(then) });
    return this.#last;
  }

  get areDone(): boolean {
    return this.#pending.size === 0;
  }

  finished(op: DiskOp): void {
    invariant(op > this.durable, 'disk operations complete once, in order', { op, durable: this.durable });
    invariant(op <= this.#last, 'only requested disk operations complete', { op, asked: this.#last });
    this.durable = op;
    const pending = this.#pending.get(op);
    this.#pending.delete(op);
    pending?.record();
    pending?.then();
  }

  /** Calls `then` the next time that all log appends are durable. */
  whenLogged(then: () => void): void {
    this.#whenLogged.push(this.inThisRole(then));
  }

  logged(): void {
    for (const then of this.#whenLogged.splice(0)) then();
  }
}

const nothing = (): void => undefined;
