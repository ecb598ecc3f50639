// Writes on a leader or standalone server: each is prepared, given a zxid and proposed, then applied and answered once
// committed. A forwarded write is answered by its learner, from the transaction. Whether its session may write at all
// is decided before, in roles/leading-role.ts.

import { encodeText, errorCodes, formatEnsembleConfig, formatZxid, opcodes, systemPaths } from '@corral/protocol';
import type { EnsembleConfig, ForwardedRequest, JuteReader, SessionId, Zxid } from '@corral/protocol';
import { nextTxnZxid } from '../../base/continuity.ts';
import { invariant } from '../../base/invariant.ts';
import { fitsInto, txnBytes } from '../../log/txn-size.ts';
import { reportLongTxn } from '../requests/limits.ts';
import type { Txn } from '../../log/txn.ts';
import type { Connection, KeptRequest, Write } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { Admission } from '../requests/admit.ts';
import { applyAndReply, reportSessionTxn } from './apply.ts';
import type { LeadingOrdering } from '../context/ordering.ts';
import { moveCxid, moveTxn } from './moves.ts';
import { isClientsDeleteContainer, prepareReap, prepareSingle } from './prepare.ts';
import type { Requester } from './prepare.ts';
import { planReconfiguration } from './prepare-reconfig.ts';
import { prepareMulti } from './prepare-multi.ts';
import { costs } from '../connection/work-budget.ts';
import { TreeLimit } from './tree-limit.ts';
import { WriteQueue } from './write-queue.ts';
import type { PreparedMulti } from './prepare-multi.ts';
import { clientOpcode, isKeeperWrite } from '../keeper-format/lowering.ts';

const asTxn = (prepared: Txn | number): Txn =>
  typeof prepared === 'number' ? { kind: 'error', code: prepared } : prepared;

/**
 * Apache appends no digest to a failed write. After a closeSession without paths, it would misread one as the path list.
 * A move needs one: it often begins or ends an epoch, and there only digests show that no transaction is missing.
 */
const hasDigest = (txn: Txn): boolean =>
  txn.kind === 'error' ? txn === moveTxn : txn.kind !== 'closeSession' || txn.paths !== null;

export interface ProposalParts {
  readonly ctx: Context;
  readonly admission: Admission;
  readonly prepareKeeperWrite: (ctx: Context, by: Requester, body: JuteReader, opcode: number) => PreparedMulti;
  /** Called when a closeSession has been applied. */
  readonly sessionClosed: (id: SessionId) => void;
}

export class Proposals {
  readonly #parts: ProposalParts;
  readonly #ctx: Context;
  readonly #leading: LeadingOrdering;
  readonly #inFlight = new WriteQueue();
  readonly #limit: TreeLimit;
  /** Never decreases. The writes in flight are those after the tree's last zxid, up to this one. */
  #lastProposed: Zxid;
  #admittedAt = 0;
  /** The copy of the client's request that is being proposed, if a later leader may need it. */
  #request: KeptRequest | undefined;
  /** Configuration that the current proposal will activate. */
  #reconfiguration: EnsembleConfig | undefined;

  constructor(parts: ProposalParts, leading: LeadingOrdering) {
    this.#parts = parts;
    this.#ctx = parts.ctx;
    this.#leading = leading;
    this.#limit = new TreeLimit(parts.ctx);
    this.#lastProposed = leading.lastZxid;
  }

  get inFlight(): Readonly<Pick<WriteQueue, 'length' | 'bytes' | 'own' | 'afterAll'>> {
    return this.#inFlight;
  }

  // The transactions of a session's life.

  /** Proposes a createSession. `connection` gets its handshake reply on commit. */
  openSession(connection: Connection | undefined, id: SessionId, cxid: number, timeoutMs: number): void {
    this.#begin();
    this.#submit(connection, cxid, opcodes.createSession, id, { kind: 'createSession', timeoutMs });
  }

  closeSession(connection: Connection | undefined, xid: number, id: SessionId, kept?: KeptRequest): void {
    this.#begin(kept);
    const { options, outstanding, thresholds } = this.#ctx;
    const { count, paths } = outstanding.endSession(id, options.closeSessionPaths ? thresholds.listedBytesMax : -1);
    this.#ctx.work.spend(count * costs.ended);
    this.#limit.closeAccount(id);
    // A session must close in one transaction, or a client that reconnects under the next leader could find half of its
    // locks gone. So a long path list is omitted, not split: every server knows the session's nodes.
    const txn: Txn = { kind: 'closeSession', paths };
    const isListed = fitsInto(options.fieldBytesMax, txn);
    this.#submit(connection, xid, opcodes.closeSession, id, isListed ? txn : { kind: 'closeSession', paths: null });
  }

  /** Proposes the record that a session has been resumed (moves.ts). */
  moveSession(id: SessionId): void {
    this.#begin();
    this.#submit(undefined, moveCxid, opcodes.ping, id, moveTxn);
  }

  // Turning requests into transactions.

  /** Prepares and proposes a write. Returns false for an operation that clients may not send. */
  write(
    connection: Connection | undefined,
    xid: number,
    opcode: number,
    by: Requester,
    body: JuteReader,
    kept: KeptRequest | undefined,
  ): boolean {
    this.#begin(kept);
    if (opcode === opcodes.multi || isKeeperWrite(opcode)) {
      const prepare = opcode === opcodes.multi ? prepareMulti : this.#parts.prepareKeeperWrite;
      const { txn, opcodes: parts } = prepare(this.#ctx, by, body, opcode);
      const fitting = this.#fitting(by.session, txn);
      const asked = clientOpcode(opcode);
      const admitted = this.#limit.check(by.session, fitting, asked === opcodes.multi ? parts : undefined);
      this.#submit(connection, xid, asked, by.session, admitted, fitting === txn ? parts : []);
      return true;
    }
    const prepared =
      opcode === opcodes.reconfig ? this.#prepareReconfiguration(by, body) : prepareOther(this.#ctx, by, opcode, body);
    if (prepared === undefined) return false;
    const fitting = this.#fitting(by.session, asTxn(prepared));
    this.#submit(connection, xid, opcode, by.session, this.#limit.check(by.session, fitting));
    return true;
  }

  /** Proposes an error as the result of a write. */
  fail(
    connection: Connection | undefined,
    { session, cxid, opcode }: Omit<ForwardedRequest, 'body'>,
    code: number,
  ): void {
    this.#begin();
    this.#submit(connection, cxid, clientOpcode(opcode), session, { kind: 'error', code });
  }

  /** Deletes a container or TTL node that is due. */
  reap(path: string): void {
    this.#begin();
    const prepared = prepareReap(this.#ctx, path);
    if (typeof prepared === 'number') return;
    if (this.#ctx.tree.ttlMs(this.#ctx.tree.find(path)) > 0) this.#ctx.stats.ttlNodesDeleted++;
    this.#limit.deleted(path);
    this.#submit(undefined, 0, opcodes.deleteContainer, 0n as SessionId, prepared);
  }

  /** Every server must be able to read the log, so a transaction that is too long for one of them is refused. */
  #fitting(session: SessionId, txn: Txn): Txn {
    if (fitsInto(this.#ctx.options.fieldBytesMax, txn)) return txn;
    this.#ctx.outstanding.rollBack();
    this.#reconfiguration = undefined;
    reportLongTxn(this.#ctx, session, `its transaction takes ${txnBytes(txn)} bytes`);
    return { kind: 'error', code: errorCodes.BadArguments };
  }

  #prepareReconfiguration(by: Requester, body: JuteReader): Txn | number {
    const config = planReconfiguration(this.#ctx, this.#leading, by, body, nextTxnZxid(this.#lastProposed));
    if (typeof config === 'number') return config;
    this.#reconfiguration = config;
    const data = encodeText(formatEnsembleConfig(config));
    return { kind: 'setData', code: 16, path: systemPaths.config, data, version: -1 };
  }

  // Proposing transactions, and applying them once committed.

  #begin(kept?: KeptRequest): void {
    this.#request = kept;
    this.#admittedAt = this.#ctx.host.probe?.stamp?.('admitted') ?? 0;
    this.#ctx.outstanding.begin(nextTxnZxid(this.#lastProposed), this.#ctx.wall);
  }

  #submit(
    connection: Connection | undefined,
    xid: number,
    opcode: number,
    clientId: SessionId,
    txn: Txn,
    partOpcodes?: readonly number[],
  ): void {
    const zxid = nextTxnZxid(this.#lastProposed);
    this.#lastProposed = zxid;
    const { wall, now, outstanding } = this.#ctx;
    const header = { clientId, cxid: xid, zxid, time: wall };
    const touched = outstanding.complete();
    this.#ctx.access.proposed(txn);
    const digest = hasDigest(txn) ? outstanding.digest : undefined;
    const bytes = this.#leading.propose(header, txn, digest);
    this.#ctx.host.probe?.proposed?.(clientId, xid, zxid);
    const write: Write = {
      kind: 'write',
      connection,
      xid,
      opcode,
      header,
      txn,
      touched,
      growth: outstanding.treeSize.proposed(),
      partOpcodes,
      receivedAt: now,
      admittedAt: this.#admittedAt,
      preparedAt: this.#ctx.host.probe?.stamp?.('prepared') ?? 0,
      digest,
      bytes,
      request: this.#request,
    };
    this.#inFlight.push(write);
    connection?.waiting.push(write);
    if (this.#reconfiguration === undefined) return;
    this.#leading.reconfigure?.(zxid, this.#reconfiguration);
    this.#reconfiguration = undefined;
  }

  /** Applies and answers all proposals up to `zxid`, and runs the requests queued after them. */
  committed(zxid: Zxid): void {
    invariant(zxid <= this.#lastProposed, 'only proposed zxids are committed');
    for (let write = this.#inFlight.head; write !== undefined; write = this.#inFlight.head) {
      if (write.header.zxid > zxid) break;
      this.#inFlight.shift();
      this.#commit(write);
    }
    this.#inFlight.applied(zxid);
  }

  /** Applies a write, answers it, and forgets its outstanding changes. */
  #commit(write: Write): void {
    const { ctx, admission, sessionClosed } = this.#parts;
    const { connection } = write;
    invariant(write.header.zxid > ctx.tree.lastZxid, 'transactions are applied in order', write.header);
    if (connection !== undefined && connection.waiting[0] !== write)
      admission.queue.completeSyncsBefore(connection, write);
    reportSessionTxn(ctx, write.header, write.txn, connection !== undefined);
    applyAndReply(ctx, write);
    if (write.digest !== undefined && !ctx.tree.digest.is(write.digest)) reportWrongDigest(ctx, write);
    ctx.outstanding.applied(write.header.zxid, write.touched);
    ctx.outstanding.treeSize.applied(write.growth);
    const isCounted = this.#inFlight.length > 0 || ctx.outstanding.treeSize.isSettled;
    invariant(isCounted, 'only writes in flight count beside the tree');
    ctx.stats.commits++;
    if (write.txn.kind === 'create' && write.txn.ttlMs > 0) ctx.stats.ttlNodesCreated++;
    if (write.txn.kind === 'closeSession') {
      ctx.outstanding.sessionEnded(write.header.clientId);
      sessionClosed(write.header.clientId);
    }
    if (connection === undefined || connection.state === 'gone') return;
    invariant(connection.waiting[0] === write, 'a connection is answered in the order of its requests');
    connection.waiting.shift();
    if (connection.waiting.length > 0) admission.queue.release(connection);
  }
}

/** Returns a transaction, an error code, or undefined for an operation that clients may not send. */
function prepareOther(ctx: Context, by: Requester, opcode: number, body: JuteReader): Txn | number | undefined {
  if (opcode === opcodes.deleteContainer) return isClientsDeleteContainer(body) ? undefined : errorCodes.BadArguments;
  if (opcode === opcodes.createSession) {
    body.int();
    return undefined;
  }
  return prepareSingle(ctx, by, opcode, body);
}

/** Handles a proposal whose digest did not match the applied tree. This is a local defect, so stop sending digests. */
function reportWrongDigest({ stats, host, outstanding }: Context, { header, txn }: Write): void {
  stats.digestMismatches++;
  stats.wrongDigestsSent++;
  outstanding.distrustDigest();
  const fields = { zxid: formatZxid(header.zxid), type: txn.kind };
  const message =
    'the digest in a proposal does not match the tree after applying it: this server sends no more digests ' +
    'until the next epoch. Please report this line as a bug';
  host.note({ kind: 'ensemble', level: 'error', message, fields });
}
