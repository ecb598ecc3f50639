// All that depends on a server's role in its handling of clients. A leader or standalone server proposes
// (leading-role.ts), a learner forwards (learning-role.ts), and a server without a leader refuses (leaderless-role.ts).
//
// An object serves one term of a role. The connections and sessions outlive it (role-change.ts).

import type { JuteReader, SessionId } from '@corral/protocol';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Connection, DeferredFrame, Forwarded, WaitingSync } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { Ordering } from '../context/ordering.ts';
import type { Admission } from '../requests/admit.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { WritesInFlight } from '../writes/write-queue.ts';

/** The parts of the pipeline that outlive a role. */
export interface LastingParts {
  readonly ctx: Context;
  readonly admission: Admission;
  readonly sessions: Sessions;
  /** Resumes the stalled connections at the end of the step. */
  readonly unstall: () => void;
}

export interface PipelineRole {
  readonly kind: Ordering['kind'];
  /** Why new clients are turned away; undefined if they are not. */
  readonly refusal: 'noLeader' | 'leaderServes' | undefined;

  // Global sessions. Local ones are the same in every role.

  /** False while the server lags. Then it opens no local session either. */
  readonly opensSessions: boolean;
  /** Creates a session, and answers the handshake once that is committed. */
  open(connection: Connection, id: SessionId, timeoutMs: number): void;
  /** Answers the handshake of a client that has shown its session's password. */
  resume(connection: Connection, id: SessionId, timeoutMs: number): void;
  /** True if a move of the session may go unnoticed, because this server awaits its own. */
  isRevalidating(id: SessionId): boolean;
  /** The client has sent a packet. */
  touch(session: Session): void;
  /** Closes a committed session for an operator, if there is a leader. */
  close(session: Session): void;
  /** Expires the sessions that have timed out, if that is this server's job. True if more are due. */
  expire(): boolean;

  // Requests that have passed admission.

  /** Takes care of a write and its reply. Throws ProtocolError if it is malformed. */
  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void;
  /** Starts a sync; false on a standalone server, which answers it like a read. `frame` copies the request. */
  sync(connection: Connection, xid: number, frame: () => DeferredFrame): boolean;
  /** Applies the next committed transaction of another leader, and replies if a client of this server waits for it. */
  deliver(header: TxnHeader, txn: Txn): void;

  /** The number and size of the writes that are proposed or forwarded, and not yet committed. */
  readonly outstandingCount: number;
  readonly bytesInFlight: number;
  /** Those of them that this server's own clients have sent. */
  readonly ownWrites: Readonly<WritesInFlight>;
}

/** A role under an established leader, which may be this server. */
export interface ServingRole extends PipelineRole {
  /** Queues and submits a write that an earlier leader has lost. Only once, because it may be what has ended that leader. */
  repeat(write: Forwarded): void;
  /** Asks the leader to confirm a queued sync. */
  confirm(connection: Connection, sync: WaitingSync): void;
}
