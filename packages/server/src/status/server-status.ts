// Everything that four-letter words, the AdminServer and the metrics may know about a running server, in one place.
// The host implements it; the renderers (four-letter.ts, http.ts, metrics-text.ts) only read. Plain data and a few
// functions: what costs something is a function, called when somebody asks.

import type { Decision, Obstacle } from '@corral/core';
import type { EnsembleConfig } from '@corral/protocol';
import type { Security } from '../security/security.ts';
import type { LiveSettings } from '../config/live.ts';
import type { Config } from '../config/load.ts';
import type { ServerMode } from '../util/server-mode.ts';
import type { SessionReports } from '../sessions/reports.ts';
import type { Guesses } from '../security/login-throttle.ts';
import type { GaugeName, RoleGaugeName } from '../metrics/table.ts';
import type { Metrics } from '../metrics/registry.ts';

/** One client connection. Times are milliseconds, clock times milliseconds since 1970. */
export interface ConnectionFacts {
  /** `127.0.0.1:53852` or `[::1]:53852`. */
  readonly address: string;
  readonly secure: boolean;
  /** 1 when the server reads from it, 5 when it also waits to write, 0 when it is on hold. */
  readonly interestOps: number;
  readonly outstanding: number;
  readonly received: number;
  readonly sent: number;
  /** 0n before there is a session. */
  readonly sessionId: bigint;
  /** Four letters, as EXIS; NA at first. */
  readonly lastOperation: string;
  readonly establishedAt: number;
  readonly sessionTimeoutMs: number;
  /** -1 when there was none. */
  readonly lastCxid: number;
  readonly lastZxid: number;
  /** On the server's own clock, whose zero is anywhere. */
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
export interface LearnerFacts {
  readonly sid: number;
  readonly address: string;
  readonly isObserver: boolean;
  /** Whether it has the whole history and gets every proposal. */
  readonly isSynced: boolean;
  /** How it was brought up to date; `none` before it was. */
  readonly sync: string;
  readonly connectedAt: number;
  /** Last transaction it has acknowledged; of an observer, that was sent to it. */
  readonly lastZxid: number;
  readonly queuedBytes: number;
}

/** The guards that keep a member out of a quorum. The two actions return why they are refused, or undefined. */
export interface GuardFacts {
  status(): {
    readonly hasVote: boolean;
    readonly hasData: boolean;
    readonly historyId: number;
    readonly obstacles: readonly Obstacle[];
  };
  initialize(emptyObservers: readonly number[], dryRun: boolean): string | undefined;
  acceptConfig(version: number): string | undefined;
}

/** A member of an ensemble: its place, its role, what it knows of the others. */
export interface EnsembleFacts {
  readonly sid: number;
  readonly config: EnsembleConfig;
  readonly isVoter: boolean;
  readonly state: 'looking' | 'leading' | 'following' | 'observing';
  /** In the words of ZooKeeper's zabstate. */
  readonly phase: 'election' | 'discovery' | 'synchronization' | 'broadcast';
  /** Undefined while there is none. */
  readonly leader: number | undefined;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Empty unless this server leads. */
  readonly learners: readonly LearnerFacts[];
  readonly guards: GuardFacts;
  /** The record of one transaction at this server. */
  decision(zxid: number): Decision | undefined;
}

/** Data watches only, as in Apache. */
export interface WatchCounts {
  readonly connections: number;
  readonly paths: number;
  readonly watches: number;
}

export interface DigestFact {
  readonly zxid: number;
  readonly digest: bigint;
  readonly version: number;
}

/** The quotas below one top-level path element, added up as Apache does: -1 is that of a quota without a limit. */
export interface QuotaFact {
  readonly namespace: string;
  readonly countLimit: number;
  readonly bytesLimit: number;
  readonly count: number;
  readonly bytes: number;
}

/** A finished snapshot, ready to be sent. The reader must be consumed or returned, so that the file is closed. */
export interface TakenSnapshot {
  readonly zxid: number;
  readonly bytes: number;
  read(): AsyncIterable<Uint8Array>;
}

/** A piece of the decided history. */
export interface DecidedLog {
  /** The same on all members, and another one after a restore or a new beginning. */
  readonly history: string;
  readonly lastZxid: number;
  /** Clock time at which `lastZxid` was the last one. */
  readonly time: number;
  /**
   * How the logs relate to the zxid that was asked for. `behind`: the server has not come so far. `lost`: what follows it was
   * purged or is damaged. `foreign`: this history went past it without having it.
   */
  readonly reach: 'follows' | 'behind' | 'lost' | 'foreign';
  /** A log file: the record of that zxid if the server has it, and later ones without a hole. */
  readonly bytes: Uint8Array;
}

export interface Credential {
  readonly scheme: string;
  /** Empty for schemes such as ip that look at the connection. */
  readonly credential: string;
  /** Address of the caller, without port. */
  readonly address: string;
  /** Of the caller's certificate. */
  readonly subject?: string | undefined;
}

/**
 * `unknown`: the credential is wrong or its scheme is not there. `denied`: valid, but without ALL on the root. `reader`: the
 * same, from this machine, and a snapshot would show it nothing that it cannot read.
 */
export type Authorization = 'granted' | 'reader' | 'unknown' | 'denied';

export interface ServerFacts {
  /** The values in force now. */
  readonly config: Config;
  readonly settings: LiveSettings;
  readonly sessions: Pick<SessionReports, 'list' | 'view' | 'end'>;
  /** The configuration file with secrets masked (`LoadedConfig.initialText`). */
  readonly initialConfiguration: string;
  /** Text after `Zookeeper version: `. Tools parse its first number, so it is a compatible release of ZooKeeper. */
  readonly version: string;
  readonly metrics: Metrics;

  /** Clock time, for what is printed. */
  now(): number;
  mode(): ServerMode;
  /** Whether requests are answered; with a reason in words when not, such as `loading the snapshot`. */
  serving(): { readonly serving: boolean; readonly reason: string };
  lastZxid(): number;
  /** Undefined for a standalone server. */
  ensemble(): EnsembleFacts | undefined;
  /** Lets another server lead, once what is in flight is answered. Rejects when this server does not lead. */
  handOver(): Promise<void>;
  gauges(): Readonly<Record<GaugeName, number>>;
  roleGauges(): Readonly<Partial<Record<RoleGaugeName, number>>>;
  quotas(): readonly QuotaFact[];

  connections(): Iterable<ConnectionFacts>;
  sessionBuckets(): readonly SessionBucket[];
  connectionBuckets(): readonly ConnectionBucket[];
  ephemeralsBySession(): Iterable<readonly [bigint, Iterable<string>]>;
  watchCounts(): WatchCounts;
  watchesByPath(): Iterable<readonly [string, Iterable<bigint>]>;
  watchesBySession(): Iterable<readonly [bigint, Iterable<string>]>;
  digests(): readonly DigestFact[];
  /** Bytes of all files in the two directories. */
  directoryBytes(): { readonly dataDir: number; readonly dataLogDir: number };
  /** fsyncs that took longer than the warning threshold. */
  slowFsyncs(): number;
  /** Undefined before the first one. */
  lastSnapshot(): { readonly zxid: number; readonly takenAt: number } | undefined;

  readonly security: Pick<Security, 'warnings' | 'daysLeft' | 'adminTls'>;
  traceMask(): bigint;
  setTraceMask(mask: bigint): void;
  /** Statistics of every connection start again. */
  resetConnectionStats(): void;
  /** Latencies and packet counts start again; the caller resets `metrics` itself. */
  resetServerStats(): void;

  /**
   * Decides whether a caller may change the server or read everything: the super user; identities that have ALL in the
   * ACL of the root node; and, with the scheme ip, callers on this machine if it gives ALL to everyone.
   */
  authorize(credential: Credential): Authorization;
  readonly guesses: Guesses;
  hasAccessRules(): boolean;
  takeSnapshot(): Promise<TakenSnapshot>;
  /** Undefined when the server is not in step with a quorum, or its files have changed under the reader. */
  decidedLog(after: number | undefined): Promise<DecidedLog | undefined>;
  /** Replaces the tree by a snapshot; resolves with the zxid it stands for. */
  restore(snapshot: AsyncIterable<Uint8Array>): Promise<{ readonly lastZxid: number }>;
}
