// The state machine of a member, like ZooKeeper's QuorumPeer. It goes round one cycle, which this file follows:
//
//   1. looking ─► 2. a role begins ─► 3. it is established ─► 4. it ends ─► 5. leaving ─► 1, or 2 without an election
//
// A role is leading, following or observing, and may also end before it is established. It closes its connections when
// it ends, and the next one starts only after its disk operations have completed. History, epochs, configuration and
// election outlive the roles; member-parts.ts builds them.
//
// While leaving, a member may wait in two ways. A backoff follows a failure, and is cut short if another voter needs this
// one. A suspension follows a planned end, and is never cut short; it is endless if the member shuts down.

import { formatZxid } from '@corral/protocol';
import type { EnsembleConfig, Epoch } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import type { DiskOp, EnsembleHost, EnsembleInput, PeerAddress } from '../contract/effects.ts';
import { stageOf } from './attempt-stage.ts';
import { newestConfigIn } from './configuration.ts';
import type { Configuration } from './configuration.ts';
import type { Election } from './election/election.ts';
import type { AwaitedLeader, Elector } from './election/elector.ts';
import type { Guards } from './election/safety/guards.ts';
import type { Vote } from './election/vote.ts';
import type { JoinBackoff } from './join-backoff.ts';
import { sendLabels } from './labels.ts';
import type { HandOver } from './leading/handover.ts';
import { Leader } from './leading/leader.ts';
import { Learner } from './learning/learner.ts';
import { buildMember } from './member-parts.ts';
import type { ZabParts } from './member-parts.ts';
import type { MemberState } from './member-state.ts';
import type { Ports } from './ports.ts';
import type { RoleParts, Roles } from './role-parts.ts';
import type { Roster } from './roster.ts';
import type { ZabDisk } from './zab-disk.ts';
import type { Application, Role, RoleOwner } from './zab.ts';

export const ownRoles: Roles = {
  leader: (parts) => new Leader(parts),
  learner: (parts, leader, kind) => new Learner(parts, leader, kind),
  stageOf,
};

export type ZabState = 'looking' | Role['kind'] | 'leaving';

export class ZabNode implements RoleOwner {
  readonly local: MemberState;
  readonly disk: ZabDisk;
  readonly election: Election;
  readonly guards: Guards;
  readonly roster: Roster;
  readonly configuration: Configuration;
  readonly #host: EnsembleHost;
  readonly #app: Application;
  readonly #roles: Roles;
  readonly #parts: RoleParts;
  readonly #elector: Elector;
  readonly #ports: Ports;
  readonly #backoff: JoinBackoff;

  #state: ZabState = 'leaving';
  /** Undefined while looking or leaving. */
  #role: Role | undefined;
  leaderSid: number | undefined;
  /** The leader named by a handover or reconfiguration, so that the role begins without an election. */
  #designated: number | undefined;
  #lookingSince = 0;
  isReadOnly = false;
  #dials = 0;
  #turnRequested = false;

  constructor(given: ZabParts) {
    const { roleParts, configuration, backoff, elector, ports } = buildMember(given, this, {
      role: () => this.#role,
      nextDial: () => ++this.#dials,
      isLooking: () => this.#state === 'looking',
      awaitedLeader: () => this.#awaitedLeader,
      newerConfig: (config) => this.#adoptNewerConfig(config),
      decided: (vote) => this.#elected(vote),
      historyReplaced: () => this.#matchHistory(),
    });
    this.local = roleParts.local;
    this.disk = roleParts.disk;
    this.election = elector.election;
    this.guards = elector.guards;
    this.roster = roleParts.roster;
    this.configuration = configuration;
    this.#host = given.host;
    this.#app = given.app;
    this.#roles = given.roles;
    this.#parts = roleParts;
    this.#elector = elector;
    this.#ports = ports;
    this.#backoff = backoff;
  }

  start(): void {
    this.#matchHistory();
    this.local.expectUnleased(); // what this member promised before its start is forgotten
    this.#backoff.suspend(this.local.now, 0); // lifts the suspension with which a member is built
    this.#look();
  }

  // 1. Looking for a leader.

  #look(): void {
    invariant(this.#role === undefined, 'a server with a role does not look for a leader');
    this.#state = 'looking';
    this.leaderSid = undefined;
    this.#lookingSince = this.local.now;
    this.local.stats.elections++;
    this.local.repeated.try(this.local.now, 'info', 'looking for a leader', this.#backoff.count);
    this.#elector.look();
  }

  /** When read-only mode begins, if no leader is found. A state that may be wrong is never served. */
  get #readOnlyAt(): number {
    const { options, vote } = this.local;
    if (!options.readOnlyEnabled || this.#state !== 'looking' || this.isReadOnly) return Infinity;
    return vote.isTreeSuspect || this.#app.clients.areWaiting
      ? Infinity
      : this.#lookingSince + readOnlyAfterMs(options.tickMs);
  }

  #elected(vote: Vote): void {
    this.local.stats.probe.measured?.('election_time', this.local.now - this.#lookingSince);
    this.#begin(vote.leader);
  }

  // 2. A role begins, and runs discovery and synchronization.

  #begin(leader: number): void {
    const { local } = this;
    invariant(this.#app.hasWholeTree, 'a role begins with a whole tree');
    if (this.isReadOnly) this.#app.stop(false);
    this.isReadOnly = false;
    this.disk.roleChanged();
    this.leaderSid = leader;

    const leads = leader === local.options.sid;
    const kind = learnerKindOf(local);
    const role = leads ? this.#roles.leader(this.#parts) : this.#roles.learner(this.#parts, leader, kind);
    const state = role.kind;
    invariant(this.#role === undefined, 'a server has one role at a time', { state, before: this.#state });
    this.#state = state;
    this.#role = role;
    this.election.settled(state, leader);
    logElected(local, state, leader, local.now - this.#lookingSince, this.#backoff.count);

    // A leader must start before it adopts connections accepted during the election. A learner closes them, then dials.
    if (leads) role.start();
    this.#ports.begun(role);
    if (!leads) role.start();
  }

  get #awaitedLeader(): AwaitedLeader | undefined {
    const role = this.#role;
    if (!(role instanceof Learner) || role.phase !== 'discovery') return undefined;
    return { sid: role.leader, isDesignated: role.leader === this.#designated };
  }

  // 3. The role is established: a quorum follows the leader, and clients are served.

  established(state: Role['kind'], epoch: Epoch): void {
    invariant(this.#role?.kind === state && !this.isReadOnly, 'only the current role is established');
    this.local.established(state, epoch);
    this.disk.recordVoters();
    this.election.established(epoch);
    this.#backoff.clear();
    this.local.note('info', `${state}: established, clients are served`, { epoch, leader: this.leaderSid ?? -1 });
  }

  // 4. The role ends. Every way leads to `leave`.

  /** Starts a handover if this server leads. */
  handOver(): HandOver | undefined {
    return this.#role instanceof Leader ? this.#role.handOver() : undefined;
  }

  /** A planned end. Follows the successor if there is one, or else waits all of `backoffMs`, even if others need it. */
  resign(reason: string, backoffMs: number, successor?: number): void {
    const followsAtOnce = successor !== undefined && backoffMs !== Infinity;
    this.#backoff.suspend(this.local.now, followsAtOnce ? 0 : backoffMs);
    this.leave(reason, successor, 'info');
  }

  /** An end by a fault that a retry would repeat. Waits `backoffMs`, but returns early if another voter is looking. */
  leaveFor(backoffMs: number, reason: string): void {
    this.#backoff.backOff(this.local.now, backoffMs);
    this.leave(reason);
  }

  leave(reason: string, designated?: number, level: 'info' | 'warn' = 'warn'): void {
    const role = this.#role;
    if (role === undefined) return;
    const message = `${this.#state} ends: ${reason}`;
    if (role.isServing) {
      this.local.stats.servedUntil = this.local.now;
      this.local.stats.whyLeft = reason;
      this.local.note(level, message);
    } else {
      this.#backoff.add(this.local.now);
      this.local.repeated.try(this.local.now, level, message, this.#backoff.count);
    }
    this.#role = undefined;
    this.#state = 'leaving';
    // Skip the election for a designated successor only once in a row: one that never leads would trap this server.
    const designatedFailed = !role.isServing && this.#designated !== undefined;
    this.#designated = designatedFailed ? undefined : designated;
    this.disk.roleChanged(); // cancels the role's disk callbacks, or a late fsync would continue it
    this.election.left(); // stops naming the role's leader to looking members, which would follow it
    role.end();
    this.#app.stop(this.local.now >= this.#backoff.until && canRejoin(this.local));
    this.disk.batches.turn(); // logs what is only in the history so far, because the next vote must match the disk
    this.#continueWhenIdle();
  }

  // 5. Leaving: the next election or role waits until the disk is idle, the tree is whole and the backoff has passed.

  #continueWhenIdle(): void {
    if (this.#state !== 'leaving') return;
    if (!this.disk.isIdle || this.#app.stall !== undefined) return;
    if (this.#backoff.until === Infinity) return; // shutting down, so no tree is needed
    if (!this.#app.hasWholeTree) return this.disk.restoreTree();
    if (this.local.now < this.#backoff.until) return;
    this.#lookingSince = this.local.now;
    if (!this.local.quorums.isVoter(this.#designated ?? -1)) this.#designated = undefined;
    if (this.#designated === undefined) this.#look();
    else this.#begin(this.#designated);
  }

  // The configuration of the ensemble changes: by a commit, with the history, or by a notification.

  activate(config: EnsembleConfig): void {
    this.configuration.activate(config);
    this.#app.configured();
  }

  #matchHistory(): void {
    this.configuration.forgetBeyond(this.local.history.last, () => newestConfigIn(this.local.history, this.#app));
    this.#app.configured();
  }

  #adoptNewerConfig(config: EnsembleConfig): boolean {
    if (!this.local.options.reconfigEnabled || this.#state !== 'looking') return false;
    this.configuration.adoptUnconfirmed(config);
    this.#elector.mesh.configured(this.local.now);
    return true;
  }

  // Inputs from the host, in any state.

  step(input: EnsembleInput): void {
    if (input.kind === 'initialize' || input.kind === 'acceptConfig') {
      this.guards.lift(input);
    } else if (input.kind === 'sendLabels') {
      sendLabels(this.role, this.roster, input);
    } else if (input.kind === 'dialFailed') {
      this.#elector.mesh.dialFailed(input.dial, input.reason, this.local.now);
      this.#role?.dialFailed(input.dial, input.reason);
    } else if (input.kind === 'diskDone') {
      this.disk.finished(input.op);
      this.#continueWhenIdle();
    } else {
      this.#ports.step(input);
    }
  }

  appended(op: DiskOp): void {
    this.disk.appended(op);
    this.#continueWhenIdle();
  }

  turn(): void {
    this.#turnRequested = false;
    this.disk.batches.turn();
    this.#role?.turn?.();
  }

  tick(): void {
    this.#continueWhenIdle();
    this.#elector.tick();
    this.#role?.tick();
    this.#ports.tick(this.local.now);
    if (this.local.now < this.#readOnlyAt) return;
    this.isReadOnly = true;
    this.#app.serveReadOnly();
  }

  flush(): void {
    this.#role?.flush();
  }

  // Requests to the host, and the status.

  requestTurn(): void {
    if (this.#turnRequested) return;
    this.#turnRequested = true;
    this.#host.requestTurn();
  }

  dial(addresses: readonly PeerAddress[]): number {
    this.#host.dial(++this.#dials, 'quorum', addresses);
    return this.#dials;
  }

  /** Time of this member's next timeout, when it needs a `tick` input. */
  get deadline(): number {
    const backOff = this.#state === 'leaving' && this.#backoff.until > this.local.now ? this.#backoff.until : Infinity;
    return Math.min(this.#elector.deadline, this.#role?.deadline ?? Infinity, this.#readOnlyAt, backOff);
  }

  get state(): ZabState {
    return this.#state;
  }

  /** The current leader or learner role, exposed for status reports. */
  get role(): Leader | Learner | undefined {
    return this.#role instanceof Leader || this.#role instanceof Learner ? this.#role : undefined;
  }

  get isServing(): boolean {
    return this.#role?.isServing ?? false;
  }

  /** True when the disk is idle and every proposal is committed. */
  get isSettled(): boolean {
    return this.disk.isIdle && (!this.isServing || this.local.history.committed === this.local.history.last);
  }
}

/** False if this server has been removed, or needs another tree. */
function canRejoin({ quorums, options, vote, replacement }: MemberState): boolean {
  const isMember = quorums.knows(options.sid) || options.peerType === 'observer';
  return isMember && !vote.isTreeSuspect && !replacement.isRequested;
}

/** Time without a leader before read-only mode begins. */
const readOnlyAfterMs = (tickMs: number): number => Math.max(2000, tickMs);

/** A voter of the committed or the proposed configuration follows, because commits need quorums of both. */
function learnerKindOf({ quorums, options: { sid, peerType } }: MemberState): 'following' | 'observing' {
  const isObserver = !quorums.isVoter(sid) && (quorums.knows(sid) || peerType === 'observer');
  return isObserver ? 'observing' : 'following';
}

function logElected(local: MemberState, state: Role['kind'], leader: number, tookMs: number, failures: number): void {
  const fields = { leader, zxid: formatZxid(local.history.last), epoch: local.epochs.current };
  local.repeated.try(local.now, 'info', `${state}: elected in ${Math.round(tookMs)} ms`, failures, fields);
}
