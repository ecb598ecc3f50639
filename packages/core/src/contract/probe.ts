// Measuring points on the way of requests and transactions. Session and xid name a request, a zxid names a transaction,
// and `proposed` links the two.

import type { Acl, JuteReader, SessionId, Zxid } from '@corral/protocol';
import type { Identity } from '../acl/schemes.ts';
import type { Txn, TxnHeader } from '../log/txn.ts';

export interface AuditEvent {
  readonly operation: string;
  readonly path?: string | undefined;
  /** Flags of a create. */
  readonly createMode?: number;
  readonly acl?: readonly Acl[];
  readonly session?: SessionId | undefined;
  /** Missing when the server acts by itself. */
  readonly address?: string;
  /** As whoAmI shows them. */
  readonly identities?: readonly Identity[];
  /** Error code, 0 for success. Undefined when this server lost its role before it learned the outcome. */
  readonly code: number | undefined;
  readonly zxid?: Zxid;
  /** The change that an admin command made, in words. */
  readonly detail?: string;
}

/** Durations in ms and sizes of a member's part in the ensemble, under ZooKeeper's names. */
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
}

/** A request that was answered without a transaction. The core uses the object again for the next one. */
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
  /** Undefined if its client is connected to another server, or if it has none. */
  readonly connection: Caller | undefined;
  readonly opcode: number;
  readonly header: TxnHeader;
  readonly txn: Txn;
  readonly receivedAt: number;
  /** Results of `Probe.stamp`, or 0. A write that was forwarded has no `preparedAt`. */
  readonly admittedAt: number;
  readonly preparedAt?: number;
}

/** `client`: the other end closed the connection. `election`: the role of this server ended. `server`: any other reason. */
export type Closer = 'client' | 'election' | 'server';

/** Why a client was disconnected. Throttles and failed authentication are reported as notes. */
export type ClientRefusal =
  | 'noLeader'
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
  | 'memory';

export type RefusalFacts = Readonly<Record<string, string | number>>;

/** The life of sessions as one server sees it. `connection` is the host's number; `now` is on the host's monotonic clock. */
export interface SessionProbe {
  /** The transaction that creates a session is about to be applied. `wall`: the leader's time of it. */
  created(session: SessionId, timeoutMs: number, wall: number): void;
  /** A client with the right password asks to resume a session, which may have ended. */
  resuming(session: SessionId, now: number): void;
  /** The handshake of a connection has succeeded. */
  attached(connection: number, now: number): void;
  /** A request or heartbeat is taken. The time comes inside an object, because a fraction as an argument is allocated. */
  heard(connection: number, opcode: number, clock: { readonly now: number }, times?: number): void;
  /** A request is answered `ms` after it was taken. Not called for those that are answered at once. */
  answered(connection: number, ms: number): void;
  /** The connection is about to be forgotten. May be called more than once. */
  detached(connection: number, by: Closer, now: number): void;
  /** Leader only: the client of a session has moved to a learner. */
  moved(session: SessionId, server: number, now: number): void;
  /** This server decides that the time of a session is up. `server`: where its client was last, if that is known. */
  expired(session: SessionId, heardAt: number, server: number | undefined, now: number): void;
  /** The transaction that ends a session is about to be applied. */
  closed(session: SessionId, how: 'closed' | 'expired' | 'operator', zxid: Zxid, wall: number): void;
  /** A local session ends, without a transaction. */
  closedLocal(session: SessionId, how: 'closed' | 'expired' | 'operator'): void;
  /** A member has begun a role, in which it has a leader or not. */
  roleChanged(hasLeader: boolean, now: number): void;
}

/** Given to a core with its host. A method that is missing costs nothing. All durations are milliseconds. */
export interface Probe {
  readonly sessions?: SessionProbe;
  /** A client of this server has sent a request, and may do so. */
  admitted?(session: SessionId | undefined, xid: number, opcode: number): void;
  /** An event for the audit log. */
  readonly audited?: (event: AuditEvent) => void;
  /** This server has made a transaction of a request. */
  proposed?(session: SessionId, xid: number, zxid: Zxid): void;
  /** `count` transactions are durable here. The duration includes the disk operations before them. */
  appended?(ms: number, first: Zxid, count: number): void;
  /** A write of a client of this server was answered, so long after it came. */
  replied?(ms: number, session: SessionId | undefined, xid: number): void;
  /** So many reads were answered together once the write before them was. */
  released?(reads: number): void;
  /** A client at this address announced a request of so many bytes, which is too long: its connection was closed. */
  tooLong?(address: string, bytes: number): void;
  /** A client at this address is disconnected, and may not learn why. */
  refused?(address: string, reason: ClientRefusal, facts?: RefusalFacts): void;
  /** A transaction was applied: by a leader for a client elsewhere, or by a learner; so long after it was prepared. */
  applied?(by: 'leader' | 'learner', ms: number, zxid: Zxid): void;
  /** A change of a node fired so many watches. `type`: of the event. */
  fired?(type: number, watches: number): void;
  /** A server has accepted a batch of proposals, so long after they were made. */
  accepted?(sid: number, ms: number, last: Zxid): void;
  /** A batch of proposals was decided, so long after they were made. */
  decided?(sid: number, ms: number, last: Zxid): void;
  /** The time in the middle of a step, or 0 if it is not wanted. The core only hands it back, in `wrote`. */
  stamp?(point: 'admitted' | 'prepared'): number;
  /** A read is about to run; `read` follows. */
  reading?(xid: number): void;
  /** It has run, after it `waited` behind earlier requests. Its record begins at `bodyAt`; `cost` is in units of work.ts. */
  read?(read: AnsweredRead, waited: number, bodyAt: number, cost: number): void;
  /** A client thread has answered so many reads, each at once. */
  cachedReads?(opcode: number, count: number): void;
  /** A transaction is about to be applied; `wrote` or `learned` follows. */
  applying?(header: TxnHeader): void;
  wrote?(write: AppliedWrite): void;
  /** A learner has applied a transaction that none of its clients asked for. */
  learned?(header: TxnHeader, txn: Txn): void;
  /** A client names the span of its request `xid`. Without this method, the core does not let clients do so. */
  readonly traceContext?: (caller: Caller, xid: number, traceparent: string) => void;
  /** `key`: the learner that it is about. */
  measured?(name: ZabMeasure, value: number, key?: string): void;
}
