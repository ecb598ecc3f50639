// The view of a running server for four-letter words, the AdminServer and the API. Expensive values are functions,
// computed on demand.

import type { FileAccess } from '@corral/admin-client';
import type { LiveSettings } from '@corral/config';
import type { Decision, Identity, Obstacle, ZabNode } from '@corral/core';
import type { Gap } from '@corral/history';
import type { EnsembleConfig, SelfCheck } from '@corral/protocol';
import type { LoginThrottle, Security } from '@corral/security';
import type { Selection } from '@corral/storage';
import type { LoadMeter } from '../load/load-meter.ts';
import type { SessionReports } from '../sessions/reports.ts';
import type { SessionLabels } from '../sessions/labels.ts';
import type { VoteRecovery } from './vote-recovery.ts';
import type { MetricsSource, Names } from '../metrics/source.ts';

/** One client connection. Times are milliseconds, clock times milliseconds since 1970. */
export interface ConnectionStatus {
  /** The client's address and port, such as `127.0.0.1:53852` or `[::1]:53852`. */
  readonly address: string;
  /** The name that the client gave itself. */
  readonly name?: string | undefined;
  readonly secure: boolean;
  /** Java NIO interest set: 1 when reading, 5 when also waiting to write, 0 when throttled. */
  readonly interestOps: number;
  readonly outstanding: number;
  readonly received: number;
  readonly sent: number;
  /** The connection's session id; 0n until a session is established. */
  readonly sessionId: bigint;
  /** The client's last operation as a four-letter abbreviation, such as EXIS; NA before the first request. */
  readonly lastOperation: string;
  readonly establishedAt: number;
  readonly sessionTimeoutMs: number;
  /** The xid of the client's last request; -1 before the first. */
  readonly lastCxid: number;
  readonly lastZxid: number;
  /** When the last response was sent on this connection, on the monotonic clock. */
  readonly lastResponseAt: number;
  readonly lastLatency: number;
  readonly minLatency: number;
  readonly avgLatency: number;
  readonly maxLatency: number;
}

export interface SessionBucket {
  readonly expiresAt: number;
  readonly sessions: readonly bigint[];
}

export interface ConnectionBucket {
  readonly expiresAt: number;
  readonly connections: readonly { readonly address: string; readonly sessionId: bigint }[];
}

/** A learner as its leader sees it. */
export interface LearnerStatus {
  readonly sid: number;
  readonly address: string;
  readonly isObserver: boolean;
  /** True once the learner has caught up with the leader and receives every new transaction. */
  readonly isSynced: boolean;
  /** DIFF, TRUNC or SNAP; `none` before synchronization. */
  readonly sync: string;
  readonly connectedAt: number;
  /** When its last packet arrived. */
  readonly heardAt: number;
  /** The last zxid acknowledged or, for an observer, the last one sent. */
  readonly lastZxid: number;
  readonly queuedBytes: number;
  /** For how long its queue has not been empty. */
  readonly queuedMs?: number;
}

/**
 * Reports why a member cannot join a quorum, and lets an operator override these safety checks.
 * `initialize` and `acceptConfig` return undefined on success, or the reason for refusing.
 */
export interface GuardStatus {
  status(): {
    readonly hasVote: boolean;
    readonly hasData: boolean;
    readonly historyId: number;
    readonly lastLogged: number;
    /** The configuration of an unfinished reconfiguration. */
    readonly nextConfig: EnsembleConfig | undefined;
    readonly obstacles: readonly Obstacle[];
  };
  initialize(emptyObservers: readonly number[], dryRun: boolean): string | undefined;
  acceptConfig(version: number): string | undefined;
}

export interface EnsembleStatus {
  readonly sid: number;
  readonly config: EnsembleConfig;
  readonly isVoter: boolean;
  /** True if reconfiguration is enabled, but the server could not write beside its zoo.cfg when it started. */
  readonly isConfigReadOnly?: boolean;
  readonly state: 'looking' | 'leading' | 'following' | 'observing';
  /** The member's Zab phase, as ZooKeeper's zabstate command names it. */
  readonly phase: 'election' | 'discovery' | 'synchronization' | 'broadcast';
  /** The leader's server id; undefined unless this server is serving. */
  readonly leader: number | undefined;
  /** When the leader's last packet arrived; undefined unless this server is a learner. */
  readonly leaderHeardAt?: number | undefined;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The connected followers and observers; empty unless this server is the leader. */
  readonly learners: readonly LearnerStatus[];
  /** What the last change of role has meant for this server's clients. Each change has a new object. */
  readonly interruption?: ZabNode['local']['stats']['lastInterruption'];
  readonly guards: GuardStatus;
  /** The proposal, ACK and commit times of a transaction on this server. */
  decision(zxid: number): Decision | undefined;
}

/** The watch statistics of `wchs`. As in Apache ZooKeeper, only data watches count. */
export interface WatchCounts {
  readonly connections: number;
  readonly paths: number;
  readonly watches: number;
}

export interface TreeDigest {
  readonly zxid: number;
  readonly digest: bigint;
  readonly version: number;
}

/** A finished snapshot, ready to be sent. The reader must be consumed or returned, so that the file is closed. */
export interface TakenSnapshot {
  readonly zxid: number;
  readonly bytes: number;
  read(): AsyncIterable<Uint8Array>;
}

/** One batch of committed transactions, as the admin command `txn_log` returns it for backups. */
export interface CommittedLog {
  /** Id of the transaction history, equal on all members. It changes after a restore or a reinitialization. */
  readonly history: string;
  readonly lastZxid: number;
  /** Wall-clock time at which `lastZxid` was read. */
  readonly time: number;
  /**
   * Relation to the requested zxid. `behind`: the server has not reached it. `lost`: the following records are purged
   * or corrupt. `foreign`: it is not part of this history.
   */
  readonly reach: 'follows' | 'behind' | 'lost' | 'foreign';
  /** With `lost`: what is missing. */
  readonly gap?: Gap | undefined;
  /** The first and last zxid after the requested one that this batch accounts for. */
  readonly covered?: { readonly first: number; readonly last: number } | undefined;
  /** In log file format: the requested record if present, then contiguous later ones; or only the selected ones. */
  readonly bytes: Uint8Array;
}

export interface Credential {
  readonly scheme: string;
  /** The credential as addAuth takes it. Empty for schemes such as ip, whose identity comes from the connection. */
  readonly credential: string;
  /** Address of the caller, without port. */
  readonly address: string;
  /** Subject of the caller's certificate. */
  readonly subject?: string | undefined;
  /** Set if the caller came through an admin socket. */
  readonly files?: FileAccess | undefined;
}

/**
 * What an admin command needs. `inspect` shows clients and settings, and `change` changes the server but no node. The
 * others bypass ACLs: `snapshot` shows the present tree, `logs` its past too, and `restore` replaces it.
 */
export type Right = 'inspect' | 'change' | 'snapshot' | 'logs' | 'restore';

/** The rights of a caller, or `unknown` for a wrong credential or an unknown scheme. */
export type Authorization = readonly Right[] | 'unknown';

export interface AdminSocketPlace {
  readonly directory: string;
  /** Tells this run of the server from one with the same directory on another machine, or in a container. */
  readonly instance: string;
}

/** Where the AdminServer listens. */
export interface AdminListener {
  readonly port: number;
  readonly addresses: readonly string[];
  locateSockets(): Promise<AdminSocketPlace | undefined>;
}

export interface Serving {
  readonly serving: boolean;
  readonly reason: string;
  /** Set if the reason is a stalled disk, or a lag behind the quorum. */
  readonly stall?: 'disk' | 'lag';
}

export interface ServerStatus extends MetricsSource {
  readonly settings: LiveSettings;
  /** The ports that the operating system has assigned, for the settings that are 0. */
  readonly assignedPorts?: Partial<Record<'clientPort' | 'secureClientPort', number>>;
  /** Undefined while the AdminServer is off, or if its port could not be opened. */
  readonly admin?: AdminListener | undefined;
  /** Undefined for an embedded server, which cannot restart itself. */
  readonly recovery?: VoteRecovery | undefined;
  readonly sessions: Pick<SessionReports, 'list' | 'view' | 'end' | 'deleteWatchers'>;
  /** The configuration file with secrets masked (`LoadedConfig.initialText`). */
  readonly initialConfiguration: string;
  readonly labels: Pick<SessionLabels, 'labelOf' | 'labelAt' | 'textFrom'>;

  /** Wall-clock time. */
  now(): number;
  /** Reports if the server is serving clients and, if not, why. `reason` is empty while serving. */
  serving(): Serving;
  lastZxid(): number;
  selfCheck?(): SelfCheck;
  /** This member's view of the ensemble; undefined for a standalone server. */
  ensemble(): EnsembleStatus | undefined;
  /** Transfers leadership after in-flight requests finish. Rejects if this server is not the leader. */
  handOver(to?: number): Promise<void>;
  /** Why this server cannot hand leadership to server `sid`; undefined if it may try. */
  readonly whyNotHandOverTo?: (sid: number) => string | undefined;

  connections(): Iterable<ConnectionStatus>;
  sessionBuckets(): readonly SessionBucket[];
  connectionBuckets(): readonly ConnectionBucket[];
  /** The names that a client with these identities may list. The lists of paths below hold all. */
  namesOf(identities: readonly Identity[]): Names;
  ephemeralsBySession(): Iterable<readonly [bigint, Iterable<string>]>;
  watchCounts(): WatchCounts;
  watchesByPath(): Iterable<readonly [string, Iterable<bigint>]>;
  watchesBySession(): Iterable<readonly [bigint, Iterable<string>]>;
  digests(): readonly TreeDigest[];
  /** Total size in bytes of the files in dataDir and in dataLogDir. */
  directoryBytes(): { readonly dataDir: number; readonly dataLogDir: number };
  /** fsyncs that took longer than the warning threshold. */
  slowFsyncs(): number;
  /** The zxid and time of the latest snapshot; undefined before the first one. */
  lastSnapshot(): { readonly zxid: number; readonly takenAt: number } | undefined;

  readonly security: Pick<Security, 'warnings' | 'daysLeft' | 'adminTls' | 'servesClientsAs'>;
  traceMask(): bigint;
  setTraceMask(mask: bigint): void;
  /** Closes this share of the client connections, and returns their number. The sessions stay. */
  shedConnections(percentage: number): Promise<number>;
  resetConnectionStats(): void;
  /** Resets latencies and packet counts. The caller resets `metrics`. */
  resetServerStats(): void;

  /** status/authorization.ts has the rules. */
  authorize(credential: Credential): Authorization;
  readonly load: Pick<LoadMeter, 'recent' | 'growth'>;
  readonly guesses: LoginThrottle;
  hasAccessRules(): boolean;
  takeSnapshot(): Promise<TakenSnapshot>;
  /** Reads committed transactions. Undefined if out of sync with a quorum, or if the files changed during the read. */
  decidedLog(after: number | undefined, selection?: Selection): Promise<CommittedLog | undefined>;
  /** Records that a backup has the log up to `zxid`. */
  backupFetched?(backup: string, zxid: number): Promise<void>;
  /** Replaces the tree with a snapshot. */
  restore(snapshot: AsyncIterable<Uint8Array>): Promise<{ readonly lastZxid: number }>;
}
