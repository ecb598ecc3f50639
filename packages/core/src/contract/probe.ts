// Instrumentation hooks. Session and xid identify a request, a zxid identifies a transaction, and `proposed` links the
// two.

import type { Acl, JuteReader, SessionId, Zxid } from '@corral/protocol';
import type { Identity } from '../acl/schemes.ts';
import type { Txn, TxnHeader } from '../log/txn.ts';
import type { ReadView } from '../tree/read-view.ts';
import type { Spread } from './stats.ts';

export interface AuditEvent {
  readonly operation: string;
  readonly path?: string | undefined;
  /** The CreateMode flags, if the audited operation is a create. */
  readonly createMode?: number;
  readonly acl?: readonly Acl[];
  readonly session?: SessionId | undefined;
  /** The client's address. Absent for the server's own actions. */
  readonly address?: string;
  /** The client's identities, without secrets, as whoAmI shows them. */
  readonly identities?: readonly Identity[];
  /** Error code, 0 for success. Undefined when this server lost its role before it learned the outcome. */
  readonly code: number | undefined;
  readonly zxid?: Zxid;
  /** The change that an admin command made, in words. */
  readonly detail?: string;
}

/** Zab metrics, with ZooKeeper's names. Durations are in ms. */
export type ZabMeasure =
  | 'election_time'
  | 'unavailable_time'
  | 'leader_unavailable_time'
  | 'follower_sync_time'
  | 'observer_sync_time'
  | 'inflight_snap_count'
  | 'inflight_diff_count'
  | 'learner_handler_qp_size'
  | 'learner_handler_qp_time_ms';

/** The connection that a request came on. */
export interface Caller {
  readonly id: number;
  readonly address: string;
  readonly session: { readonly id: SessionId } | undefined;
  /** The latency of its requests, in ms. The host records it, because the core's time stands still during a step. */
  readonly latency: Spread;
}

/** A request that was answered without a transaction. The core reuses this object for the next request. */
export interface AnsweredRead {
  readonly connection: Caller;
  readonly xid: number;
  readonly opcode: number;
  /** Error code, 0 for success. */
  readonly code: number;
  readonly body: JuteReader;
}

/** A write that this server has prepared or forwarded, and has now applied. Times are on the clock of `Moment.now`. */
export interface AppliedWrite {
  /** The connection that sent the write. Undefined if the client is on another server, or no client sent it. */
  readonly connection: Caller | undefined;
  readonly opcode: number;
  readonly header: TxnHeader;
  readonly txn: Txn;
  readonly receivedAt: number;
  /** Time at which the write was admitted, from `Probe.stamp`, or 0. A forwarded write has no `preparedAt`. */
  readonly admittedAt: number;
  readonly preparedAt?: number;
}

/** `client`: the other end closed the connection. `election`: the role of this server ended. `server`: any other reason. */
export type Closer = 'client' | 'election' | 'server';

/** Why a client was disconnected. Throttles and failed authentication are reported as log events instead. */
export type ClientRefusal =
  | 'noLeader'
  | 'stalled'
  | 'behind'
  | 'watches'
  | 'restoring'
  | 'leaderServes'
  | 'readOnly'
  | 'readOnlySession'
  | 'laterZxid'
  | 'sessionPassword'
  | 'sessionExpired'
  | 'sessionNotCreated'
  | 'authRequired'
  | 'handshakeTimeout'
  | 'malformed'
  | 'unimplemented'
  | 'keeperHandshake'
  | 'keeperOperation'
  | 'memory'
  | 'silent'
  | 'silentBacklog'
  | 'backlog';

export type ClientRefusalFacts = Readonly<Record<string, string | number>>;

/** Hooks for session events on one server. `connection` is a connection id; `now` is the host's monotonic time. */
export interface SessionProbe {
  /** A createSession is about to be applied. `wall` is the time in its header. */
  created(session: SessionId, timeoutMs: number, wall: number): void;
  /** A client with the right password asks to resume a session, which may have ended. */
  resuming(session: SessionId, now: number): void;
  /** The handshake of a connection has succeeded. */
  attached(connection: number, now: number): void;
  /** A request or ping was admitted. The time is passed in an object, because V8 would box a fractional argument. */
  received(connection: number, opcode: number, clock: { readonly now: number }, times?: number): void;
  /** A request was answered `ms` after its admission. Not called for immediate replies. */
  answered(connection: number, ms: number): void;
  /** The delete of `path` fires a watch of a connection, on that node or on its parent's children. */
  sawDelete?(connection: number, path: string, zxid: Zxid): void;
  /** Called before a closed client connection is removed, possibly more than once. */
  detached(connection: number, by: Closer, now: number): void;
  /** Leader only: the client of a session has moved to a learner. */
  moved(session: SessionId, server: number, now: number): void;
  /** This server expires a session. `server`: the session's last owner, if known. */
  expired(session: SessionId, heardAt: number, server: number | undefined, now: number): void;
  /** The transaction that ends a session is about to be applied. */
  closed(session: SessionId, how: 'closed' | 'expired' | 'operator', zxid: Zxid, wall: number): void;
  /** A local session ends, without a transaction. */
  closedLocal(session: SessionId, how: 'closed' | 'expired' | 'operator'): void;
  /** A member has entered a new role. Unless it keeps its clients, its local sessions are gone. */
  roleChanged(hasLeader: boolean, now: number, keepsClients: boolean): void;
}

/** The fields of a connection that describe its client in the history: name, address and identities. */
export interface LabelSource extends Caller {
  readonly name: string | undefined;
  readonly identities: readonly Identity[];
}

/** Hooks with which the server records which client requested each transaction. */
export interface LabelProbe {
  named(connection: LabelSource): void;
  /** A transaction that this connection requested is about to be applied. */
  wrote(connection: LabelSource, header: TxnHeader, txn: Txn): void;
  /** A closeSession is about to be applied. */
  closing(header: TxnHeader): void;
  /** Member `from` has sent its clients' names, addresses and identities. `bytes` is valid only during the call. */
  received(from: number, bytes: Uint8Array): void;
}

/** Hooks that a host may provide. An absent method costs nothing. All durations are in ms. */
export interface Probe {
  /** Called when `memory` is released for reuse. The simulator overwrites it to expose late reads. */
  readonly recycled?: (memory: Uint8Array) => void;
  readonly sessions?: SessionProbe;
  readonly labels?: LabelProbe;
  /** A request from a client of this server has passed authentication and throttling. */
  admitted?(session: SessionId | undefined, xid: number, opcode: number): void;
  /** An event for the audit log. */
  readonly audited?: (event: AuditEvent) => void;
  /** This server has proposed a request as the transaction `zxid`. */
  proposed?(session: SessionId, xid: number, zxid: Zxid): void;
  /** `count` transactions are durable in the local log. `ms` includes the wait for earlier disk operations. */
  appended?(ms: number, first: Zxid, count: number): void;
  /** A write from a client of this server was answered, `ms` after it arrived. */
  replied?(ms: number, session: SessionId | undefined, xid: number): void;
  /** Queued reads were answered after the write that blocked them. */
  released?(reads: number): void;
  /** A frame of `bytes` exceeds the limit. The client was disconnected, unless it got an error reply. */
  tooLong?(address: string, bytes: number, isAnswered?: boolean): void;
  /** The client at `address` is being disconnected, possibly without being told `reason`. */
  refused?(address: string, reason: ClientRefusal, facts?: ClientRefusalFacts): void;
  /** A transaction was applied `ms` after it was prepared: by a learner, or by a leader for another server's client. */
  applied?(by: 'leader' | 'learner', ms: number, zxid: Zxid): void;
  /** A change to the tree has triggered `watches` watches with the event type `type`. */
  fired?(type: number, watches: number): void;
  /** A watch event for `path` was written to a connection. */
  notified?(connection: Caller, path: string): void;
  /** A node was created (`nodes` is 1), was set (0) or is about to be deleted (-1). `bytes` is the change in data size. */
  changed?(tree: ReadView, node: number, nodes: number, bytes: number, header: TxnHeader): void;
  /** A server has acknowledged a batch, `ms` after its proposal. */
  accepted?(sid: number, ms: number, last: Zxid): void;
  /** A batch was committed, `ms` after its proposal. */
  decided?(sid: number, ms: number, last: Zxid): void;
  /** Returns the time at which a write reaches the stage `point`, or 0 if unused. It is passed to the `wrote` hook. */
  stamp?(point: 'admitted' | 'prepared'): number;
  /** Called just before a read request runs. The `read` hook is called after it. */
  reading?(xid: number): void;
  /**
   * A read has run after `waited` ms in the queue. The request's body starts at `bodyAt`. `cost` is what the read used
   * of the work budget for one event-loop turn.
   */
  read?(read: AnsweredRead, waited: number, bodyAt: number, cost: number): void;
  /** A client thread has served `count` reads from its cache. */
  cachedReads?(opcode: number, count: number): void;
  /** Called just before a transaction is applied. The `wrote` or `learned` hook is called after it. */
  applying?(header: TxnHeader): void;
  wrote?(write: AppliedWrite): void;
  /** A learner has applied a transaction that none of its clients asked for. */
  learned?(header: TxnHeader, txn: Txn): void;
  /** A client has sent the trace context of request `xid`. Without this hook, the extension is not negotiated. */
  readonly traceContext?: (caller: Caller, xid: number, traceparent: string) => void;
  /** Reports a sample of a Zab metric. `key` is the learner's id, for per-learner metrics. */
  measured?(name: ZabMeasure, value: number, key?: string): void;
}
