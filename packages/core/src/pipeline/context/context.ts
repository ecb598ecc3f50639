// The state that the stages of the pipeline share. Each field has one owner, named here; the stages are functions over
// it.

import type { JuteWriter } from '@corral/protocol';
import type { State } from '../../state/state.ts';
import type { ReadView } from '../../tree/read-view.ts';
import type { WatchTable } from '../../watches/watch-table.ts';
import type { Session, SessionTable } from '../../sessions/session-table.ts';
import type { SessionIds } from '../../sessions/session-id.ts';
import type { Permissions } from '../../acl/permissions.ts';
import type { SchemeTable } from '../../acl/schemes.ts';
import type { Host, Limit } from '../../contract/effects.ts';
import type { ReplicaOptions } from '../../contract/options.ts';
import type { Arena } from './arena.ts';
import type { Audit } from './audit.ts';
import type { Connection } from '../connection/connection.ts';
import type { Outstanding } from './outstanding.ts';
import type { ReplicaStats } from '../../contract/stats.ts';
import type { ClientMemory } from '../connection/memory-budget.ts';
import type { Throttle } from '../../limits/throttle.ts';
import type { Work } from '../connection/work-budget.ts';
import type { AccessGuard } from './access-guard.ts';
import type { SessionPasswords } from '../../sessions/passwords.ts';

export interface Context {
  readonly options: ReplicaOptions;
  readonly host: Host;
  /** Changed by `apply` alone; `tree` and `sessions` are its parts, for reading. */
  readonly state: State;
  readonly tree: ReadView;
  readonly outstanding: Outstanding;
  readonly sessions: SessionTable;
  /** Sessions of this server alone. */
  readonly locals: SessionTable;
  /** Survives the pipeline: no id is given out twice. */
  readonly sessionIds: SessionIds;
  readonly passwords: SessionPasswords;
  readonly access: AccessGuard;
  readonly watches: WatchTable;
  readonly permissions: Permissions;
  readonly schemes: SchemeTable;
  readonly connections: ReadonlyMap<number, Connection>;
  /** Connections whose requests are not taken for the time being. */
  readonly stalled: Set<Connection>;
  readonly stats: ReplicaStats;
  /** Memory that clients occupy in this server. */
  readonly memory: ClientMemory;
  /** How much was done since the last turn. */
  readonly work: Work;
  /** Survives the pipeline. */
  readonly throttle: Throttle;
  /** Counts and reports that a client has met a limit. */
  throttled(connection: Connection, limit: Limit): void;
  /** There when the host keeps an audit log. */
  readonly audit: Audit | undefined;
  /** No leader: clients may only read. */
  readonly isReadOnly: boolean;
  /** The tree has every committed transaction of the epochs before this one. 0 without a leader. */
  readonly epoch: number;
  /** The client of a session was heard. */
  heard(session: Session): void;
  /** Where the data of writes in flight is kept. */
  readonly arena: Arena;
  /** For results that are assembled before they are sent. */
  readonly scratch: JuteWriter;
  /** Moment of the input that is being handled. */
  now: number;
  wall: number;
  /** The connection's output was written to and has to be flushed at the end of the step. */
  markDirty(connection: Connection): void;
  /** Sends everything that is written so far, in the middle of a step. */
  sendNow(): void;
  /** Ends a connection after what is written; its session lives on. */
  readonly hangUp: (connection: Connection) => void;
}
