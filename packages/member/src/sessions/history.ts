// Records all live and recently ended sessions as this server sees them, from the core's probe. It is diagnostic only:
// not replicated, not persisted, and never used for a decision.

import type { SessionEnd } from '@corral/api';
import type { Closer, Engine, Moment, SessionProbe } from '@corral/core';
import { epochOf, formatZxid } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { ConnectionRecord } from './connection-record.ts';
import { LostNodes } from './lost-nodes.ts';
import { Outages } from './outages.ts';
import { SeenDeletes } from './seen-deletes.ts';
import { SerialList } from './serial-list.ts';
import { recordPacking } from './session-record.ts';
import type { SessionRecord } from './session-record.ts';
import { SessionRing } from './session-ring.ts';

/** Connections and moves retained per session. */
const recentMax = 8;
const none = [] as const;

export interface HistoryParts {
  /** This server's id; 0 for a standalone server. */
  readonly server: number;
  readonly engine: () => Engine;
  readonly moment: () => Moment;
  /** Address and port of a connection, if it has a socket. */
  readonly endpointOf: (connection: number) => string | undefined;
}

export class SessionHistory implements SessionProbe {
  readonly live = new SerialList<SessionRecord>();
  readonly ended = new SessionRing(recordPacking);
  readonly outages = new Outages();
  /** Only live sessions have an entry. */
  readonly seenDeletes = new Map<SessionId, SeenDeletes>();
  readonly parts: HistoryParts;
  /** When recording began, in milliseconds since 1970. */
  readonly since: number;
  readonly #liveById = new Map<SessionId, SessionRecord>();
  /** Records by connection id, looked up on every request. Ids are reused, so the array stays dense. */
  readonly #byConnection: (ConnectionRecord | undefined)[] = [];
  /** Replica states whose sessions `reconcile` has imported. Later changes to them arrive as transactions. */
  readonly #reconciled = new WeakSet<object>();
  readonly #locals = new Set<SessionRecord>();
  readonly #lostNodes = new LostNodes();
  #stopWatching: (() => void) | undefined;

  constructor(parts: HistoryParts) {
    this.parts = parts;
    this.since = parts.moment().wall;
  }

  /** Starts recording: adds the sessions recovered from disk, and measures event loop stalls until `stop`. */
  start(): void {
    const { engine, moment } = this.parts;
    this.reconcile();
    this.outages.leaderChanged(engine().isServing, moment().now);
    this.#stopWatching = this.outages.watch(() => moment().now);
  }

  stop(): void {
    this.#stopWatching?.();
  }

  find(id: SessionId): SessionRecord | undefined {
    return this.#liveById.get(id) ?? this.ended.find(id);
  }

  /** Picks up sessions that were created or closed without a local transaction: in a snapshot, or before startup. */
  reconcile(): void {
    const { state, sessions } = this.parts.engine().inspect();
    if (this.#reconciled.has(state)) return;
    this.#reconciled.add(state);
    for (const record of this.live.before(Infinity, Infinity))
      if (!record.isLocal && sessions.get(record.id) === undefined) this.#end(record, 'unseen');
    for (const { id, timeoutMs, persisted } of sessions.values()) if (persisted) this.#open(id, timeoutMs);
  }

  // Hooks that run for every request, and so must be cheap.

  received(connection: number, opcode: number, clock: Pick<Moment, 'now'>, times = 1): void {
    this.#byConnection[connection]?.received(opcode, clock, times);
  }

  answered(connection: number, ms: number): void {
    this.#byConnection[connection]?.answered(ms);
  }

  sawDelete(connection: number, path: string, zxid: Zxid): void {
    const id = this.#byConnection[connection]?.connection?.session?.id;
    if (id === undefined) return;
    let seen = this.seenDeletes.get(id);
    if (seen === undefined) {
      if (!this.#liveById.has(id)) return;
      this.seenDeletes.set(id, (seen = new SeenDeletes()));
    }
    seen.add(path, zxid);
  }

  // Connection events.

  resuming(id: SessionId, now: number): void {
    const record = this.ended.find(id);
    if (record === undefined) return;
    record.returnedAt ??= now;
    this.ended.update(record.serial, record);
  }

  attached(id: number, now: number): void {
    const { connections, options } = this.parts.engine().inspect();
    const connection = connections.get(id);
    if (connection?.session === undefined) return;
    const record = this.#open(connection.session.id, connection.session.timeoutMs);
    if (connection.session.scope === 'local') {
      record.isLocal = true;
      record.startedAt ??= this.#wallOf(now);
      this.#locals.add(record);
    }
    const address = this.parts.endpointOf(id) ?? connection.address;
    const visit = new ConnectionRecord(connection, address, now, this.outages, options.digest);
    record.visits = record.visits.slice(1 - recentMax).concat(visit);
    record.visitCount++;
    this.#byConnection[id] = visit;
  }

  detached(connection: number, by: Closer, now: number): void {
    const visit = this.#byConnection[connection];
    if (visit === undefined) return;
    this.#byConnection[connection] = undefined;
    const ended = this.ended.find(visit.connection!.session!.id);
    visit.close(ended === undefined ? by : 'end', now);
    if (ended !== undefined) this.ended.update(ended.serial, ended);
  }

  moved(id: SessionId, to: number, at: number): void {
    const record = this.#liveById.get(id);
    if (record !== undefined) record.moves = record.moves.slice(1 - recentMax).concat({ at, to });
  }

  roleChanged(hasLeader: boolean, now: number, keepsClients: boolean): void {
    this.outages.leaderChanged(hasLeader, now);
    if (!keepsClients) for (const record of this.#locals) this.#end(record, 'lost', { decidedBy: this.parts.server });
    if (hasLeader) this.reconcile();
  }

  // Session creation and close.

  created(id: SessionId, timeoutMs: number, wall: number): void {
    const record = this.#open(id, timeoutMs);
    record.startedAt ??= wall;
    record.isLocal = false;
    this.#locals.delete(record);
  }

  expired(id: SessionId, heardAt: number, server: number | undefined, now: number): void {
    const record = this.#liveById.get(id);
    if (record === undefined) return;
    const lastServer = server === undefined ? null : this.parts.server === 0 ? 0 : server;
    // Do not count the time before a standalone server started as client silence.
    const silenceMs = Math.round(Math.min(now - heardAt, this.#wallOf(now) - this.since));
    record.expiry = { at: this.#wallOf(now), silenceMs, lastServer };
  }

  closed(id: SessionId, how: 'closed' | 'expired' | 'operator', zxid: Zxid, wall: number): void {
    const engine = this.parts.engine();
    const session = engine.inspect().sessions.get(id);
    if (session === undefined) return;
    const record = this.#open(id, session.timeoutMs);
    const { zab } = engine;
    const isOfThisLeader = zab?.isServing === true && epochOf(zxid) === zab.local.epochs.current;
    const leader = zab === undefined ? 0 : isOfThisLeader ? (zab.leaderSid ?? null) : null;
    // Match this server's expiry proposal by its time: one proposed in an earlier epoch may never have committed.
    const isOwn = how === 'expired' && record.expiry !== undefined && Math.abs(record.expiry.at - wall) < 100;
    const facts = { at: wall, zxid: formatZxid(zxid), decidedBy: leader };
    this.#end(record, how, isOwn ? { ...facts, ...record.expiry, decidedBy: this.parts.server } : facts);
  }

  closedLocal(id: SessionId, how: 'closed' | 'expired' | 'operator'): void {
    const record = this.#liveById.get(id);
    if (record !== undefined) this.#end(record, how, { ...record.expiry, decidedBy: this.parts.server });
  }

  /** Finds or creates the record of a live session. A snapshot restore can revive a session that had ended. */
  #open(id: SessionId, timeoutMs: number): SessionRecord {
    let record = this.#liveById.get(id);
    if (record === undefined) {
      this.ended.remove(id);
      record = {
        id,
        serial: 0,
        timeoutMs,
        isLocal: false,
        startedAt: null,
        visits: none,
        visitCount: 0,
        moves: none,
        expiry: undefined,
        end: undefined,
        ephemerals: 0,
        lost: none,
        outages: none,
        returnedAt: undefined,
      };
      record.serial = this.live.push(record);
      this.#liveById.set(id, record);
    }
    record.timeoutMs = timeoutMs;
    return record;
  }

  #end(record: SessionRecord, how: SessionEnd['how'], facts: Partial<SessionEnd> = {}): void {
    const { now, wall } = this.parts.moment();
    const { at = wall, zxid = null, decidedBy = null, silenceMs = null, lastServer = null } = facts;
    record.end = { how, at, zxid, decidedBy, silenceMs, lastServer };
    record.expiry = undefined;
    const { tree } = this.parts.engine().inspect();
    record.ephemerals = tree.ephemeralsOf(record.id).size;
    if (how !== 'closed' && record.ephemerals > 0)
      record.lost = this.#lostNodes.of(tree, record.id, record.end.at, how === 'expired' ? record.timeoutMs : 0);
    // Save the server's stalls and elections with the ended session, before newer ones evict them from the list.
    const endedAt = how === 'unseen' ? (record.visits.at(-1)?.lastHeardAt ?? now) : now - (wall - record.end.at);
    const startedAt = now - (wall - (record.startedAt ?? 0));
    const outages = this.outages.since(Math.max(startedAt, endedAt - 3 * record.timeoutMs), now);
    if (outages.length > 0) record.outages = outages;
    this.#locals.delete(record);
    this.seenDeletes.delete(record.id);
    this.live.remove(record.serial);
    this.#liveById.delete(record.id);
    record.serial = this.ended.push(record.id, record);
  }

  #wallOf(time: number): number {
    const { now, wall } = this.parts.moment();
    return Math.round(wall - now + time);
  }
}
