// A server without a leader. In read-only mode it has only local sessions, and refuses their writes. Between two roles
// it takes no new client, and admission holds back the writes and syncs of those that it has kept. Their writes in flight
// are answered from the next leader's history.

import { errorCodes } from '@corral/protocol';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Connection } from '../connection/connection.ts';
import { refuseClient } from '../context/reply.ts';
import { ForwardedWrites } from '../writes/forwarded.ts';
import type { LastingParts, PipelineRole } from './role.ts';

export class LeaderlessRole implements PipelineRole {
  readonly kind: 'readOnly' | 'closed';
  readonly refusal: 'noLeader' | undefined;
  readonly opensSessions = true;
  /** The writes that the last role has left in flight. */
  readonly ownWrites: ForwardedWrites;
  readonly #parts: LastingParts;

  constructor(parts: LastingParts, kind: 'readOnly' | 'closed') {
    this.kind = kind;
    this.refusal = kind === 'closed' ? 'noLeader' : undefined;
    this.ownWrites = new ForwardedWrites(parts, this);
    this.#parts = parts;
  }

  get outstandingCount(): number {
    return this.ownWrites.count;
  }

  get bytesInFlight(): number {
    return this.ownWrites.bytes;
  }

  open(connection: Connection): void {
    refuseClient(this.#parts.ctx, connection, 'noLeader');
  }

  resume(connection: Connection): void {
    refuseClient(this.#parts.ctx, connection, 'noLeader');
  }

  isRevalidating(): boolean {
    return false;
  }

  touch(session: Session): void {
    this.#parts.sessions.heard(session, this.#parts.ctx.now);
  }

  close(): void {
    // Only a leader can close a global session.
  }

  expire(): boolean {
    return false;
  }

  write(connection: Connection, xid: number): void {
    this.#parts.admission.refuse(connection, xid, errorCodes.NotReadOnly);
  }

  sync(connection: Connection, xid: number): boolean {
    this.#parts.admission.refuse(connection, xid, errorCodes.NotReadOnly);
    return true;
  }

  deliver(header: TxnHeader, txn: Txn): void {
    this.ownWrites.deliver(header, txn);
  }
}
