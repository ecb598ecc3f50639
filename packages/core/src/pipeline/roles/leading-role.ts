// A leader or standalone server. It decides the life of every global session, whichever server has its client, and
// whether a session may write. What it lets through becomes a transaction in writes/proposals.ts.

import { JuteReader, ProtocolError, errorCodes, limits, opcodes } from '@corral/protocol';
import type { ForwardedRequest, SessionId } from '@corral/protocol';
import type { Room } from '../../acl/permissions.ts';
import type { Identity } from '../../acl/schemes.ts';
import { invariant } from '../../base/invariant.ts';
import type { Identities, LeaderClients } from '../../contract/clients.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Connection, DeferredFrame, Forwarded, KeptRequest, WaitingSync } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { LeadingOrdering } from '../context/ordering.ts';
import { refuseSession, replyToHandshake } from '../context/reply.ts';
import { isKeeperWrite } from '../keeper-format/lowering.ts';
import { prepareKeeperWrite } from '../keeper/prepare.ts';
import { EndedSessions } from '../sessions/ended-sessions.ts';
import { SessionClaims } from '../sessions/session-claims.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { operatorCxid } from '../writes/apply.ts';
import { keepRequest } from '../writes/kept-requests.ts';
import { moveCxid } from '../writes/moves.ts';
import { asksForEphemeral } from '../writes/prepare-multi.ts';
import { isWrite } from '../writes/prepare.ts';
import { Proposals } from '../writes/proposals.ts';
import type { WritesInFlight } from '../writes/write-queue.ts';
import type { LastingParts, ServingRole } from './role.ts';

/** The ACLs of a request must fit the size limit of a transaction. */
const aclRoomOf = ({ options }: Context): Room => ({ bytes: options.fieldBytesMax });

const isIdentity = (id: NonNullable<Identities>[number]): id is Identity => id.scheme !== null && id.id !== null;

export class LeadingRole implements ServingRole, LeaderClients {
  readonly kind = 'leading';
  readonly refusal: 'leaderServes' | undefined;
  readonly opensSessions = true;
  readonly ownWrites: Readonly<WritesInFlight>;
  readonly proposals: Proposals;
  readonly claims: SessionClaims;
  readonly #parts: LastingParts;
  readonly #ctx: Context;
  readonly #sessions: Sessions;
  readonly #ordering: LeadingOrdering;
  readonly #ended = new EndedSessions();

  constructor(parts: LastingParts, ordering: LeadingOrdering) {
    const { ctx, admission, sessions } = parts;
    const sessionClosed = (id: SessionId): void => this.#closed(id);
    this.refusal = ordering.rejectsClients === true ? 'leaderServes' : undefined;
    this.claims = new SessionClaims(ctx.sessions, sessions, ordering.members);
    this.proposals = new Proposals({ ctx, admission, prepareKeeperWrite, sessionClosed }, ordering);
    this.ownWrites = this.proposals.inFlight.own;
    this.#parts = parts;
    this.#ctx = ctx;
    this.#sessions = sessions;
    this.#ordering = ordering;
  }

  get outstandingCount(): number {
    return this.proposals.inFlight.length;
  }

  get bytesInFlight(): number {
    return this.proposals.inFlight.bytes;
  }

  // A session opens or moves, here or at a learner.

  open(connection: Connection, id: SessionId, timeoutMs: number): void {
    this.#sessions.connect(connection, id, timeoutMs);
    this.proposals.openSession(connection, id, 0, timeoutMs);
  }

  /** Returns 0 or an error code. If two servers issued the same id, the second client has to retry. */
  #openFor(learner: number, id: SessionId, cxid: number, timeoutMs: number): number {
    const { sessions, locals } = this.#ctx;
    if (id === 0n) return errorCodes.BadArguments; // ephemeralOwner 0 means a persistent node
    if (sessions.get(id) !== undefined || locals.get(id) !== undefined) return errorCodes.SessionMoved;
    this.#sessions.openFor(learner, id, timeoutMs);
    this.claims.claim(learner, id);
    this.proposals.openSession(undefined, id, cxid, timeoutMs);
    return 0;
  }

  resume(connection: Connection, id: SessionId, timeoutMs: number): void {
    const ctx = this.#ctx;
    const session = ctx.sessions.get(id);
    if (session === undefined || session.closing) return this.#refuseExpired(connection, id);
    this.#sessions.takeOver(connection, session);
    if (!this.#renew(session, timeoutMs)) return replyToHandshake(ctx, connection, true);
    connection.isRevalidating = true;
    this.#whenCommitted(() => {
      connection.isRevalidating = false;
      if (connection.state !== 'gone') replyToHandshake(ctx, connection, true);
      this.#parts.unstall();
    });
  }

  /** The answer is final for the client, so it waits until the session's end is certain. */
  #refuseExpired(connection: Connection, id: SessionId): void {
    connection.isRevalidating = true;
    this.#whenCommitted(() => {
      if (connection.state !== 'gone') refuseSession(this.#ctx, connection, 'sessionExpired', id);
    });
  }

  revalidate(learner: number, id: SessionId, timeoutMs: number): boolean {
    const session = this.#ctx.sessions.get(id);
    if (session === undefined || session.closing) return false;
    this.#sessions.moveTo(learner, id);
    this.claims.claim(learner, id);
    this.#renew(session, timeoutMs);
    return true;
  }

  /** Renews a resumed session, and proposes the record of its move. False if this server logs none. */
  #renew(session: Session, timeoutMs: number): boolean {
    const isChanged = timeoutMs !== session.timeoutMs || timeoutMs !== session.loggedTimeoutMs;
    this.#sessions.renew(session, timeoutMs);
    if (this.#ordering.areMovesLogged !== true) return false;
    if (isChanged) this.proposals.openSession(undefined, session.id, moveCxid, timeoutMs);
    this.proposals.moveSession(session.id);
    return true;
  }

  /** Calls back once all proposals so far are committed, and no other leader can have committed any. */
  #whenCommitted(done: () => void): void {
    if (this.#ordering.confirm === undefined) this.proposals.inFlight.afterAll(done);
    else this.#ordering.confirm(done);
  }

  /** A leader orders all moves itself. */
  isRevalidating(): boolean {
    return false;
  }

  tellMoved(id: SessionId, learner: number): void {
    this.#ordering.moved?.(id, learner);
  }

  tellIfMoved(learner: number, id: SessionId): void {
    if (this.#ctx.sessions.get(id) !== undefined && !this.#sessions.owns(id, learner)) this.tellMoved(id, learner);
  }

  // A session stays alive, or ends.

  touch(session: Session): void {
    this.#sessions.touch(session);
  }

  touched(id: SessionId): void {
    const session = this.#ctx.sessions.get(id);
    if (session !== undefined) this.#sessions.touch(session);
  }

  expire(): boolean {
    const { now, sessions } = this.#ctx;
    for (const session of this.#sessions.takeExpired((due) => this.claims.mayExpire(due, now))) this.#expire(session);
    return sessions.hasMore;
  }

  /** Expires a session regardless of its timeout. False if it does not exist. */
  expireNow(id: SessionId): boolean {
    const session = this.#ctx.sessions.get(id);
    if (session === undefined || session.closing) return false;
    this.#expire(session);
    return true;
  }

  #expire(session: Session): void {
    this.#sessions.reportExpiry(session, this.#sessions.owners.get(session.id));
    this.#close(session, undefined, 0);
  }

  close(session: Session): void {
    if (!session.closing) this.#close(session, undefined, operatorCxid);
  }

  #close(session: Session, asker: Connection | undefined, xid: number, request?: KeptRequest): void {
    this.#sessions.beginClose(session, asker);
    this.proposals.closeSession(asker, xid, session.id, request);
  }

  /** A closeSession has been applied. */
  #closed(id: SessionId): void {
    this.#sessions.ended(id);
    this.claims.ended(id);
    if (this.#ctx.options.localSessionsEnabled === true) this.#ended.add(id);
  }

  // Requests of this server's clients.

  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void {
    const session = connection.session!;
    // Without an upgrade, the prepare stage rejects the ephemeral node.
    const mayUpgrade = session.scope === 'local' && this.#ctx.options.localSessionsUpgradingEnabled === true;
    if (mayUpgrade && asksForEphemeral(opcode, body)) {
      this.#sessions.upgradeNow(connection, session);
      this.proposals.openSession(undefined, session.id, 0, session.timeoutMs);
    }
    const kept = this.#ordering.areMovesLogged === true ? keepRequest(this.#ctx, connection, opcode, body) : undefined;
    if (!this.#write(connection, xid, opcode, body, connection.identities, kept))
      this.#parts.admission.refuse(connection, xid, errorCodes.Unimplemented);
  }

  /** Like a forwarded write, it always results in a transaction. */
  repeat({ connection, xid, request }: Forwarded): void {
    const { opcode, bytes, start, end, identities } = request!;
    const body = new JuteReader(bytes, start, end, this.#ctx.options.fieldBytesMax);
    this.#orRefuse(connection, { session: connection.session!.id, cxid: xid, opcode }, () =>
      this.#write(connection, xid, opcode, body, identities, undefined) ? 0 : errorCodes.Unimplemented,
    );
  }

  /** False for an operation that clients may not send. `kept`: the copy that a later leader may be sent. */
  #write(
    connection: Connection,
    xid: number,
    opcode: number,
    body: JuteReader,
    identities: readonly Identity[],
    kept: KeptRequest | undefined,
  ): boolean {
    const session = connection.session!;
    invariant(!session.closing, 'a session that is closing has no open connection');
    if (opcode === opcodes.closeSession) {
      connection.state = 'ending';
      this.#close(session, connection, xid, kept);
      return true;
    }
    const ephemeralRefusal = session.scope === 'global' ? 0 : errorCodes.EphemeralOnLocalSession;
    const by = { session: session.id, identities, ephemeralRefusal, aclRoom: aclRoomOf(this.#ctx) };
    return this.proposals.write(connection, xid, opcode, by, body, kept);
  }

  sync(connection: Connection, _xid: number, frame: () => DeferredFrame): boolean {
    if (this.#ordering.confirm === undefined) return false;
    this.confirm(connection, this.#parts.admission.queue.enqueueSync(connection, frame()));
    return true;
  }

  confirm(connection: Connection, sync: WaitingSync): void {
    this.#ordering.confirm!(() => {
      this.#parts.admission.queue.arrived(connection, sync);
      this.#parts.unstall();
    });
  }

  deliver(): void {
    invariant(false, 'only a learner is delivered transactions from a leader');
  }

  // Writes that learners have forwarded.

  /** It always results in a transaction, from which the learner answers it. */
  request(learner: number, request: ForwardedRequest, sent: Identities): void {
    if (!isWrite(request.opcode) && !(isKeeperWrite(request.opcode) && this.#ctx.options.keeperExtensions === true))
      return;
    const identities = sent?.filter(isIdentity) ?? null;
    this.#ctx.audit?.forwarded(request, identities ?? []);
    this.#orRefuse(undefined, request, () => this.#forwarded(learner, request, identities));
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
      if (!this.#sessions.owns(id, learner)) return errorCodes.SessionMoved;
      // The learner's report of its live clients may wait behind this write. But a delayed write may be a dead client's.
      if (!this.#ctx.throttle.budgets.delay) this.#sessions.touch(session);
      if (opcode === opcodes.closeSession) {
        this.#close(session, undefined, cxid);
        return 0;
      }
    } else if (opcode === opcodes.closeSession) return errorCodes.SessionExpired;
    // Only a server's own requests lack identities, and without them no ACL can be checked.
    if (identities === null) return errorCodes.MarshallingError;
    const ephemeralRefusal = session === undefined ? errorCodes.SessionExpired : 0;
    const by = { session: id, identities, ephemeralRefusal, aclRoom: aclRoomOf(this.#ctx) };
    return this.proposals.write(undefined, cxid, opcode, by, body, undefined) ? 0 : errorCodes.Unimplemented;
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
    if (code !== 0) this.proposals.fail(connection, request, code);
  }
}
