// State shared by the pipeline stages, which are functions over it.

import type { JuteWriter } from '@corral/protocol';
import type { State } from '../../state/state.ts';
import type { ReadView } from '../../tree/read-view.ts';
import type { WatchTable } from '../../watches/watch-table.ts';
import type { Session, SessionView } from '../../sessions/session-table.ts';
import type { SessionIds } from '../../sessions/session-id.ts';
import type { Permissions } from '../../acl/permissions.ts';
import type { SchemeTable } from '../../acl/schemes.ts';
import type { Host, Limit } from '../../contract/effects.ts';
import type { ReplicaOptions } from '../../contract/options.ts';
import type { Closer } from '../../contract/probe.ts';
import type { Arena } from './arena.ts';
import type { Audit } from './audit.ts';
import type { Connection } from '../connection/connection.ts';
import type { Outstanding } from './outstanding.ts';
import type { ReplicaStats } from '../../contract/stats.ts';
import type { ClientMemory } from '../connection/memory-budget.ts';
import type { LongReplies } from '../connection/long-replies.ts';
import type { Throttle } from '../../limits/throttle.ts';
import type { WorkBudget } from '../connection/work-budget.ts';
import type { AccessGuard } from './access-guard.ts';
import type { SessionPasswords } from '../../sessions/passwords.ts';
import type { Thresholds } from '../../base/thresholds.ts';

export interface Context {
  readonly options: ReplicaOptions;
  readonly thresholds: Required<Thresholds>;
  readonly host: Host;
  /** The replicated state, changed only by the apply stage. `tree` and `sessions` are shortcuts to its parts. */
  readonly state: State;
  readonly tree: ReadView;
  /** Like `access` and `epoch`, it is replaced when the role changes. */
  outstanding: Outstanding;
  /** Only sessions/sessions.ts changes this table and the next. */
  readonly sessions: SessionView;
  /** Local sessions, which no other server knows. */
  readonly locals: SessionView;
  /** Session id generator. It outlives the pipeline, so that no id is issued twice after a role change. */
  readonly sessionIds: SessionIds;
  readonly passwords: SessionPasswords;
  access: AccessGuard;
  readonly watches: WatchTable;
  readonly permissions: Permissions;
  readonly schemes: SchemeTable;
  readonly connections: ReadonlyMap<number, Connection>;
  /** Connections paused by back-pressure. */
  readonly stalled: Set<Connection>;
  readonly stats: ReplicaStats;
  /** Memory that clients occupy in this server. */
  readonly memory: ClientMemory;
  readonly longReplies: LongReplies;
  /** Work budget of the current event loop turn. */
  readonly work: WorkBudget;
  /** Client rate limits. They outlive the pipeline, so that a role change does not reset them. */
  readonly throttle: Throttle;
  /** Counts and logs that a client has hit a limit. */
  throttled(connection: Connection, limit: Limit): void;
  /** Producer of audit log events; undefined if the audit log is disabled. */
  readonly audit: Audit | undefined;
  /** True in read-only mode: there is no leader, and clients may only read. */
  readonly isReadOnly: boolean;
  /** The current epoch, or 0 without a leader. The tree has every committed transaction of all earlier epochs. */
  epoch: number;
  /** Renews the timeout of a session whose client has sent a packet. */
  touchSession(session: Session): void;
  /** Holds the data of writes in flight. */
  readonly arena: Arena;
  /** Reusable buffer for results that are assembled before they are sent. */
  readonly scratch: JuteWriter;
  /** Monotonic and wall-clock time of the current input. */
  now: number;
  wall: number;
  /** Schedules a flush of the connection at the end of the step. */
  markDirty(connection: Connection): void;
  /** Flushes all connections, or bounds the output that is held back, without waiting for the end of the step. */
  sendNow(): void;
  /** Closes a connection after its buffered replies. The session stays alive. */
  readonly disconnect: (connection: Connection, by?: Closer) => void;
}
