// The state machine of a member, like ZooKeeper's QuorumPeer: looking, leading, following or observing. It owns what
// outlives a role: history, epochs, configuration and election. A role closes its connections when it ends, and the
// next one starts only after its disk operations have completed.

import { formatZxid } from '@corral/protocol';
import type { EnsembleConfig, Epoch, JuteWriter, Notification } from '@corral/protocol';
import type { DiskOp, EnsembleHost, EnsembleInput, PeerAddress } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import { Configuration, newestConfigIn } from './configuration.ts';
import { Divergence } from './divergence.ts';
import type { Election } from './election/election.ts';
import { Elector } from './election/elector.ts';
import type { Guards, Progress } from './election/guards.ts';
import type { Vote } from './election/vote.ts';
import { HistoryIdentity } from './history-identity.ts';
import { sendLabels } from './labels.ts';
import { MemberState } from './member-state.ts';
import type { ZabStart } from './member-state.ts';
import type { HandOver } from './leading/handover.ts';
import { Leader, uncountedBy } from './leading/leader.ts';
import { Learner } from './learning/learner.ts';
import { Ports } from './ports.ts';
import { JoinBackoff } from './join-backoff.ts';
import type { RoleParts, Roles } from './role-parts.ts';
import { ZabDisk } from './zab-disk.ts';
import type { Application, EnsembleOptions, Role, Term } from './zab.ts';
import { Roster } from './roster.ts';

export interface ZabParts {
  readonly options: EnsembleOptions;
  readonly host: EnsembleHost;
  readonly app: Application;
  readonly start: ZabStart;
  readonly roles: Roles;
  readonly random: () => number;
  /** Frames a payload as a log record, and returns the offset of the payload. */
  readonly frame: (out: JuteWriter, payload: Uint8Array) => number;
}

export const ownRoles: Roles = {
  leader: (parts) => new Leader(parts),
  learner: (parts, leader, kind) => new Learner(parts, leader, kind),
};

export type ZabState = 'looking' | Role['kind'] | 'leaving';

export class ZabNode implements Term {
  readonly known: MemberState;
  readonly disk: ZabDisk;
  readonly election: Election;
  readonly guards: Guards;
  readonly roster: Roster;
  readonly configuration: Configuration;
  readonly #host: EnsembleHost;
  readonly #app: Application;
  readonly #parts: RoleParts;
  readonly #elector: Elector;
  readonly #ports: Ports;
  readonly #backoff: JoinBackoff;
  readonly #roles: Roles;
  #role: Role | undefined;
  #state: ZabState = 'leaving';
  leaderSid: number | undefined;
  /** The leader named by a handover or reconfiguration, so that the role begins without an election. */
  #designated: number | undefined;
  #dials = 0;
  #turnRequested = false;
  #lookingSince = 0;
  #isReadOnly = false;

  constructor({ options, host, app, start, roles, random, frame }: ZabParts) {
    this.#host = host;
    this.#app = app;
    this.#roles = roles;
    this.configuration = new Configuration(options, (which, config) => {
      this.disk.writeConfig(which, config);
      this.#elector.mesh.configured(this.known.now);
    });
    const known = (this.known = new MemberState(options, this.configuration, start, host));
    const divergence = new Divergence(known, this);
    if (start.isSuspect === true) divergence.giveUp();
    this.disk = new ZabDisk({
      host,
      known,
      app,
      divergence,
      frame,
      isEmpty: start.isEmpty,
      requestTurn: () => this.requestTurn(),
      accepted: (zxid) => this.#role?.accepted(zxid),
      replaced: () => this.#matchHistory(),
    });
    const identity = new HistoryIdentity(known, this.disk, this, start.epochs.historyId ?? 0, random);
    this.roster = new Roster(known, this.disk, start.roster, start.newKey);
    this.#parts = { known, disk: this.disk, term: this, app, identity, roster: this.roster, divergence };
    this.#backoff = new JoinBackoff(random, options.initLimitMs);
    this.#elector = new Elector({
      known,
      host,
      random,
      nextDial: () => ++this.#dials,
      durable: () => this.disk.durable,
      received: (from, notification) => this.#receiveNotification(from, notification),
      decided: (vote) => this.#elected(vote),
      progress: () => progressOf(this.#role),
      newerConfig: (config) => this.#adoptNewerConfig(config),
    });
    ({ election: this.election, guards: this.guards } = this.#elector);
    this.#ports = new Ports({
      mesh: this.#elector.mesh,
      role: () => this.#role,
      mayLead: () => this.#role === undefined || (this.#role instanceof Learner && this.#role.isEnding),
      waitMs: options.initLimitMs,
    });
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

  get isReadOnly(): boolean {
    return this.#isReadOnly;
  }

  /** True when the disk is idle and every proposal is committed. */
  get isSettled(): boolean {
    return this.disk.isIdle && (!this.isServing || this.known.history.committed === this.known.history.last);
  }

  // Role changes.

  start(): void {
    this.#matchHistory();
    this.#backoff.suspend(this.known.now, 0);
    this.#look();
  }

  #look(): void {
    invariant(this.#role === undefined, 'a server with a role does not look for a leader');
    this.#state = 'looking';
    this.leaderSid = undefined;
    this.#lookingSince = this.known.now;
    this.known.stats.elections++;
    this.known.repeated.try(this.known.now, 'info', 'looking for a leader', this.#backoff.count);
    this.#elector.look();
  }

  #elected(vote: Vote): void {
    this.known.stats.probe.measured?.('election_time', this.known.now - this.#lookingSince);
    this.#begin(vote.leader);
  }

  #begin(leader: number): void {
    const { sid, peerType } = this.known.options;
    if (this.#isReadOnly) {
      this.#isReadOnly = false;
      this.#app.stop();
    }
    this.disk.nextTerm();
    this.leaderSid = leader;
    // A voter of the committed or the proposed configuration follows, because commits need quorums of both.
    const isObserver = !this.known.quorums.isVoter(sid) && (this.known.quorums.knows(sid) || peerType === 'observer');
    const kind = isObserver ? 'observing' : 'following';
    const role = leader === sid ? this.#roles.leader(this.#parts) : this.#roles.learner(this.#parts, leader, kind);
    this.#enter(role.kind, role);
    // A leader must start before it adopts connections accepted during the election. A learner closes them, then dials.
    if (leader === sid) role.start();
    this.#ports.begun(role);
    if (leader !== sid) role.start();
  }

  #enter(state: Role['kind'], role: Role): void {
    invariant(this.#role === undefined, 'a server has one role at a time', { state, before: this.#state });
    this.#state = state;
    this.#role = role;
    this.election.settled(state, this.leaderSid ?? this.known.options.sid);
    const { known } = this;
    const took = Math.round(known.now - this.#lookingSince);
    const facts = { leader: this.leaderSid ?? -1, zxid: formatZxid(known.history.last), epoch: known.epochs.current };
    known.repeated.try(known.now, 'info', `${state}: elected in ${took} ms`, this.#backoff.count, facts);
  }

  established(state: Role['kind'], epoch: Epoch): void {
    invariant(this.#role?.kind === state && !this.#isReadOnly, 'only the current role is established');
    this.known.established(state, epoch);
    this.election.established(epoch);
    this.#backoff.clear();
    this.known.note('info', `${state}: established, clients are served`, { epoch, leader: this.leaderSid ?? -1 });
  }

  leave(reason: string, designated?: number, level: 'info' | 'warn' = 'warn'): void {
    const role = this.#role;
    if (role === undefined) return;
    const message = `${this.#state} ends: ${reason}`;
    if (role.isServing) {
      this.known.stats.servedUntil = this.known.now;
      this.known.note(level, message);
    } else {
      this.#backoff.add(this.known.now);
      this.known.repeated.try(this.known.now, level, message, this.#backoff.count);
    }
    this.#role = undefined;
    this.#state = 'leaving';
    // Skip the election for a designated successor only once in a row: one that never leads would trap this server.
    this.#designated = role.isServing || this.#designated === undefined ? designated : undefined;
    this.disk.nextTerm();
    this.election.left();
    role.end();
    this.#app.stop();
    this.disk.batches.turn();
    this.#continueWhenIdle();
  }

  /** Ends the role as planned. Follows the successor if there is one, or else stays out of elections for `backoffMs`. */
  resign(reason: string, backoffMs: number, successor?: number): void {
    this.#backoff.suspend(this.known.now, successor === undefined || backoffMs === Infinity ? backoffMs : 0);
    this.leave(reason, successor, 'info');
  }

  leaveFor(backoffMs: number, reason: string): void {
    this.#backoff.backOff(this.known.now, backoffMs);
    this.leave(reason);
  }

  /** Starts a handover if this server leads. */
  handOver(): HandOver | undefined {
    return this.#role instanceof Leader ? this.#role.handOver() : undefined;
  }

  /** Starts the next election or role, once the disk is idle and the backoff has passed. */
  #continueWhenIdle(): void {
    if (this.#state !== 'leaving' || !this.disk.isIdle || this.known.now < this.#backoff.until) return;
    this.#lookingSince = this.known.now;
    if (!this.known.quorums.isVoter(this.#designated ?? -1)) this.#designated = undefined;
    if (this.#designated === undefined) this.#look();
    else this.#begin(this.#designated);
  }

  #receiveNotification(from: number, notification: Notification): void {
    // A candidate in a later round does not count this server's vote, and may have no quorum without it.
    const hasMovedOn = from === this.#designated || notification.round > this.election.round;
    if (hasMovedOn && notification.state === 'looking' && awaitsEpoch(this.#role, from))
      this.leave(`the expected leader (server ${from}) is in state LOOKING`);
    const isLooking = this.#state === 'looking';
    if (isLooking && notification.leader === this.known.options.sid && this.#parts.identity.wasRefused(from)) return;
    if (notification.state === 'looking' && this.known.quorums.isVoter(from)) this.#backoff.cutShort();
    if (isLooking && this.#parts.divergence.received(from, notification)) this.election.look(this.known.now);
    this.election.receive(from, notification, this.known.now);
  }

  didNotLead(sid: number, wasReached: boolean, costMs: number): void {
    this.election.didNotLead(sid, wasReached, costMs, this.known.now);
  }

  // Changes of the ensemble configuration.

  activate(config: EnsembleConfig): void {
    this.configuration.activate(config);
    this.#app.configured();
  }

  #matchHistory(): void {
    this.configuration.forgetBeyond(this.known.history.last, () => newestConfigIn(this.known.history, this.#app));
    this.#app.configured();
  }

  /** Adopts a newer configuration from a notification, but only while LOOKING. Returns whether it did. */
  #adoptNewerConfig(config: EnsembleConfig): boolean {
    if (!this.known.options.reconfigEnabled || this.#state !== 'looking') return false;
    this.configuration.adoptUnconfirmed(config);
    this.#elector.mesh.configured(this.known.now);
    return true;
  }

  // Handling of input events from the host.

  step(input: EnsembleInput): void {
    if (input.kind === 'initialize' || input.kind === 'acceptConfig') this.guards.lift(input);
    else if (input.kind === 'sendLabels') sendLabels(this.role, this.roster, input);
    else if (input.kind === 'dialFailed') {
      this.#elector.mesh.dialFailed(input.dial, input.reason, this.known.now);
      this.#role?.dialFailed(input.dial, input.reason);
    } else if (input.kind === 'diskDone') {
      this.disk.finished(input.op);
      this.#continueWhenIdle();
    } else this.#ports.step(input);
  }

  appended(op: DiskOp): void {
    this.disk.appended(op);
    this.#continueWhenIdle();
  }

  turn(): void {
    this.#turnRequested = false;
    this.disk.batches.turn();
    this.#role?.turn();
  }

  requestTurn(): void {
    if (this.#turnRequested) return;
    this.#turnRequested = true;
    this.#host.requestTurn();
  }

  tick(): void {
    this.#continueWhenIdle();
    this.#elector.tick();
    this.#role?.tick();
    this.#ports.tick(this.known.now);
    if (this.known.now < this.#readOnlyAt) return;
    this.#isReadOnly = true;
    this.#app.serveReadOnly();
  }

  /** When read-only mode begins. A state that may be wrong is never served. */
  get #readOnlyAt(): number {
    const { options, replacement } = this.known;
    const mayRead = options.readOnlyEnabled && this.#state === 'looking' && !this.#isReadOnly;
    return mayRead && replacement.cause !== 'wrong' ? this.#lookingSince + readOnlyAfterMs(options.tickMs) : Infinity;
  }

  flush(): void {
    this.#role?.flush();
  }

  /** Time of this member's next timeout, when it needs a `tick` input. */
  get deadline(): number {
    const backOff = this.#state === 'leaving' && this.#backoff.until > this.known.now ? this.#backoff.until : Infinity;
    return Math.min(this.#elector.deadline, this.#role?.deadline ?? Infinity, this.#readOnlyAt, backOff);
  }

  dial(addresses: readonly PeerAddress[]): number {
    this.#host.dial(++this.#dials, 'quorum', addresses);
    return this.#dials;
  }
}

/** Time without a leader before read-only mode begins. */
const readOnlyAfterMs = (tickMs: number): number => Math.max(2000, tickMs);

const awaitsEpoch = (role: Role | undefined, leader: number): boolean =>
  role instanceof Learner && role.leader === leader && role.phase === 'discovery';

const progressOf = (role: Role | undefined): Progress => ({
  hasQuorum: role?.isServing === true || (role instanceof Learner && role.sync.kind !== 'none'),
  uncounted: role instanceof Leader && !role.isServing ? uncountedBy(role) : [],
});
