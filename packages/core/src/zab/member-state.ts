// State that all Zab phases of a member share: time, configuration, history and epochs. zab-disk.ts keeps the history
// and the epochs in step with the disk.

import { zxidZero } from '@corral/protocol';
import type { RosterRecord, Zxid } from '@corral/protocol';
import type { KeptSessions } from '../contract/clients.ts';
import type { EnsembleNote, Host } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import type { Configuration } from './configuration.ts';
import { DecisionTrace } from './decision-trace.ts';
import type { Step } from './decision-trace.ts';
import { History, Replacement } from './history.ts';
import { EpochClaims } from './leading/epoch-claims.ts';
import { leaseTerms, withDrift } from './lease-terms.ts';
import type { LeaseTerms } from './lease-terms.ts';
import { Pace } from './pace.ts';
import type { Quorums } from './quorum.ts';
import { RepeatedNotes } from './throttled-log.ts';
import { VoteRight } from './vote-right.ts';
import type { NoVoteReason } from './vote-right.ts';
import { ZabStats } from './zab-stats.ts';
import type { EnsembleOptions, Epochs, RestoredHistory } from './zab.ts';
import { thresholdsOf } from '../base/thresholds.ts';
import type { Thresholds } from '../base/thresholds.ts';

/** The state recovered from disk at startup. */
export interface ZabStart {
  readonly history: RestoredHistory;
  readonly epochs: Epochs;
  /** The stored list of members that run Corral, and the key for session passwords (roster.ts). */
  readonly roster?: RosterRecord;
  readonly newKey?: string | undefined;
  readonly noVote: readonly NoVoteReason[];
  /** True if there is no snapshot on disk yet. */
  readonly isEmpty: boolean;
}

interface FormerLease {
  readonly epoch: number;
  end: number;
  /** When the leader was last known to reach a quorum. */
  readonly silentSince: number;
  /** The sessions that it covered, if the role ended because this member lagged. */
  readonly sessions: KeptSessions;
}

export class MemberState {
  readonly options: EnsembleOptions;
  readonly thresholds: Thresholds;
  readonly history: History;
  readonly epochs: Epochs;
  readonly #configuration: Configuration;
  readonly #host: Host;
  /** Monotonic and wall-clock time of the current input. */
  now = 0;
  wall = 0;
  /** Added to initLimit in the current role. Without it, slow disks would make every new leader time out in turn. */
  diskAllowanceMs = 0;
  readonly leaseTerms: LeaseTerms;
  /** The time up to which members may answer clients under the leaders that this member has been or followed. */
  leasesEndAt = -Infinity;
  /** Defined from the end of a role with a lease until the next role serves. */
  formerLease: FormerLease | undefined;
  /** The leaders of all established epochs from this one up to currentEpoch have logged the moves of sessions. */
  movesLoggedSince = Infinity;
  readonly vote: VoteRight;
  /** Records that the next synchronization must be a SNAP. */
  readonly replacement = new Replacement();
  readonly claims: EpochClaims;
  readonly pace: Pace;
  readonly trace: DecisionTrace;
  readonly stats: ZabStats;
  /** Rate-limited log, for lines that untrusted peers can trigger. */
  readonly repeated = new RepeatedNotes((level, message, fields) => this.note(level, message, fields));

  constructor(options: EnsembleOptions, configuration: Configuration, start: ZabStart, host: Host) {
    this.options = options;
    this.thresholds = thresholdsOf(options);
    this.leaseTerms = leaseTerms(options);
    this.#configuration = configuration;
    this.#host = host;
    this.trace = new DecisionTrace(host.probe);
    this.stats = new ZabStats(host.probe);
    this.epochs = { ...start.epochs };
    this.vote = new VoteRight(start.noVote);
    this.claims = new EpochClaims(options.initLimitMs);
    this.pace = new Pace(this, options.syncLimitMs);
    this.history = new History({
      entries: options.commitLogCount,
      bytes: options.commitLogBytes,
      epochEnds: this.thresholds.epochEndsMax,
    });
    this.restoreHistory(start.history);
  }

  /** Nothing on disk is known to be committed: even a snapshot may come from a leader that was never established. */
  restoreHistory({ base, entries }: RestoredHistory): void {
    this.history.reset(base);
    for (const entry of entries) this.history.append(entry);
  }

  /** True if this server has any history, even a damaged one that was moved aside. */
  get hasData(): boolean {
    return this.history.last !== zxidZero || this.epochs.current !== 0;
  }

  /** True if the leader of the current role logs them. Valid from its synchronization on. */
  get areMovesLogged(): boolean {
    return this.movesLoggedSince <= this.epochs.accepted;
  }

  get quorums(): Quorums {
    return this.#configuration.quorums;
  }

  /**
   * Extends this role's timeouts after a slow write of acceptedEpoch, here or on a quorum, which began at the time
   * `began`. A later phase may take five times as long as that write.
   */
  allowForSlowDisk(began: number): void {
    const { initLimitMs } = this.options;
    const tookMs = Math.min(this.now - began, initLimitMs);
    this.diskAllowanceMs = Math.max(this.diskAllowanceMs, 5 * tookMs - initLimitMs);
  }

  /** Records that members without a lease may have been serving until now, for all that this member knows. */
  expectUnleased(): void {
    this.leasesEndAt = Math.max(this.leasesEndAt, this.now + withDrift(this.leaseTerms.unleasedMs));
  }

  /** Records that this server has begun to serve clients in `epoch`. */
  established(state: 'leading' | 'following' | 'observing', epoch: number): void {
    const { current } = this.epochs;
    invariant(epoch === current, 'clients are served in the epoch that is on disk', { epoch, current });
    invariant(current === this.epochs.accepted, 'currentEpoch must equal acceptedEpoch while clients are served');
    this.replacement.isRequested = false;
    this.pace.established(state === 'leading');
    this.stats.established(state, this.now);
  }

  /** Records in the commit trace that the transactions in (after, to] were proposed, acknowledged or committed. */
  traced(step: Step, sid: number, after: Zxid, to: Zxid): void {
    this.trace.add(step, sid, after, to, this.now, this.wall);
  }

  note(level: EnsembleNote['level'], message: string, fields?: EnsembleNote['fields']): void {
    this.#host.note({ kind: 'ensemble', level, message, ...(fields && { fields }) });
  }
}
