// Client requests that a learner needs the leader for: writes, syncs and session revalidation. A forwarded write is
// answered when its transaction is committed.

import { JuteWriter, errorCodes, intAt, opcodes, records } from '@corral/protocol';
import type { JuteReader, SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import { newSessionId } from '../../sessions/session-id.ts';
import type { RosterView } from '../../sessions/passwords.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Admission } from '../requests/admit.ts';
import { applyAndReply, applyLearned, operatorCxid, reportSessionTxn } from './apply.ts';
import type { Connection, Forwarded, KeptRequest, WaitingSync } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { ForwardedWrites, mayBeForeign } from './forwarded.ts';
import type { SessionOwners } from '../connection/session-owners.ts';
import type { LeaderAccess } from '../../contract/clients.ts';
import type { Ordering } from '../context/ordering.ts';
import { bodyOf, keepRequest, partOpcodesOf } from './kept-requests.ts';
import { LagGate } from './lag-gate.ts';
import { isMove } from './moves.ts';
import { OwnClaims } from './own-claims.ts';
import { isClientsDeleteContainer } from './prepare.ts';
import { replyToHandshake, refuseClient, refuseSession } from '../context/reply.ts';
import { clientOpcode, isKeeperWrite } from '../keeper-format/lowering.ts';

interface Revalidation {
  /** The client that is resuming the session; undefined if no client waits for the answer. */
  readonly connection: Connection | undefined;
  readonly timeoutMs: number;
}

const noBytes = new Uint8Array(0);

/** The body of a sync for the path `/`. */
const rootPath = Uint8Array.of(0, 0, 0, 1, 0x2f);

export class LearnerSide {
  readonly #ctx: Context;
  readonly #admission: Admission;
  readonly #holders: SessionOwners;
  readonly #leader: LeaderAccess | undefined;
  readonly #roster: RosterView | undefined;
  readonly #areMovesLogged: boolean;
  readonly #unstall: () => void;
  readonly forwarded = new ForwardedWrites();
  readonly #revalidations = new Map<SessionId, Revalidation[]>();
  /** Pending syncs, in the order in which the leader answers. An entry without `sync` is a barrier (forwarded.ts). */
  readonly #syncs: { readonly connection: Connection; readonly sync?: WaitingSync }[] = [];
  readonly #touched = new Set<Session>();
  readonly claims: OwnClaims;
  readonly gate: LagGate;
  readonly #body = new JuteWriter(4);

  /** Between two roles it only matches transactions, and on a leader it is idle. `unstall` resumes stalled connections. */
  constructor(ctx: Context, admission: Admission, holders: SessionOwners, ordering: Ordering, unstall: () => void) {
    this.#ctx = ctx;
    this.#admission = admission;
    this.#holders = holders;
    this.#leader = ordering.kind === 'learning' ? ordering.leader : undefined;
    this.#roster = ordering.roster;
    this.#areMovesLogged = ordering.areMovesLogged === true;
    this.#unstall = unstall;
    this.claims = new OwnClaims(ctx, holders);
    this.gate = new LagGate(ctx, this.claims, (id) => this.forwarded.has(id) || this.#revalidations.has(id));
  }

  get isLearning(): boolean {
    return this.#leader !== undefined;
  }

  // The change of a role (kept-requests.ts).

  /** True if a move of the session may have gone unnoticed, because this server awaits its own. */
  isRevalidating(session: SessionId): boolean {
    return this.#revalidations.has(session);
  }

  /** Sends a write that an earlier leader has lost. Only once, because it may be what has ended that leader. */
  repeat(asked: Forwarded): void {
    this.forwarded.add(asked.connection.session!.id, asked);
    this.#forward(asked, asked.request!);
    asked.request = undefined;
  }

  // Session heartbeats, creation and revalidation through the leader.

  touch(session: Session): void {
    session.touchedAt = this.#ctx.now;
    this.#touched.add(session);
  }

  takeTouched(): (readonly [SessionId, number])[] {
    const touched = [...this.#touched].map(({ id, timeoutMs }) => [id, timeoutMs] as const);
    this.#touched.clear();
    return touched;
  }

  /** Forwards a createSession. For an `upgrade`, the client already has the session and gets no reply. */
  open(connection: Connection, { id, timeoutMs }: Session, reason: 'new' | 'upgrade'): void {
    this.#body.clear();
    this.#body.int(timeoutMs);
    const asked = this.#ask(connection, id, 0, opcodes.createSession, { isUpgrade: reason === 'upgrade' });
    if (reason === 'new') connection.waiting.push(asked);
    this.claims.add(id, timeoutMs);
    this.#leader?.forward({ session: id, cxid: 0, opcode: opcodes.createSession, body: this.#body.view() }, null);
  }

  /** Asks the leader to validate a resumed session. No request is admitted until it has answered. */
  revalidate(connection: Connection, id: SessionId, timeoutMs: number): void {
    invariant(!connection.isRevalidating, 'a connection has one handshake');
    const answer = this.gate.resume(id);
    if (answer === 'refuse') return refuseClient(this.#ctx, connection, 'behind');
    // No request of the older connection may follow the move, because the leader cannot tell the two apart.
    const before = this.#holders.get(id);
    if (before !== undefined) this.#ctx.disconnect(before);
    // A client that has lost the reply to a write may read to learn its outcome, so the backlog must be applied first.
    connection.isRevalidating = answer !== 'atOnce' || this.forwarded.has(id);
    connection.barrier = 'needed';
    this.#claim(connection.isRevalidating ? connection : undefined, id, timeoutMs);
    if (answer !== 'afterLeader') this.#resume(connection, id, timeoutMs);
  }

  #claim(connection: Connection | undefined, id: SessionId, timeoutMs: number): void {
    const asked = this.#revalidations.get(id);
    if (asked === undefined) this.#revalidations.set(id, [{ connection, timeoutMs }]);
    else asked.push({ connection, timeoutMs });
    this.claims.add(id, timeoutMs);
    this.#leader?.revalidate(id, timeoutMs);
  }

  /** Handles the leader's reply to the oldest pending revalidation of a session. */
  revalidated(id: SessionId, isValid: boolean): void {
    const asked = this.#revalidations.get(id);
    const oldest = asked?.shift();
    if (asked?.length === 0) this.#revalidations.delete(id);
    if (oldest?.connection === undefined || oldest.connection.state === 'gone') return;
    const { connection, timeoutMs } = oldest;
    invariant(connection.isRevalidating, 'a revalidation is answered once');
    connection.isRevalidating = false;
    if (this.#areMovesLogged) connection.barrier = 'none';
    // A later handshake has been forwarded, and no request of this connection may follow its move.
    if (this.isRevalidating(id)) return this.#ctx.disconnect(connection);
    if (connection.session !== undefined) return isValid ? this.#unstall() : this.#ctx.disconnect(connection);
    // Apache and older releases say "expired" as soon as they have proposed the close. The client asks again then.
    const isUnsure = isValid ? !this.claims.mayAnswer(id) : this.#ctx.sessions.get(id)?.persisted === true;
    if (isUnsure) return this.#ctx.disconnect(connection);
    if (!isValid) return refuseSession(this.#ctx, connection, 'sessionExpired', id);
    this.#resume(connection, id, timeoutMs);
    this.#unstall();
  }

  #resume(connection: Connection, id: SessionId, timeoutMs: number): void {
    connection.session = this.#ctx.sessions.add(id, timeoutMs);
    this.touch(connection.session);
    this.#holders.attach(id, connection);
    replyToHandshake(this.#ctx, connection, true);
  }

  /** Handles the leader's notice that a session has moved to another server. */
  moved(id: SessionId): void {
    const holder = this.#holders.get(id);
    if (holder !== undefined) holder.hasMoved = true;
  }

  /** Closes a session for an operator. The leader accepts that only from the owner, so this server claims it first. */
  end({ id, timeoutMs }: Session): void {
    if (this.#leader === undefined) return;
    this.#claim(undefined, id, timeoutMs);
    this.#leader.forward({ session: id, cxid: operatorCxid, opcode: opcodes.closeSession, body: noBytes }, []);
  }

  // Forwarding client requests to the leader.

  /** Forwards a write. Throws ProtocolError if it is already known to be malformed. */
  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void {
    const request = keepRequest(this.#ctx, connection, opcode, body);
    if (opcode === opcodes.deleteContainer && isClientsDeleteContainer(body))
      return this.#admission.refuse(connection, xid, errorCodes.Unimplemented);
    if (opcode === opcodes.closeSession) connection.state = 'ending';
    const { id } = connection.session!;
    if (connection.barrier === 'needed') this.#sendBarrier(connection, id);
    // Only a Corral leader accepts Keeper's writes, so their content need not be compared.
    const mayBeApache = !this.#areMovesLogged && this.#roster?.isAllCorral === false && !isKeeperWrite(opcode);
    const asked = this.#ask(connection, id, xid, clientOpcode(opcode), {
      partOpcodes: partOpcodesOf(request),
      bytes: request.end - request.start,
      body: mayBeApache ? bodyOf(request) : undefined,
      request,
    });
    connection.waiting.push(asked);
    this.#forward(asked, request);
  }

  #forward({ connection, xid }: Forwarded, request: KeptRequest): void {
    const { opcode, identities } = request;
    this.#leader?.forward({ session: connection.session!.id, cxid: xid, opcode, body: bodyOf(request) }, identities);
  }

  #sendBarrier(connection: Connection, session: SessionId): void {
    connection.barrier = 'sent';
    this.#syncs.push({ connection });
    this.#leader?.forward({ session, cxid: 0, opcode: opcodes.sync, body: rootPath }, connection.identities);
  }

  #ask(
    connection: Connection,
    session: SessionId,
    xid: number,
    opcode: number,
    more: Partial<Pick<Forwarded, 'isUpgrade' | 'partOpcodes' | 'bytes' | 'body' | 'request'>>,
  ): Forwarded {
    const { isUpgrade = false, partOpcodes, bytes = 0, body, request } = more;
    const receivedAt = this.#ctx.now;
    const admittedAt = this.#ctx.host.probe?.stamp?.('admitted') ?? 0;
    const asked: Forwarded = {
      kind: 'forwarded',
      connection,
      xid,
      opcode,
      partOpcodes,
      receivedAt,
      admittedAt,
      isUpgrade,
      body,
      request,
      bytes,
    };
    this.forwarded.add(session, asked);
    return asked;
  }

  sync(connection: Connection, sync: WaitingSync): void {
    const { bytes, start, end, identities } = sync.frame;
    const body = bytes.subarray(start + records.requestHeaderBytes, end);
    this.#syncs.push({ connection, sync });
    const request = { session: connection.session!.id, cxid: intAt(bytes, start), opcode: opcodes.sync, body };
    this.#leader?.forward(request, identities);
  }

  /** The leader has answered the oldest sync. */
  synced(): void {
    const oldest = this.#syncs.shift();
    if (oldest === undefined) return;
    if (oldest.sync === undefined) return void (oldest.connection.barrier = 'none');
    this.#admission.queue.arrived(oldest.connection, oldest.sync);
    this.#unstall();
  }

  /** Creates and closes a session. The digests of these two harmless transactions show if the tree has diverged. */
  requestDigests(): void {
    const id = newSessionId(this.#ctx);
    this.#body.clear();
    this.#body.int(2 * this.#ctx.options.tickMs);
    this.#leader?.forward({ session: id, cxid: 0, opcode: opcodes.createSession, body: this.#body.view() }, null);
    this.#leader?.forward({ session: id, cxid: 1, opcode: opcodes.closeSession, body: noBytes }, []);
  }

  // Transactions received from the leader.

  /** Applies the next committed transaction, and replies if a client of this server waits for it. */
  deliver(header: TxnHeader, txn: Txn): void {
    const { sessions } = this.#ctx;
    const id = header.clientId;
    const asked = this.forwarded.take(header, txn);
    reportSessionTxn(this.#ctx, header, txn, asked !== undefined);
    if (asked === undefined) applyLearned(this.#ctx, header, txn);
    else if (asked.isUpgrade) this.#upgraded(asked.connection, header, txn);
    else this.#answer(asked, header, txn);
    if (isMove(header, txn)) this.#closeOlder(id);
    if (txn.kind === 'createSession') this.touch(sessions.get(id)!);
    // The leader rejected the createSession, so drop the provisional entry.
    else if (asked?.opcode === opcodes.createSession && sessions.get(id)?.persisted === false) sessions.remove(id);
  }

  /** The answer to this server's own REVALIDATE follows its move at once. Until then, a move may be that one. */
  #closeOlder(id: SessionId): void {
    const holder = this.#holders.get(id);
    if (holder !== undefined && !this.isRevalidating(id)) this.#ctx.disconnect(holder);
  }

  #answer(asked: Forwarded, header: TxnHeader, txn: Txn): void {
    const ctx = this.#ctx;
    const { connection, xid, opcode, partOpcodes, receivedAt, admittedAt } = asked;
    if (mayBeForeign(asked, txn)) ctx.disconnect(connection);
    this.#admission.queue.completeSyncsBefore(connection, asked);
    applyAndReply(ctx, { connection, xid, opcode, header, txn, partOpcodes, receivedAt, admittedAt });
    connection.hasClosedSession = txn.kind === 'closeSession';
    if (opcode === opcodes.closeSession) ctx.disconnect(connection);
    if (connection.state === 'gone') return;
    // Some clients send no ping while replies arrive. But a delayed write may be a dead client's.
    if (!ctx.throttle.budgets.delay) connection.session!.touchedAt = ctx.now;
    invariant(connection.waiting[0] === asked, 'a connection is answered in the order of its requests');
    connection.waiting.shift();
    if (connection.waiting.length > 0) this.#admission.queue.release(connection);
  }

  #upgraded(connection: Connection, header: TxnHeader, txn: Txn): void {
    const ctx = this.#ctx;
    const id = header.clientId;
    ctx.state.apply(header, txn);
    ctx.locals.remove(id);
    const holder = this.#holders.get(id) ?? connection;
    if (txn.kind !== 'createSession') ctx.disconnect(holder);
    else holder.session = ctx.sessions.get(id);
  }

  ended(session: Session): void {
    this.#touched.delete(session);
    this.claims.ended(session.id);
  }
}
