// A follower or observer. It needs its leader for writes, syncs and global sessions. A forwarded write is answered when
// its transaction is committed (writes/forwarded.ts).

import { JuteWriter, errorCodes, intAt, opcodes, records } from '@corral/protocol';
import type { JuteReader, SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { KeptSessions, LagPosition, LeaderAccess, LearnerClients } from '../../contract/clients.ts';
import type { Txn, TxnHeader } from '../../log/txn.ts';
import type { RosterView } from '../../sessions/passwords.ts';
import type { Session } from '../../sessions/session-table.ts';
import type { Connection, DeferredFrame, Forwarded, KeptRequest, WaitingSync } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { LearningOrdering, Ordering } from '../context/ordering.ts';
import { replyToHandshake, refuseClient, refuseSession } from '../context/reply.ts';
import { clientOpcode, isKeeperWrite } from '../keeper-format/lowering.ts';
import type { Admission } from '../requests/admit.ts';
import { LagGate } from '../sessions/lag-gate.ts';
import { OwnClaims } from '../sessions/own-claims.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { operatorCxid } from '../writes/apply.ts';
import { ForwardedWrites } from '../writes/forwarded.ts';
import { bodyOf, keepRequest, partOpcodesOf } from '../writes/kept-requests.ts';
import { asksForEphemeral } from '../writes/prepare-multi.ts';
import { isClientsDeleteContainer } from '../writes/prepare.ts';
import type { LastingParts, ServingRole } from './role.ts';

interface Revalidation {
  /** The client that is resuming the session; undefined if no client waits for the answer. */
  readonly connection: Connection | undefined;
  readonly timeoutMs: number;
}

const noBytes = new Uint8Array(0);

/** The body of a sync for the path `/`. */
const rootPath = Uint8Array.of(0, 0, 0, 1, 0x2f);

export class LearningRole implements ServingRole, LearnerClients {
  readonly kind = 'learning';
  readonly refusal = undefined;
  readonly ownWrites: ForwardedWrites;
  readonly #ctx: Context;
  readonly #admission: Admission;
  readonly #sessions: Sessions;
  readonly #leader: LeaderAccess;
  readonly #roster: RosterView | undefined;
  readonly #areMovesLogged: boolean;
  readonly #unstall: () => void;
  /** Unanswered REVALIDATEs by session, oldest first. No list is empty. */
  readonly #revalidations = new Map<SessionId, Revalidation[]>();
  /** Pending syncs, in the order in which the leader answers. An entry without `sync` is a barrier (forwarded.ts). */
  readonly #syncs: { readonly connection: Connection; readonly sync?: WaitingSync }[] = [];
  /** The sessions that were heard since the last report to the leader. */
  readonly #touched = new Set<Session>();
  readonly #claims: OwnClaims;
  readonly #gate: LagGate;
  readonly #body = new JuteWriter(4);

  constructor(parts: LastingParts, ordering: Ordering & LearningOrdering) {
    const { ctx, admission, sessions, unstall } = parts;
    this.ownWrites = new ForwardedWrites(parts, this);
    this.#ctx = ctx;
    this.#admission = admission;
    this.#sessions = sessions;
    this.#leader = ordering.leader;
    this.#roster = ordering.roster;
    this.#areMovesLogged = ordering.areMovesLogged === true;
    this.#unstall = unstall;
    this.#claims = new OwnClaims(ctx, sessions);
    this.#gate = new LagGate(ctx, sessions, this.#claims, (id) => this.ownWrites.has(id) || this.isRevalidating(id));
  }

  get outstandingCount(): number {
    return this.ownWrites.count;
  }

  get bytesInFlight(): number {
    return this.ownWrites.bytes;
  }

  // Opening, resuming and closing sessions through the leader.

  get opensSessions(): boolean {
    return this.#gate.opensSessions;
  }

  open(connection: Connection, id: SessionId, timeoutMs: number): void {
    this.#create(connection, this.#sessions.connect(connection, id, timeoutMs), 'new');
  }

  /** Forwards a createSession. For an `upgrade`, the client already has the session and gets no reply. */
  #create(connection: Connection, { id, timeoutMs }: Session, reason: 'new' | 'upgrade'): void {
    const asked = this.#ask(connection, id, 0, opcodes.createSession, { isUpgrade: reason === 'upgrade' });
    if (reason === 'new') connection.waiting.push(asked);
    this.#claims.add(id, timeoutMs);
    this.#forwardCreate(id, timeoutMs);
  }

  #forwardCreate(session: SessionId, timeoutMs: number): void {
    this.#body.clear();
    this.#body.int(timeoutMs);
    this.#leader.forward({ session, cxid: 0, opcode: opcodes.createSession, body: this.#body.view() }, null);
  }

  /** Asks the leader to validate a resumed session. No request is admitted until it has answered. */
  resume(connection: Connection, id: SessionId, timeoutMs: number): void {
    invariant(!connection.isRevalidating, 'a connection has one handshake');
    const answer = this.#gate.resume(id);
    if (answer === 'refuse') return refuseClient(this.#ctx, connection, 'behind');
    // No request of the older connection may follow the move, because the leader cannot tell the two apart.
    this.#sessions.disconnect(id);
    // A client that has lost the reply to a write may read to learn its outcome, so the backlog must be applied first.
    connection.isRevalidating = answer !== 'atOnce' || this.ownWrites.has(id);
    connection.barrier = 'needed';
    this.#claim(connection.isRevalidating ? connection : undefined, id, timeoutMs);
    if (answer !== 'afterLeader') this.#accept(connection, id, timeoutMs);
  }

  #claim(connection: Connection | undefined, id: SessionId, timeoutMs: number): void {
    const asked = this.#revalidations.get(id);
    if (asked === undefined) this.#revalidations.set(id, [{ connection, timeoutMs }]);
    else asked.push({ connection, timeoutMs });
    this.#claims.add(id, timeoutMs);
    this.#leader.revalidate(id, timeoutMs);
  }

  isRevalidating(id: SessionId): boolean {
    return this.#revalidations.has(id);
  }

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
    const isUnsure = isValid ? !this.#claims.mayAnswer(id) : this.#ctx.sessions.get(id)?.persisted === true;
    if (isUnsure) return this.#ctx.disconnect(connection);
    if (!isValid) return refuseSession(this.#ctx, connection, 'sessionExpired', id);
    this.#accept(connection, id, timeoutMs);
    this.#unstall();
  }

  #accept(connection: Connection, id: SessionId, timeoutMs: number): void {
    this.touch(this.#sessions.connect(connection, id, timeoutMs));
    replyToHandshake(this.#ctx, connection, true);
  }

  /** The leader accepts that only from the owner, so this server claims the session first. */
  close({ id, timeoutMs }: Session): void {
    this.#claim(undefined, id, timeoutMs);
    this.#leader.forward({ session: id, cxid: operatorCxid, opcode: opcodes.closeSession, body: noBytes }, []);
  }

  // Keeping sessions alive. The leader expires them.

  touch(session: Session): void {
    this.#sessions.heard(session, this.#ctx.now);
    this.#touched.add(session);
  }

  takeTouched(): (readonly [SessionId, number])[] {
    const touched = [...this.#touched].map(({ id, timeoutMs }) => [id, timeoutMs] as const);
    this.#touched.clear();
    return touched;
  }

  expire(): boolean {
    return false;
  }

  beginClaims(kept: KeptSessions | undefined): SessionId[] {
    this.#claims.begin();
    if (kept !== undefined) this.#gate.expectBack(kept);
    return this.#claims.all;
  }

  releaseSilent(at: number): SessionId[] {
    return this.#claims.releaseSilent(at);
  }

  lapsed(ms: number): void {
    this.#claims.lapsed(ms);
  }

  lagsAs(position: LagPosition): void {
    this.#gate.set(position);
  }

  keptAlive(): KeptSessions {
    return this.#gate.keptAlive();
  }

  // Forwarding client requests to the leader.

  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void {
    const session = connection.session!;
    if (session.scope === 'local' && asksForEphemeral(opcode, body)) {
      if (this.#ctx.options.localSessionsUpgradingEnabled === true) {
        this.#sessions.beginUpgrade(session);
        this.#create(connection, session, 'upgrade');
      } else if (clientOpcode(opcode) !== opcodes.multi) {
        // A multi is still forwarded, so that the leader reports which operation failed.
        return this.#admission.refuse(connection, xid, errorCodes.EphemeralOnLocalSession);
      }
    }
    if (opcode === opcodes.createSession) {
      body.int(); // throws if the request is malformed too
      return this.#admission.refuse(connection, xid, errorCodes.Unimplemented);
    }
    const request = keepRequest(this.#ctx, connection, opcode, body);
    if (opcode === opcodes.deleteContainer && isClientsDeleteContainer(body))
      return this.#admission.refuse(connection, xid, errorCodes.Unimplemented);
    if (opcode === opcodes.closeSession) connection.state = 'ending';
    const { id } = session;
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

  repeat(asked: Forwarded): void {
    asked.connection.waiting.push(asked);
    this.ownWrites.add(asked.connection.session!.id, asked);
    this.#forward(asked, asked.request!);
    asked.request = undefined;
  }

  #forward({ connection, xid }: Forwarded, request: KeptRequest): void {
    const { opcode, identities } = request;
    this.#leader.forward({ session: connection.session!.id, cxid: xid, opcode, body: bodyOf(request) }, identities);
  }

  #sendBarrier(connection: Connection, session: SessionId): void {
    connection.barrier = 'sent';
    this.#syncs.push({ connection });
    this.#leader.forward({ session, cxid: 0, opcode: opcodes.sync, body: rootPath }, connection.identities);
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
    this.ownWrites.add(session, asked);
    return asked;
  }

  sync(connection: Connection, _xid: number, frame: () => DeferredFrame): boolean {
    this.confirm(connection, this.#admission.queue.enqueueSync(connection, frame()));
    return true;
  }

  confirm(connection: Connection, sync: WaitingSync): void {
    const { bytes, start, end, identities } = sync.frame;
    const body = bytes.subarray(start + records.requestHeaderBytes, end);
    this.#syncs.push({ connection, sync });
    const request = { session: connection.session!.id, cxid: intAt(bytes, start), opcode: opcodes.sync, body };
    this.#leader.forward(request, identities);
  }

  synced(): void {
    const oldest = this.#syncs.shift();
    if (oldest === undefined) return;
    if (oldest.sync === undefined) return void (oldest.connection.barrier = 'none');
    this.#admission.queue.arrived(oldest.connection, oldest.sync);
    this.#unstall();
  }

  /** Creates and closes a session. The digests of these two harmless transactions show if the tree has diverged. */
  requestDigests(id: SessionId): void {
    this.#forwardCreate(id, 2 * this.#ctx.options.tickMs);
    this.#leader.forward({ session: id, cxid: 1, opcode: opcodes.closeSession, body: noBytes }, []);
  }

  deliver(header: TxnHeader, txn: Txn): void {
    const { sessions } = this.#ctx;
    const ended = txn.kind === 'closeSession' ? sessions.get(header.clientId) : undefined;
    this.ownWrites.deliver(header, txn);
    if (txn.kind === 'createSession') this.#touched.add(sessions.get(header.clientId)!);
    if (ended === undefined) return;
    this.#touched.delete(ended);
    this.#claims.ended(ended.id);
  }
}
