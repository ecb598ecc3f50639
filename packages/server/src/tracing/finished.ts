// A request that has finished on this server, and the moments of its way: what the slow-request log and the spans are made of.
// All times are milliseconds on the monotonic clock of this process.

import type { AppliedWrite, ZabNode } from '@corral/core';
import type { SessionId, SpanIds, Zxid } from '@corral/protocol';

/** Why a request is traced. */
export type Reason = 'rate' | 'client' | 'slow';

/** Holds no data of the request, so it is small whatever the client sent. */
export interface Finished {
  readonly opcode: number;
  /** Undefined for a transaction whose client is connected to another server. */
  readonly client: { readonly address: string; readonly session: SessionId | undefined } | undefined;
  readonly xid: number;
  readonly path: string | undefined;
  /** Error code, 0 for success. */
  readonly code: number;
  /** Undefined for a read. */
  readonly header: AppliedWrite['header'] | undefined;
  /** The span that the client has named. */
  readonly context: SpanIds | undefined;
  readonly receivedAt: number;
  /** When it was prepared or forwarded; 0 if that was not measured. */
  readonly admittedAt: number;
  /** 0 unless this server prepared it. */
  readonly preparedAt: number;
  /** When it was read from the tree or applied to it, and when that was done. */
  readonly beganAt: number;
  readonly endedAt: number;
  /** When the reply was handed to the socket. */
  readonly repliedAt: number;
}

/** The steps of a transaction as this server saw them. A step that it has not seen, or has forgotten, is undefined. */
export interface Replication {
  /** When the leader sent the proposal, or when a learner received it. */
  readonly proposedAt: number | undefined;
  readonly append: Append | undefined;
  /** The leader knows of every member's acceptance, a follower only of its own. */
  readonly accepted: readonly { readonly sid: number; readonly now: number }[];
  readonly decidedAt: number | undefined;
}

/** One batch that was written to the log and made durable. */
interface Append {
  readonly first: Zxid;
  readonly count: number;
  readonly beganAt: number;
  readonly endedAt: number;
}

const appendsKept = 2048;

/** Tells afterwards how a transaction fared, from what is remembered per batch. So no request pays for being watched. */
export class ReplicationHistory {
  readonly #appends: Append[] = [];
  readonly #zab: () => ZabNode | undefined;

  constructor(zab: () => ZabNode | undefined) {
    this.#zab = zab;
  }

  appended(append: Append): void {
    if (this.#appends.push(append) >= 2 * appendsKept) this.#appends.splice(0, appendsKept);
  }

  /** Whether the log here has got as far as this transaction. A leader may decide before it has. */
  isDurable(zxid: Zxid): boolean {
    const last = this.#appends.at(-1);
    return last !== undefined && zxid < last.first + last.count;
  }

  of(zxid: Zxid): Replication {
    const steps = this.#zab()?.known.trace.stepsOf(zxid) ?? [];
    const append = this.#appends.findLast(({ first }) => first <= zxid);
    return {
      proposedAt: steps.find(({ step }) => step === 'proposed')?.now,
      append: append !== undefined && zxid < append.first + append.count ? append : undefined,
      accepted: steps.filter(({ step }) => step === 'accepted'),
      decidedAt: steps.find(({ step }) => step === 'decided')?.now,
    };
  }
}
