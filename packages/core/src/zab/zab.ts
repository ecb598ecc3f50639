// Zab's interfaces: its settings, the state machine that it replicates, and its roles. To Zab, a transaction is opaque
// bytes with a zxid.
//
// Zab calls the state machine within a step, not through a queue, because the packets of one socket read depend on each
// other.

import type {
  EnsembleConfig,
  Epoch,
  ForwardedRequest,
  HandOver,
  JuteWriter,
  LeaseMessage,
  SessionId,
  Zxid,
} from '@corral/protocol';
import type { Identities, LeaderAccess, LeaderClients, LearnerClients, LeasedMembers } from '../contract/clients.ts';
import type { Entry, PeerAddress, PeerLink, RecoveryTarget, SnapshotSource } from '../contract/effects.ts';
import type { Election } from './election/election.ts';
import type { ReconfigRequest } from './leading/reconfiguration.ts';
import type { ThresholdOptions } from '../base/thresholds.ts';

/** Settings of a member. Times in milliseconds. */
export interface EnsembleOptions extends ThresholdOptions {
  readonly sid: number;
  /** The active configuration at startup. */
  readonly config: EnsembleConfig;
  /** A configuration newer than `config` that was proposed, but not yet activated, when the server stopped. */
  readonly nextConfig?: EnsembleConfig;
  /** Version of a configuration in the data that must never become active, as in a backup of another ensemble. */
  readonly overruledVersion?: Zxid | undefined;
  readonly peerType: 'participant' | 'observer';
  readonly tickMs: number;
  readonly initLimitMs: number;
  readonly syncLimitMs: number;
  readonly electionMinMs: number;
  readonly electionMaxMs: number;
  readonly electionFinalizeMs: number;
  /** Committed transactions kept in memory for DIFFs. */
  readonly commitLogCount: number;
  readonly commitLogBytes: number;
  /**
   * What a leader may hold for all learners, and for a single one that joins together with the tree (queue-limits.ts).
   * The learners also share `totalBytesMax` with the tree and the clients.
   *
   * @default twice `commitLogBytes`, and no limit
   */
  readonly learnerMemory?: {
    readonly bytesMax: number;
    readonly withTreeBytesMax: number;
    readonly totalBytesMax?: number;
  };
  readonly forceSnapshotSync: boolean;
  /** The zxid counter at which the leader starts a new epoch, before it overflows. */
  readonly counterMax: number;
  readonly leaderServes: boolean;
  readonly readOnlyEnabled: boolean;
  readonly reconfigEnabled: boolean;
  /** True if reconfiguration is enabled, but this member cannot write its configuration files (configuration.ts). */
  readonly isConfigReadOnly?: boolean;
  readonly standaloneEnabled: boolean;
  /** For how long a follower hears nothing before it suspects its leader. By default, suspicion.ts decides. */
  readonly leaderSilenceMs?: number | undefined;
  /** For tests of mixed ensembles: like an older release, this member knows no leases, and logs no moves. */
  readonly withoutLeases?: boolean;
}

/** A member's epochs. Each is durable before any packet that depends on it is sent. */
export interface Epochs {
  /** Highest epoch accepted in discovery. Never decreases. */
  accepted: number;
  /** Epoch of the last leader whose history this server adopted. Always `current <= accepted`. */
  current: number;
  /** The id that tells this ensemble's history from unrelated ones; negative until committed (history-identity.ts). */
  historyId?: number;
  /** The last epoch in which this server was the only voter, unless it has served with others since. */
  onlyVoter?: number;
}

/** A snapshot that is arriving as a stream. */
export interface IncomingSnapshot {
  /**
   * Consumes bytes[start, end). Returns the offset after the snapshot, or `end` if incomplete. Throws ProtocolError.
   */
  push(bytes: Uint8Array, start: number, end: number): number;
  readonly isComplete: boolean;
  /** The ensemble configuration in the fully received snapshot, if it contains one. */
  readonly config: EnsembleConfig | undefined;
  /** The received state as a snapshot file, named `zxid`. */
  source(zxid: Zxid): SnapshotSource;
  /** True if the received tree includes every change of the local one (state/supersedes.ts). Call after `source`. */
  supersedesLocal(shared: Zxid): boolean;
  /** The last local change that the received tree is known to include, given the result of `supersedesLocal`. */
  lastShared(isSuperseded: boolean): number;
  /** Makes the received snapshot the server's state. */
  adopt(): void;
  /** Frees a snapshot that will not be installed. */
  abandon(): void;
}

/** The logged transactions after the newest snapshot. */
export interface RestoredHistory {
  /** Zxid before the first of `entries`. */
  readonly base: Zxid;
  readonly entries: readonly Entry[];
}

/** The interface through which the leader's state machine proposes transactions. */
export interface Proposer {
  /** Zxid before the first proposal of the epoch. */
  readonly epochStart: Zxid;
  /** Starts the next proposal. The caller appends its log record to the result, then passes the payload to `end`. */
  begin(zxid: Zxid): JuteWriter;
  /** Completes the proposal started by `begin`. Returns the length of the payload. */
  end(zxid: Zxid, payload: Uint8Array): number;
  /** Validates a reconfig request. Returns the new configuration with version `zxid`, or an error code. */
  plan(request: ReconfigRequest, expectedVersion: bigint, zxid: Zxid): EnsembleConfig | number;
  /** Marks the proposal `zxid` as a reconfiguration to `config`. */
  reconfigure(zxid: Zxid, config: EnsembleConfig): void;
  /** Calls back once a quorum has confirmed this leader and all earlier proposals are committed. */
  confirm(done: () => void): void;
  /** Notifies the learner `from` that the session has moved away. */
  moved(session: SessionId, from: number): void;
}

/** A role's right to answer clients. */
export interface Lease {
  /** The time up to which clients may be answered; Infinity if the role needs no lease. */
  readonly end: number;
  /** How long the member has run since then. */
  readonly lapsedMs: number;
  /** A message has arrived at the election port. */
  received(from: number, message: LeaseMessage): void;
}

/** The application's clients. Their connections outlive a role. */
export interface Clients {
  /** Defined from `lead` until `stop`. */
  readonly asLeader: LeaderClients | undefined;
  /** Defined from `follow` until `stop`. */
  readonly asLearner: LearnerClients | undefined;
  /** Size of the writes that are proposed or forwarded, and not yet committed. */
  readonly bytesInFlight: number;
  /** The memory of the tree and of the clients: their connections, watches, requests and unread replies. */
  readonly heldBytes: number;
  /** True between two roles, while connections are kept. */
  readonly areWaiting: boolean;
  /** The leader has moved a session to another server. This may arrive before `follow`. */
  moved(session: SessionId): void;
  /** Expires the sessions that are due, without waiting for the next tick. */
  expireSessions(): void;
  /** Records the successor that a handover has named. The role ends next. */
  announce(over: HandOver): void;
  /** Call after `lead` or `follow`, once the kept sessions are claimed: submits their unanswered requests again. */
  resubmit(): void;
}

/** The replicated state machine. */
export interface Application {
  /** True if this server accepts ClickHouse Keeper's writes. As leader, it announces that to its learners. */
  readonly acceptsKeeperWrites?: boolean;
  /** Last zxid applied to the tree. */
  readonly applied: Zxid;
  /** False once the tree has made room for that of a SNAP. It must then be replaced or reloaded before any other use. */
  readonly hasWholeTree: boolean;
  /** The low 32 bits of the tree's digest. */
  readonly digest: number;
  /** Scans the whole tree for a node with an mzxid or pzxid strictly between the two zxids. */
  hasChangesBetween(after: Zxid, before: Zxid): boolean;
  /** Applies the next committed transaction. Returns whether its digest matches; undefined if it is not comparable. */
  deliver(entry: Entry): boolean | undefined;
  /**
   * After a digest mismatch: withholds client replies until `trust` is called, and causes further transactions, whose
   * digests show if the tree has diverged.
   */
  doubt(): void;
  trust(): void;
  /** Applies the next transaction of a prospective leader's history. No client may see it unless it is committed. */
  assume(entry: Entry, isCommitted: boolean): void;
  /** On a leader: applies its proposals up to `zxid`, which are now committed. */
  committed(zxid: Zxid): void;
  /** Without `members`, sessions expire by their timeout alone. */
  lead(proposer: Proposer, members?: LeasedMembers): void;
  /** Starts serving as a learner of server `sid`. */
  follow(leader: LeaderAccess, sid: number): void;
  readonly clients: Clients;
  serveReadOnly(): void;
  /** Holds new requests, finishes those in flight, and then starts a new epoch. */
  beginHandOver(reason: string, next?: 'self' | 'another'): void;
  readonly isHandingOver: boolean;
  /** On a learner: stops forwarding requests, for a handover. */
  hold(): void;
  /** Ends a role. Outstanding proposals are not applied. */
  stop(mayKeepClients: boolean): void;
  /** The configuration may have changed: /zookeeper/config has to show it. */
  configured(): void;
  /** The configuration in /zookeeper/config, if it holds one. */
  readonly appliedConfig: EnsembleConfig | undefined;

  /** Handles a client request that a learner has forwarded. */
  request(learner: number, request: ForwardedRequest, identities: Identities): void;
  readonly sessionCount: number;
  /** The approximate size of a snapshot. */
  readonly treeBytes: number;
  /** Defined while the server stays out of the ensemble for a stalled disk. */
  readonly stall: string | undefined;
  readonly hasAccessRules: boolean;

  /**
   * Validates a transaction before it is logged, and returns its configuration if it is a reconfig. Throws
   * UnreadableTxn.
   */
  check(zxid: Zxid, payload: Uint8Array): EnsembleConfig | undefined;
  /** The configuration in a reconfiguration's transaction; undefined for any other. */
  configOf(entry: Entry): EnsembleConfig | undefined;

  /** The state in memory as a stream for a learner, or as a file. `grown` is called when its `heldBytes` have grown. */
  snapshot(form: 'stream' | 'file', grown?: () => void): SnapshotSource;
  receiveSnapshot(): IncomingSnapshot;
  /** Prepares a reload from disk: `makeTarget` receives the recovered state, and `adopt` switches to it. */
  reload(): { makeTarget(): RecoveryTarget; adopt(): RestoredHistory };
}

/** Callbacks from the current role (leader or learner) to the `ZabNode` that runs it. */
export interface RoleOwner {
  /** Asks the host for a `turn` input (a new event loop turn), after the pending inputs. */
  requestTurn(): void;
  /** Connects to a member's quorum port. Returns the dial id that `opened` or `dialFailed` will carry. */
  dial(addresses: readonly PeerAddress[]): number;
  /** Keeps the proposed configuration in step with the history. */
  readonly configuration: {
    isBehind(version: number): boolean;
    precedes(config: EnsembleConfig): void;
    propose(config: EnsembleConfig): void;
    adopt(config: EnsembleConfig, epoch: Epoch): void;
  };
  /** Activates a committed configuration. */
  activate(config: EnsembleConfig): void;
  /** Reports that a quorum follows the leader. LOOKING servers are then notified. */
  established(state: Role['kind'], epoch: Epoch): void;
  /** Ends the role and looks for a leader again, or follows the designated one. A planned end is logged as `info`. */
  leave(reason: string, designated?: number, level?: 'info' | 'warn'): void;
  /** Ends the role like `leave`, then waits `backoffMs` before rejoining, unless another voter is LOOKING. */
  leaveFor(backoffMs: number, reason: string): void;
  readonly election: Pick<Election, 'leader' | 'lookedAt' | 'isConnected' | 'hasJoinedOthers' | 'didNotLead'>;
}

/** A leader, follower or observer, until it looks for a leader again. */
export interface Role {
  readonly kind: 'leading' | 'following' | 'observing';
  readonly isServing: boolean;
  readonly lease?: Lease;
  start(): void;
  opened(connection: number, link: PeerLink, dial: number | undefined): void;
  received(connection: number, bytes: Uint8Array, start: number, end: number): void;
  drained?(connection: number): void;
  closed(connection: number): void;
  dialFailed(dial: number, reason: string): void;
  /** Called when this server's log is durable up to `zxid`. */
  accepted(zxid: Zxid): void;
  turn?(): void;
  tick(): void;
  /** Time of this role's next timeout, when `tick` must be called. */
  readonly deadline: number;
  /** Sends the packets that were buffered while the current input event was handled. */
  flush(): void;
  /** Closes all connections of the role. */
  end(): void;
}
