// Applies a leader's committed transactions, and answers the forwarded requests that they match. A transaction carries only
// session and xid, and a session may use one xid on several connections. Three rules keep a reply with its request:
//
// - Transactions before the session's logged move are from other connections (moves.ts). Where no move is logged, the
//   connection's first write follows a sync, whose answer separates them.
// - The leader reports when a session moves away. Later transactions are from the new connection.
// - An Apache leader reports no moves, so in a mixed ensemble paths and data are compared too.

import { JuteReader, ProtocolError, errorCodes, limits, opcodes } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { ChurnMap } from '../../base/churn-map.ts';
import { invariant } from '../../base/invariant.ts';
import { txnKinds } from '../../log/txn-kinds.ts';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { Forwarded } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { Admission } from '../requests/admit.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { applyAndReply, applyLearned, reportSessionTxn } from './apply.ts';
import { isMove } from './moves.ts';
import { findParts } from './prepare-multi.ts';
import { canLogAll, isKeeperWrite } from '../keeper-format/lowering.ts';

const canBecome = (opcode: number, { kind }: Txn): boolean =>
  kind === 'error' || kind === txnKinds.get(opcode) || (kind === 'multi' && isKeeperWrite(opcode));
const partsOf = (txn: Txn): readonly Txn[] => (txn.kind === 'multi' ? txn.parts : [txn]);

interface DeliveryParts {
  readonly ctx: Context;
  readonly admission: Admission;
  readonly sessions: Sessions;
}

interface Revalidations {
  isRevalidating(id: SessionId): boolean;
}

export class ForwardedWrites {
  readonly #parts: DeliveryParts;
  readonly #revalidations: Revalidations;
  /**
   * Unanswered forwarded requests per session, oldest first. Those of closed connections stay, because a reconnecting
   * client may reuse their xids.
   */
  readonly #forwarded = new ChurnMap<SessionId, Forwarded[]>();
  /** Their number and total size. */
  count = 0;
  bytes = 0;

  constructor(parts: DeliveryParts, revalidations: Revalidations) {
    this.#parts = parts;
    this.#revalidations = revalidations;
  }

  has(session: SessionId): boolean {
    return this.#forwarded.has(session);
  }

  add(session: SessionId, asked: Forwarded): void {
    const queue = this.#forwarded.get(session);
    if (queue === undefined) this.#forwarded.set(session, [asked]);
    else queue.push(asked);
    this.count++;
    this.bytes += asked.bytes;
  }

  /** Applies the next committed transaction, and replies if a client of this server waits for it. */
  deliver(header: TxnHeader, txn: Txn): void {
    const { ctx, sessions } = this.#parts;
    const id = header.clientId;
    invariant(header.zxid > ctx.tree.lastZxid, 'transactions are applied in order', header);
    const asked = this.#take(header, txn);
    reportSessionTxn(ctx, header, txn, asked !== undefined);
    if (asked === undefined) applyLearned(ctx, header, txn);
    else if (asked.isUpgrade) this.#upgrade(asked, header, txn);
    else this.#answer(asked, header, txn);
    // The answer to this server's own REVALIDATE follows its move at once. Until then, a move may be that one.
    if (isMove(header, txn) && !this.#revalidations.isRevalidating(id)) sessions.disconnect(id);
    if (txn.kind === 'createSession') sessions.heard(ctx.sessions.get(id)!, ctx.now);
    else if (asked?.opcode === opcodes.createSession) sessions.rejected(id);
    if (txn.kind === 'closeSession') sessions.ended(id);
  }

  #upgrade({ connection }: Forwarded, header: TxnHeader, txn: Txn): void {
    const { ctx, sessions } = this.#parts;
    ctx.state.apply(header, txn);
    sessions.upgraded(header.clientId, connection, txn.kind === 'createSession' ? 'created' : 'rejected');
  }

  #answer(asked: Forwarded, header: TxnHeader, txn: Txn): void {
    const { ctx, admission, sessions } = this.#parts;
    const { connection, xid, opcode, partOpcodes, receivedAt, admittedAt } = asked;
    if (mayBeForeign(asked, txn)) ctx.disconnect(connection);
    admission.queue.completeSyncsBefore(connection, asked);
    applyAndReply(ctx, { connection, xid, opcode, header, txn, partOpcodes, receivedAt, admittedAt });
    connection.hasClosedSession = txn.kind === 'closeSession';
    if (opcode === opcodes.closeSession) ctx.disconnect(connection);
    if (connection.state === 'gone') return;
    // Some clients send no ping while replies arrive. But a delayed write may be a dead client's.
    if (!ctx.throttle.budgets.delay) sessions.heard(connection.session!, ctx.now);
    invariant(connection.waiting[0] === asked, 'a connection is answered in the order of its requests');
    connection.waiting.shift();
    if (connection.waiting.length > 0) admission.queue.release(connection);
  }

  /** Dequeues the session's oldest forwarded request, if this transaction is its result. */
  #take(header: TxnHeader, txn: Txn): Forwarded | undefined {
    const queue = this.#forwarded.get(header.clientId);
    const oldest = queue?.[0];
    if (oldest === undefined) return undefined;
    if (oldest.xid !== header.cxid || !suits(oldest, txn)) {
      // If the transaction is the request's after all, a later leader would apply it a second time.
      oldest.request = undefined;
      return undefined;
    }
    queue!.shift();
    if (queue!.length === 0) this.#forwarded.delete(header.clientId);
    this.count--;
    this.bytes -= oldest.bytes;
    invariant(this.count >= 0 && this.bytes >= 0, 'a forwarded request is answered once');
    invariant(this.count > 0 || this.#forwarded.size === 0, 'every forwarded request is counted');
    return oldest;
  }
}

/** Checks that a transaction's type fits the request. The cxid is not enough: server-made transactions have one too. */
function suits({ connection, opcode, partOpcodes, body, isUpgrade }: Forwarded, txn: Txn): boolean {
  // An early Corral release as leader may commit a write before it answers the sync sent ahead of it (the barrier).
  // Such a leader is treated like an Apache one. An upgrade precedes the barrier, and a session has only one.
  const isBeforeBarrier = connection.barrier === 'sent' && body === undefined && !isUpgrade;
  if (isBeforeBarrier || !canBecome(opcode, txn)) return false;
  if (txn.kind !== 'multi') return true;
  return partOpcodes !== undefined && canLogAll(partOpcodes, txn.parts);
}

/** True if a matching transaction may stem from another connection of the session. The client then gets no reply. */
function mayBeForeign({ connection, body }: Forwarded, txn: Txn): boolean {
  if (connection.hasMoved || connection.barrier === 'sent') return true;
  if (txn.kind === 'error') return txn.code === errorCodes.SessionMoved;
  if (body === undefined) return false;
  const errors = partsOf(txn).filter((part) => part.kind === 'error');
  if (errors.length > 0) return errors.some(({ code }) => code === errorCodes.SessionMoved);
  try {
    const reader = new JuteReader(body, 0, body.length, limits.learnerFieldBytesMax);
    const starts = txn.kind === 'multi' ? findParts(reader).starts : [0];
    return !partsOf(txn).every((part, i) => hasContent(reader.reset(body, starts[i], body.length), part));
  } catch (error) {
    if (error instanceof ProtocolError) return true;
    throw error;
  }
}

function hasContent(request: JuteReader, txn: Txn): boolean {
  if (!('path' in txn) || (txn.kind === 'setData' && txn.code === opcodes.reconfig)) return true;
  const path = request.text() ?? '';
  const isSequential =
    txn.kind === 'create' && txn.path.startsWith(path) && /^-?\d{9,10}$/.test(txn.path.slice(path.length));
  if (txn.path !== path && !isSequential) return false;
  if (!('data' in txn)) return true;
  const [sent, logged] = [request.view() ?? [], txn.data ?? []];
  return sent.length === logged.length && sent.every((byte, i) => byte === logged[i]);
}
