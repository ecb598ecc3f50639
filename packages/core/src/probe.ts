// Measuring points on the way of requests and transactions. Session and xid name a request, a zxid names a transaction,
// and `proposed` links the two.

import type { Acl, SessionId, Zxid } from '@corral/protocol';
import type { Identity } from './acl/schemes.ts';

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

/** Given to a core with its host. A method that is missing costs nothing. All durations are milliseconds. */
export interface Probe {
  /** A client of this server has sent a request, and may do so. */
  admitted?(session: SessionId | undefined, xid: number, opcode: number): void;
  /** An event for the audit log. */
  readonly audited?: (event: AuditEvent) => void;
  /** This server has made a transaction of a request. */
  proposed?(session: SessionId, xid: number, zxid: Zxid): void;
  /** `count` transactions are durable here. The duration includes the disk operations before them. */
  appended?(ms: number, first: Zxid, count: number): void;
  /** A request of a client of this server was answered, so long after it came. */
  replied?(kind: 'read' | 'write', ms: number, session: SessionId | undefined, xid: number): void;
  /** So many reads were answered together once the write before them was. */
  released?(reads: number): void;
  /** A client at this address announced a request of so many bytes, which is too long: its connection was closed. */
  tooLong?(address: string, bytes: number): void;
  /** A transaction was applied: by a leader for a client elsewhere, or by a learner; so long after it was prepared. */
  applied?(by: 'leader' | 'learner', ms: number, zxid: Zxid): void;
  /** A change of a node fired so many watches. `type`: of the event. */
  fired?(type: number, watches: number): void;
  /** A server has accepted a batch of proposals, so long after they were made. */
  accepted?(sid: number, ms: number, last: Zxid): void;
  /** A batch of proposals was decided, so long after they were made. */
  decided?(sid: number, ms: number, last: Zxid): void;
  /** `key`: the learner that it is about. */
  measured?(name: ZabMeasure, value: number, key?: string): void;
}
