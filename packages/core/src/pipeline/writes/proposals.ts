// Writes on a leader or standalone server: each is prepared, given a zxid and proposed, then applied and answered once
// committed. A forwarded write is answered by its learner, from the transaction.

import {
  JuteReader,
  ProtocolError,
  encodeText,
  errorCodes,
  formatEnsembleConfig,
  limits,
  opcodes,
  systemPaths,
} from '@corral/protocol';
import type { EnsembleConfig, ForwardedRequest, SessionId, Zxid } from '@corral/protocol';
import { nextTxnZxid } from '../../base/continuity.ts';
import type { Room } from '../../acl/permissions.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Identity } from '../../acl/schemes.ts';
import { invariant } from '../../base/invariant.ts';
import { fitsInto, txnBytes } from '../../log/txn-size.ts';
import { reportLongTxn } from '../requests/limits.ts';
import type { Txn } from '../../log/txn.ts';
import type { Connection, Forwarded, KeptRequest, Write } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { commitWrite } from './commit.ts';
import type { CommitParts } from './commit.ts';
import { EndedSessions } from './ended-sessions.ts';
import type { LeadingOrdering } from '../context/ordering.ts';
import { keepRequest } from './kept-requests.ts';
import { moveCxid, moveTxn } from './moves.ts';
import { isClientsDeleteContainer, isWrite, prepareReap, prepareSingle } from './prepare.ts';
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

/** The ACLs of a request must fit the size limit of a transaction. */
const aclRoomOf = ({ options }: Context): Room => ({ bytes: options.fieldBytesMax });

/** The pipeline components that the leader's write path calls; pipeline.ts wires them up. */
export interface ProposalParts extends CommitParts {
  readonly prepareKeeperWrite: (ctx: Context, by: Requester, body: JuteReader, opcode: number) => PreparedMulti;
}

export class Proposals {
  readonly #parts: ProposalParts;
  readonly #ctx: Context;
  readonly #leading: LeadingOrdering;
  readonly #inFlight = new WriteQueue();
  readonly #ended = new EndedSessions();
  readonly #limit: TreeLimit;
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

  get inFlight(): Readonly<Pick<WriteQueue, 'length' | 'bytes' | 'own'>> {
    return this.#inFlight;
  }

  // Creating, moving and expiring global sessions.

  /** Proposes a createSession. `connection` gets its handshake reply on commit. */
  openSession(connection: Connection | undefined, id: SessionId, cxid: number, timeoutMs: number): void {
    this.#begin();
    this.#submit(connection, cxid, opcodes.createSession, id, { kind: 'createSession', timeoutMs });
  }

  closeSession(connection: Connection | undefined, xid: number, id: SessionId): void {
    // The close may be committed by the next leader, while this one still has its lease.
    const holder = this.#parts.holders.get(id);
    if (holder !== undefined && holder !== connection) this.#ctx.disconnect(holder);
    this.#begin();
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

  /** Renews a resumed session, and proposes the record of its move. False if this server logs none. */
  resume({ id, timeoutMs: before, loggedTimeoutMs }: Session, timeoutMs: number): boolean {
    this.#ctx.sessions.add(id, timeoutMs);
    if (this.#leading.areMovesLogged !== true) return false;
    if (timeoutMs !== before || timeoutMs !== loggedTimeoutMs) this.openSession(undefined, id, moveCxid, timeoutMs);
    this.#begin();
    this.#submit(undefined, moveCxid, opcodes.ping, id, moveTxn);
    return true;
  }

  /** Calls back once all proposals so far are committed, and no other leader can have committed any. */
  whenCommitted(done: () => void): void {
    if (this.#leading.confirm === undefined) this.#inFlight.afterAll(done);
    else this.#leading.confirm(done);
  }

  // Write requests from clients and learners.

  /** Handles a write from a client of this server. */
  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void {
    this.#request =
      this.#leading.areMovesLogged === true ? keepRequest(this.#ctx, connection, opcode, body) : undefined;
    if (!this.#write(connection, xid, opcode, body, connection.identities))
      this.#parts.admission.refuse(connection, xid, errorCodes.Unimplemented);
  }

  /** Proposes a write that an earlier leader has lost. Like a forwarded one, it always results in a transaction. */
  repeat({ connection, xid, request }: Forwarded): void {
    const { opcode, bytes, start, end, identities } = request!;
    const body = new JuteReader(bytes, start, end, this.#ctx.options.fieldBytesMax);
    this.#request = undefined;
    this.#orRefuse(connection, { session: connection.session!.id, cxid: xid, opcode }, () =>
      this.#write(connection, xid, opcode, body, identities) ? 0 : errorCodes.Unimplemented,
    );
  }

  #write(
    connection: Connection,
    xid: number,
    opcode: number,
    body: JuteReader,
    identities: readonly Identity[],
  ): boolean {
    const session = connection.session!;
    invariant(!session.closing, 'a session that is closing has no open connection');
    if (opcode === opcodes.closeSession) {
      session.closing = true;
      connection.state = 'ending';
      this.closeSession(connection, xid, session.id);
      return true;
    }
    const ephemeralRefusal = session.scope === 'global' ? 0 : errorCodes.EphemeralOnLocalSession;
    const by = { session: session.id, identities, ephemeralRefusal, aclRoom: aclRoomOf(this.#ctx) };
    return this.#propose(connection, xid, opcode, by, body);
  }

  /** Handles a write that a learner has forwarded. It always results in a transaction. */
  request(learner: number, request: ForwardedRequest, identities: readonly Identity[] | null): void {
    if (!isWrite(request.opcode) && !(isKeeperWrite(request.opcode) && this.#ctx.options.keeperExtensions === true))
      return;
    this.#ctx.audit?.forwarded(request, identities ?? []);
    this.#orRefuse(undefined, request, () => this.#forwarded(learner, request, identities));
  }

  /** Proposes an error, unless `propose` returns 0. */
  #orRefuse(connection: Connection | undefined, request: Omit<ForwardedRequest, 'body'>, propose: () => number): void {
    let code: number;
    try {
      code = propose();
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      code = errorCodes.MarshallingError;
    }
    if (code === 0) return;
    this.#begin();
    this.#submit(connection, request.cxid, clientOpcode(request.opcode), request.session, { kind: 'error', code });
  }

  /** Proposes a forwarded write and returns 0, or returns an error code. */
  #forwarded(learner: number, request: ForwardedRequest, identities: readonly Identity[] | null): number {
    const { sessions, options } = this.#ctx;
    const { session: id, cxid, opcode } = request;
    // The learner has applied its own jute.maxbuffer, which may be larger than this server's.
    const body = new JuteReader(request.body, 0, request.body.length, limits.learnerFieldBytesMax);
    const session = sessions.get(id);
    if (opcode === opcodes.createSession) return this.#openFor(learner, id, cxid, body.int());
    if (session === undefined ? !this.#ended.mayBeLocal(id, options) : session.closing)
      return errorCodes.SessionExpired;
    if (session !== undefined) {
      if (!this.#parts.holders.owns(id, learner)) return errorCodes.SessionMoved;
      // The learner's report of its live clients may wait behind this write. But a delayed write may be a dead client's.
      if (!this.#ctx.throttle.budgets.delay) sessions.touch(session);
      if (opcode === opcodes.closeSession) {
        session.closing = true;
        this.closeSession(undefined, cxid, id);
        return 0;
      }
    } else if (opcode === opcodes.closeSession) return errorCodes.SessionExpired;
    // Only a server's own requests lack identities, and without them no ACL can be checked.
    if (identities === null) return errorCodes.MarshallingError;
    const ephemeralRefusal = session === undefined ? errorCodes.SessionExpired : 0;
    const by = { session: id, identities, ephemeralRefusal, aclRoom: aclRoomOf(this.#ctx) };
    return this.#propose(undefined, cxid, opcode, by, body) ? 0 : errorCodes.Unimplemented;
  }

  /** Creates a session for a learner. If two servers issued the same id, the second client has to retry. */
  #openFor(learner: number, id: SessionId, cxid: number, timeoutMs: number): number {
    const { sessions, locals } = this.#ctx;
    if (id === 0n) return errorCodes.BadArguments; // ephemeralOwner 0 means a persistent node
    if (sessions.get(id) !== undefined || locals.get(id) !== undefined) return errorCodes.SessionMoved;
    sessions.add(id, timeoutMs);
    this.#parts.holders.move(id, learner);
    this.#parts.claims.claim(learner, id);
    this.openSession(undefined, id, cxid, timeoutMs);
    return 0;
  }

  /** Moves a session to a learner. False if the session has expired. */
  revalidateFor(learner: number, id: SessionId, timeoutMs: number): boolean {
    const { holders } = this.#parts;
    const session = this.#ctx.sessions.get(id);
    if (session === undefined || session.closing) return false;
    const holder = holders.get(id);
    holders.move(id, learner);
    this.#parts.claims.claim(learner, id);
    this.#ctx.host.probe?.sessions?.moved(id, learner, this.#ctx.now);
    if (holder !== undefined) this.#ctx.disconnect(holder);
    this.resume(session, timeoutMs);
    return true;
  }

  /** Before a sync is answered, notifies the learner if it no longer owns the session. */
  syncFor(learner: number, id: SessionId): void {
    if (this.#ctx.sessions.get(id) !== undefined && !this.#parts.holders.owns(id, learner))
      this.#leading.moved?.(id, learner);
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

  // Turning requests into transactions.

  /** Prepares and proposes a write. Returns false for an operation that clients may not send. */
  #propose(connection: Connection | undefined, xid: number, opcode: number, by: Requester, body: JuteReader): boolean {
    this.#begin();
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

  #begin(): void {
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
      request: connection === undefined || opcode === opcodes.createSession ? undefined : this.#request,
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
      commitWrite(this.#parts, write, this.#inFlight.length > 0);
      if (write.txn.kind === 'closeSession' && this.#ctx.options.localSessionsEnabled === true)
        this.#ended.add(write.header.clientId);
    }
    this.#inFlight.applied(zxid);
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
