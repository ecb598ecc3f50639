// The request pipeline of one server: admit -> prepare -> (Zab) -> apply -> reply. This file wires up its parts, and is
// the only one that knows which role is the current one (roles/role.ts).

import { errorCodes, opcodes } from '@corral/protocol';
import type { JuteReader, SessionId, Zxid } from '@corral/protocol';
import { ChurnMap } from '../base/churn-map.ts';
import { invariant } from '../base/invariant.ts';
import type { Host } from '../contract/effects.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import type { Txn, TxnHeader } from '../log/txn.ts';
import { newSessionId } from '../sessions/session-id.ts';
import { SessionTable } from '../sessions/session-table.ts';
import type { Session } from '../sessions/session-table.ts';
import type { State } from '../state/state.ts';
import { CachedReads } from './clients/cached-reads.ts';
import { Connections, expireHandshakes } from './clients/connections.ts';
import { Handshakes } from './clients/handshakes.ts';
import type { Connection, DeferredFrame } from './connection/connection.ts';
import { connectionBytes } from './connection/memory-budget.ts';
import { costs } from './connection/work-budget.ts';
import type { Context } from './context/context.ts';
import { newContext, roleContext } from './context/new-context.ts';
import type { Ordering } from './context/ordering.ts';
import { isKeeperWrite } from './keeper-format/lowering.ts';
import { keeperHandlers } from './keeper/handlers.ts';
import { serverOpcode } from './keeper/prepare.ts';
import { VirtualNodes } from './keeper/virtual-nodes.ts';
import { Admission } from './requests/admit.ts';
import type { Next } from './requests/admit.ts';
import { LeaderlessRole } from './roles/leaderless-role.ts';
import { LeadingRole } from './roles/leading-role.ts';
import { LearningRole } from './roles/learning-role.ts';
import { closeUnrepeatable, closeUnsettled, expectAnswers, resubmit } from './roles/role-change.ts';
import type { Continuity } from './roles/role-change.ts';
import type { LastingParts, PipelineRole } from './roles/role.ts';
import { Sessions } from './sessions/sessions.ts';
import { WatchNotifier } from './writes/notify.ts';
import { inFlightBytesMax } from './writes/write-queue.ts';
import type { WritesInFlight } from './writes/write-queue.ts';

const refusesKeeperWrites = (ordering: Ordering): boolean =>
  ordering.kind === 'learning' && ordering.leader.acceptsKeeperWrites !== true;

export class Pipeline implements Next {
  readonly ctx: Context;
  readonly connections: Connections;
  readonly cachedReads: CachedReads;
  readonly sessions: Sessions;
  readonly #admission: Admission;
  readonly #handshakes: Handshakes;
  readonly #lasting: LastingParts;
  /** True under a leader that would ignore ClickHouse Keeper's writes, so that their clients would wait forever. */
  readonly #refusesKeeperWrites: boolean;
  #role: PipelineRole;

  /** `before` passes on its statistics, rate limits and session id counter. */
  constructor(options: ReplicaOptions, host: Host, state: State, ordering: Ordering, before?: Pipeline) {
    const byId = new ChurnMap<number, Connection>();
    const locals = new SessionTable(options.tickMs, 'local');
    const ctx = (this.ctx = newContext(options, host, state, ordering, before?.ctx, {
      connections: byId,
      locals,
      touchSession: (session) => this.#touch(session),
      markDirty: (connection) => this.connections.markDirty(connection),
      sendNow: () => this.connections.sendNow(),
      disconnect: (connection, by) => this.connections.disconnect(connection, by),
    }));
    this.#refusesKeeperWrites = refusesKeeperWrites(ordering);
    const handlers =
      options.keeperExtensions === true ? keeperHandlers(new VirtualNodes(ctx, !this.#refusesKeeperWrites)) : undefined;
    const admission = (this.#admission = new Admission(ctx, this, handlers));
    const sessions = (this.sessions = new Sessions(ctx, locals, (id, from) => this.leading?.tellMoved(id, from)));
    this.connections = new Connections(byId, { ctx, role: () => this.#role, admission, sessions, load: this });
    this.cachedReads = new CachedReads(ctx, this.connections);
    this.#handshakes = new Handshakes(ctx, sessions);
    this.#lasting = { ctx, admission, sessions, unstall: () => this.connections.resumeLater() };
    this.#role = this.#newRole(ordering);
    state.announceTo(new WatchNotifier(ctx));
  }

  // The role. Only the engine asks for a particular one, to connect it to Zab.

  get roleKind(): Ordering['kind'] {
    return this.#role.kind;
  }

  get leading(): LeadingRole | undefined {
    return this.#role instanceof LeadingRole ? this.#role : undefined;
  }

  get learning(): LearningRole | undefined {
    return this.#role instanceof LearningRole ? this.#role : undefined;
  }

  #newRole(ordering: Ordering): PipelineRole {
    this.#leaveRole(ordering);
    if (ordering.kind !== 'closed') this.sessions.restart();
    if (ordering.kind === 'leading') return new LeadingRole(this.#lasting, ordering);
    if (ordering.kind === 'learning') return new LearningRole(this.#lasting, ordering);
    return new LeaderlessRole(this.#lasting, ordering.kind);
  }

  /** Forgets the pending changes of the last role, and those of its writes that no client waits for. */
  #leaveRole(next: Ordering): void {
    Object.assign(this.ctx, roleContext(this.ctx, next));
    this.ctx.audit?.abandon('unawaited');
  }

  // Changes of role that keep the connections (roles/role-change.ts).

  /** False if the clients must connect again. Those of ClickHouse Keeper learn only then which writes they may send. */
  suits(next: Ordering): boolean {
    if (next.kind === 'leading' && next.rejectsClients === true) return false;
    return this.ctx.options.keeperExtensions !== true || refusesKeeperWrites(next) === this.#refusesKeeperWrites;
  }

  awaitLeader(closed: Ordering): void {
    closeUnsettled(this.#lasting, this.#role);
    this.#leaveRole(closed);
    const role = (this.#role = new LeaderlessRole(this.#lasting, 'closed'));
    expectAnswers(this.ctx, role.ownWrites);
  }

  goOn(next: Ordering, continuity: Continuity): void {
    closeUnrepeatable(this.ctx, continuity);
    this.sessions.resetOwners(continuity.owners);
    this.#role = this.#newRole(next);
    this.connections.resume();
  }

  /** Call after `goOn`. Returns the number of writes. */
  resubmit(): number {
    const role = this.leading ?? this.learning;
    invariant(role !== undefined, 'requests are submitted again only to an established leader');
    return resubmit(this.ctx, role);
  }

  // The load.

  /** Writes in flight: proposed or forwarded, and not yet committed. */
  get outstandingCount(): number {
    return this.#role.outstandingCount;
  }

  get heldBytes(): number {
    const { tree, watches, connections, memory } = this.ctx;
    return tree.sizeBytes + watches.bytes + connections.size * connectionBytes + memory.inputBytes + memory.outputBytes;
  }

  get bytesInFlight(): number {
    return this.#role.bytesInFlight;
  }

  /**
   * The writes that count against the limits of admission: those of this server's clients, as in ZooKeeper. A leader
   * never holds back a forwarded write, so if those counted, they could keep its own clients out for good.
   */
  get ownWrites(): Readonly<WritesInFlight> {
    return this.#role.ownWrites;
  }

  get byteLoad(): number {
    return this.ownWrites.bytes / inFlightBytesMax(this.ctx.options);
  }

  get isFull(): boolean {
    return this.byteLoad >= 1 || this.ownWrites.count >= this.ctx.options.outstandingMax;
  }

  get isThrottled(): boolean {
    const { inFlightMax = 0 } = this.ctx.options;
    return inFlightMax > 0 && this.ownWrites.count >= inFlightMax;
  }

  get isHeld(): boolean {
    return this.connections.isHeld;
  }

  get lacksLeader(): boolean {
    return this.#role.refusal === 'noLeader';
  }

  // Periodic and deferred work.

  /** Refuses clients while the server makes no progress. They cannot ping meanwhile, so their timeouts restart. */
  suspend(isStalled: boolean): void {
    if (isStalled === this.connections.isSuspended) return;
    this.connections.suspend(isStalled);
    if (!isStalled) this.sessions.touchAll();
  }

  /** Called at every tick: expires sessions, and connections without a handshake. */
  expire(): void {
    this.expireSessions();
    expireHandshakes(this.ctx);
    this.ctx.throttle.sweep(this.ctx.now);
    if (this.ctx.tree.memory.tick()) this.ctx.work.ask();
  }

  /** No session expires while this server does not listen to its clients. */
  expireSessions(): void {
    if (this.connections.isSuspended || !this.connections.lease.isValid) return;
    const areMoreDue = this.#role.expire();
    this.sessions.expireLocals();
    if (areMoreDue || this.ctx.locals.hasMore) this.ctx.work.ask();
  }

  /** Expires a global session regardless of its timeout. False if it does not exist or this server is not the leader. */
  expireNow(id: SessionId): boolean {
    return this.leading?.expireNow(id) ?? false;
  }

  /** Closes a session for an operator. Does nothing if it is unknown, or is global and there is no leader. */
  endSession(id: SessionId): void {
    if (this.ctx.locals.get(id)?.scope === 'local') return this.sessions.endLocal(id, 'operator');
    const session = this.ctx.sessions.get(id);
    if (session?.persisted === true) this.#role.close(session);
  }

  /** Continues the work that exceeded the budget of the previous event loop turn. */
  turn(): void {
    const { work, watches, sessions, locals, thresholds } = this.ctx;
    // The sweep must keep up with the watches that the last turn may have added.
    const entries = thresholds.sweptPerTurn + Math.min(work.spent, thresholds.clientUnitsPerTurn) / costs.watch;
    work.turn();
    if (!watches.sweep(entries)) work.ask();
    if (this.ctx.tree.memory.slice()) work.ask();
    if (sessions.hasMore || locals.hasMore) this.expireSessions();
    this.connections.turn();
  }

  // Handlers for client requests that have passed admission.

  handshake(connection: Connection, body: JuteReader): void {
    this.#handshakes.receive(this.#role, connection, body);
  }

  /** A session that is being upgraded has no timeout: this server no longer keeps one, and the leader not yet. */
  #touch(session: Session): void {
    if (session.scope === 'global') this.#role.touch(session);
    else if (session.scope === 'local') this.sessions.touchLocal(session);
  }

  write(connection: Connection, xid: number, sent: number, body: JuteReader): void {
    const opcode = this.ctx.options.keeperExtensions === true ? serverOpcode(sent, body) : sent;
    if (this.#refusesKeeperWrites && isKeeperWrite(opcode))
      return this.#admission.refuse(connection, xid, errorCodes.Unimplemented, 'keeperOperation');
    if (opcode === opcodes.closeSession && connection.session!.scope === 'local') this.#closeLocal(connection, xid);
    else this.#role.write(connection, xid, opcode, body);
  }

  /** A local session needs no transaction to close. The reply follows those of the requests in flight. */
  #closeLocal(connection: Connection, xid: number): void {
    this.ctx.audit?.record(connection, 'closeSession', 0);
    connection.state = 'ending';
    this.#admission.queue.endSession(connection, xid);
  }

  localClosed(connection: Connection): void {
    this.sessions.endLocal(connection.session!.id, 'closed');
    this.ctx.disconnect(connection);
  }

  sync(connection: Connection, xid: number, frame: () => DeferredFrame): boolean {
    return this.#role.sync(connection, xid, frame);
  }

  // Applying committed transactions.

  /** On a leader: applies and answers all proposals up to `zxid`. */
  committed(zxid: Zxid): void {
    this.leading?.proposals.committed(zxid);
    this.connections.resumeWaiting();
  }

  /** Elsewhere: applies the next committed transaction, and replies if a client of this server waits for it. */
  deliver(header: TxnHeader, txn: Txn): void {
    this.#role.deliver(header, txn);
    this.connections.resumeLater();
  }

  /** Causes two transactions, whose digests show if the tree has diverged. Does nothing before a learner serves. */
  requestDigests(): void {
    const id = newSessionId(this.ctx);
    this.learning?.requestDigests(id);
  }
}
