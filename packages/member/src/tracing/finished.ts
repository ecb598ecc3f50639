// The timestamps of a finished request, from which the slow-request log and the spans are built. All times are
// monotonic milliseconds.

import type { AppliedWrite, ZabNode } from '@corral/core';
import type { SessionId, SpanIds, Zxid } from '@corral/protocol';

/** Why a request is traced. */
export type Reason = 'rate' | 'client' | 'slow';

/** Metadata and timestamps of a finished request. It holds no znode data, so it stays small. */
export interface Finished {
  readonly opcode: number;
  /** The client that sent the request; undefined if it is connected to another server. */
  readonly client: { readonly address: string; readonly session: SessionId | undefined } | undefined;
  readonly xid: number;
  readonly path: string | undefined;
  /** Error code, 0 for success. */
  readonly code: number;
  /** The transaction header of a write; undefined for a read. */
  readonly header: AppliedWrite['header'] | undefined;
  /** The parent span sent by the client. */
  readonly context: SpanIds | undefined;
  readonly receivedAt: number;
  /** When the request was prepared or forwarded to the leader; 0 if not measured. */
  readonly admittedAt: number;
  /** When this server turned the request into a transaction; 0 if it did not. */
  readonly preparedAt: number;
  /** Start and end of the read from the tree, or of applying the write. */
  readonly beganAt: number;
  readonly endedAt: number;
  /** When the reply was handed to the socket. */
  readonly repliedAt: number;
}

/** Replication timestamps on this server. Each is undefined if it was not observed or is no longer retained. */
export interface Replication {
  /** When the leader sent the proposal, or when a learner received it. */
  readonly proposedAt: number | undefined;
  readonly append: Append | undefined;
  /** When each server acknowledged the proposal. The leader records every voter; a follower only itself. */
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

/** Reconstructs a transaction's timeline from per-batch records, so that untraced requests cost nothing. */
export class ReplicationHistory {
  readonly #appends: Append[] = [];
  readonly #zab: () => ZabNode | undefined;

  constructor(zab: () => ZabNode | undefined) {
    this.#zab = zab;
  }

  appended(append: Append): void {
    if (this.#appends.push(append) >= 2 * appendsKept) this.#appends.splice(0, appendsKept);
  }

  /** True once the transaction is in the local log. A leader may commit before its own fsync finishes. */
  isDurable(zxid: Zxid): boolean {
    const last = this.#appends.at(-1);
    return last !== undefined && zxid < last.first + last.count;
  }

  of(zxid: Zxid): Replication {
    const steps = this.#zab()?.local.trace.stepsOf(zxid) ?? [];
    const append = this.#appends.findLast(({ first }) => first <= zxid);
    return {
      proposedAt: steps.find(({ step }) => step === 'proposed')?.now,
      append: append !== undefined && zxid < append.first + append.count ? append : undefined,
      accepted: steps.filter(({ step }) => step === 'accepted'),
      decidedAt: steps.find(({ step }) => step === 'decided')?.now,
    };
  }
}
