// A member of an ensemble: one pure state machine from inputs to effects, like the replica of a standalone server. It joins
// the request pipeline, which knows sessions and trees, with Zab, which knows bytes with a zxid.
//
// Zab decides the role, and calls back through `Application`. The role decides what the pipeline does:
//
// - closed: no role is established. During election, discovery and synchronization, it refuses new clients.
// - leading: it prepares the writes of all members, and Zab reports each commit with `committed`.
// - learning: it forwards writes to the leader, and Zab passes each committed transaction to `deliver`.
// - readOnly: no leader was found for a while. If that mode is enabled, it serves reads to clients that accept it.
//
// The tree outlives a role, and usually so do the client connections (member-clients.ts).

import { counterOf, epochOf, formatZxid } from '@corral/protocol';
import type { EnsembleConfig, ForwardedRequest, RosterRecord, Zxid } from '@corral/protocol';
import { Engine } from './engine.ts';
import { isEnsembleInput } from '../contract/effects.ts';
import type { EnsembleHost, Entry, Input, Moment, RecoveryTarget, SnapshotSource } from '../contract/effects.ts';
import { appendRawRecord } from '../log/log-codec.ts';
import { readTxnPayload } from '../log/txn-codec.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import { reportSessionTxn } from '../pipeline/writes/apply.ts';
import { Pipeline } from '../pipeline/pipeline.ts';
import type { Ordering } from '../pipeline/context/ordering.ts';
import { checkTxn, configOf } from './received-txn.ts';
import { Reaper } from '../state/reaper.ts';
import { RecordedDigests } from '../state/recorded-digests.ts';
import type { RestoredState } from '../state/restored-state.ts';
import { snapshotBytesOf, snapshotOf } from '../state/snapshots.ts';
import { whyNotSuccessor } from '../zab/leading/handover.ts';
import type { NextLeader } from '../zab/leading/handover.ts';
import { ZabNode, ownRoles } from '../zab/zab-node.ts';
import type { Identities, LeaderAccess, LeasedMembers } from '../contract/clients.ts';
import type { Application, EnsembleOptions, Epochs, IncomingSnapshot, Proposer, RestoredHistory } from '../zab/zab.ts';
import type { NoVoteReason } from '../zab/vote-right.ts';
import { leadingOrdering } from './leading-ordering.ts';
import { MemberClients } from './member-clients.ts';
import { MemberHandover } from './member-handover.ts';
import { incomingSnapshot, stateForReload, stateForSnap } from './second-tree.ts';

export type { NoVoteReason };

/** The state on a member's disk when it starts. */
export interface Recovered {
  readonly state: RestoredState;
  readonly replayed: number;
  readonly epochs: Epochs;
  readonly roster?: RosterRecord;
  /** Why the server must not vote; empty if it may. */
  readonly noVote: readonly NoVoteReason[];
  /** True if there is no snapshot on disk. */
  readonly isEmpty: boolean;
}

/** Time that a leader stays out of elections after proposing a wrong digest. */
const wrongDigestBackoffMs = 2000;

export class Member extends Engine implements Application {
  pipeline: Pipeline;
  readonly zab: ZabNode;
  readonly check = checkTxn;
  readonly configOf = configOf;
  readonly acceptsKeeperWrites = this.options.keeperExtensions === true;
  readonly #host: EnsembleHost;
  readonly #ensemble: EnsembleOptions;
  readonly #digests: RecordedDigests;
  readonly #handover: MemberHandover;
  readonly clients: MemberClients;
  /** The time for which the host was last asked for a tick; Infinity once that has come. */
  #wakeAt = Infinity;

  constructor(
    options: ReplicaOptions,
    ensemble: EnsembleOptions,
    host: EnsembleHost,
    recovered: Recovered,
    roles = ownRoles,
  ) {
    const { state, replayed } = recovered;
    super(options, host, state, replayed, ensemble.syncLimitMs);
    this.#ensemble = ensemble;
    this.#host = host;
    this.#digests = new RecordedDigests(options.digestEnabled, state.comparableFrom);
    this.clients = new MemberClients(this, host);
    this.#handover = new MemberHandover(this, this.clients, ensemble.syncLimitMs);
    this.pipeline = new Pipeline(options, host, state, { kind: 'closed' });
    this.zab = new ZabNode({
      options: ensemble,
      host,
      app: this,
      start: { history: historyOf(state), newKey: options.passwords?.newKey, ...recovered },
      roles,
      random: this.random,
      frame: appendRawRecord,
    });
    // Even the first snapshot needs /zookeeper/config, because an Apache server that loads it serves the node as is.
    this.configured();
  }

  get pendingLogBytes(): number {
    return this.zab.disk.batches.pendingBytes;
  }

  get isIdle(): boolean {
    return !this.isHandingOver && this.zab.isSettled && this.pipeline.outstandingCount === 0;
  }

  // Planned changes of the leader (member-handover.ts). A learner gets `hold` in step 1.

  get isHandingOver(): boolean {
    return this.#handover.isSteppingDown;
  }

  override whyNotHandOverTo(sid: number): string | undefined {
    const { role } = this.zab;
    if (role?.kind !== 'leading' || !role.isServing) return super.whyNotHandOverTo(sid);
    return this.isHandingOver
      ? 'another handover is in progress'
      : whyNotSuccessor(role, sid, this.pipeline.sessions.owners.size);
  }

  beginHandOver(reason: string, next: NextLeader = 'self', restMs = 0): void {
    this.#handover.begin(reason, next, restMs, this.now);
  }

  hold(): void {
    this.pipeline.connections.hold();
  }

  // Handling of input events from the host.

  protected override handle(input: Input): void {
    switch (input.kind) {
      case 'start':
        return this.zab.start();
      case 'handOver':
        return this.beginHandOver('handing over', 'another', input.restMs);
      case 'handOverTo':
        if (this.whyNotHandOverTo(input.sid) !== undefined) return;
        return this.beginHandOver(`handing over to server ${input.sid}`, input.sid);
      case 'turn':
        this.zab.turn();
        return this.pipeline.turn();
      case 'appended':
        return this.zab.appended(input.op);
      default:
        return isEnsembleInput(input) ? this.zab.step(input) : super.handle(input);
    }
  }

  protected override tick(): void {
    if (this.now >= this.#wakeAt) this.#wakeAt = Infinity;
    this.zab.disk.batches.tick();
    super.tick();
    this.zab.tick();

    // A member whose disk hangs holds up its clients or its learners, so it gives up its role. A learner that is still
    // synchronizing has neither, and a large snapshot may take long to fsync.
    const { stall, zab } = this;
    if (stall !== undefined && (zab.isServing || zab.state === 'leading')) this.beginHandOver(stall, 'another');
  }

  protected override setClock(moment: Moment): void {
    this.zab.local.now = moment.now;
    this.zab.local.wall = moment.wall;
    super.setClock(moment);
  }

  protected get lease(): Engine['lease'] {
    return this.clients.wait?.lease ?? this.zab.role?.lease;
  }

  protected override settle(): void {
    this.#handover.advance(this.now);
    this.clients.advance();
    super.settle();
    this.#askToBeWoken();
  }

  protected flush(): void {
    this.zab.flush();
    this.pipeline.connections.flush(this.zab.disk.durable);
  }

  #askToBeWoken(): void {
    const { deadline: waitsUntil = Infinity } = this.clients.wait ?? {};
    const deadline = Math.min(this.zab.deadline, this.#handover.deadline(this.now), waitsUntil);
    if (deadline === this.#wakeAt) return;
    this.#wakeAt = deadline;
    if (deadline < Infinity) this.#host.wakeAt(deadline);
  }

  // The rest is the `Application` interface (zab/zab.ts), through which Zab drives the member. First, the transactions.

  get applied(): Zxid {
    return this.state.tree.lastZxid;
  }

  get hasWholeTree(): boolean {
    return this.state.tree.isWhole;
  }

  get digest(): number {
    return Number(BigInt.asIntN(32, this.state.tree.digest.value));
  }

  hasChangesBetween(after: Zxid, before: Zxid): boolean {
    return this.state.hasChangesBetween(after, before);
  }

  deliver(entry: Entry): boolean | undefined {
    const { header, txn, digest } = readTxnPayload(entry.payload, 0, entry.payload.length, 'inPlace');
    this.pipeline.deliver(header, txn);
    if (this.pipeline.roleKind === 'learning') {
      this.zab.local.pace.ageMs = this.wall - header.time;
      this.#host.probe?.applied?.('learner', Math.max(0, this.wall - header.time), header.zxid);
      this.snapshots.committed(1, this.zab.disk.batches.bytesAppended, this.state);
    }
    return this.#digests.agree(header.zxid, digest, this.pipeline.ctx);
  }

  /** A digest has differed, so the tree may be wrong. Clients get no answers until `trust`, or the end of the role. */
  doubt(): void {
    this.pipeline.connections.isWithheld = true;
    this.clients.dismissWaiting('other');
    this.pipeline.requestDigests();
  }

  trust(): void {
    this.pipeline.connections.isWithheld = false;
  }

  /** On a new leader: applies a transaction of its initial history, which is committed only once it is established. */
  assume(entry: Entry, isCommitted: boolean): void {
    const { header, txn, digest } = readTxnPayload(entry.payload, 0, entry.payload.length, 'inPlace');
    if (isCommitted) {
      this.pipeline.deliver(header, txn);
    } else {
      this.clients.dismissWaiting('other'); // they would see a change that may yet be discarded
      reportSessionTxn(this.pipeline.ctx, header, txn, false);
      this.state.apply(header, txn);
    }
    if (this.#digests.agree(header.zxid, digest, this.pipeline.ctx) !== false) return;
    const message = 'digest mismatch while this new leader applies the proposals of its predecessor';
    this.zab.local.note('error', message, { zxid: formatZxid(header.zxid) });
  }

  committed(zxid: Zxid): void {
    const before = this.applied;
    this.pipeline.committed(zxid);
    if (this.#digests.mustStepDown(this.pipeline.ctx, this.now))
      this.beginHandOver('the tree does not match a digest that this leader proposed', 'another', wrongDigestBackoffMs);

    // The counter in a zxid restarts with each epoch.
    const txns = counterOf(zxid) - (epochOf(before) === epochOf(zxid) ? counterOf(before) : 0);
    this.snapshots.committed(txns, this.zab.disk.batches.bytesAppended, this.state);
  }

  // Changes of role.

  lead(proposer: Proposer, members?: LeasedMembers): void {
    this.reaper = new Reaper(this.state.tree, this.options);
    this.#serve(leadingOrdering(proposer, members, this.#ensemble.leaderServes), this.#ensemble.sid);
  }

  follow(leader: LeaderAccess, sid: number): void {
    this.#digests.caughtUp(this.zab.local.history.last);
    this.#serve({ kind: 'learning', leader }, sid);
  }

  #serve(ordering: Ordering, leader: number): void {
    this.#handover.roleChanged();
    this.clients.serve(ordering, leader);
    this.pipeline.connections.lease.check(this.lease);
  }

  serveReadOnly(): void {
    this.clients.dismiss('noLeader', { kind: 'readOnly' });
  }

  stop(mayKeepClients: boolean): void {
    this.reaper = undefined;
    this.#handover.roleChanged();
    this.clients.roleEnded(mayKeepClients && this.stall === undefined);
  }

  replacePipeline(ordering: Ordering): void {
    this.pipeline = new Pipeline(this.options, this.#host, this.state, ordering, this.pipeline);
    this.setClock({ now: this.now, wall: this.wall });
    this.pipeline.suspend(this.stall !== undefined);
  }

  // The configuration, and the learners' requests.

  configured(): void {
    const { committed, lastSeen } = this.zab.local.quorums;
    this.state.configure(committed.config, lastSeen?.config, this.wall);
  }

  get appliedConfig(): EnsembleConfig | undefined {
    return this.state.config;
  }

  request(learner: number, request: ForwardedRequest, identities: Identities): void {
    if (this.#handover.isTooLateForRequests(this.now)) return; // the handover then disconnects its client
    this.pipeline.leading?.request(learner, request, identities);
  }

  get treeBytes(): number {
    return snapshotBytesOf(this.state);
  }

  get sessionCount(): number {
    return this.pipeline.ctx.sessions.size;
  }

  // Snapshots and reloads.

  snapshot(form: 'stream' | 'file', grown?: () => void): SnapshotSource {
    return snapshotOf(this.state, this.options, form, undefined, grown);
  }

  receiveSnapshot(): IncomingSnapshot {
    this.clients.dismissWaiting('snapshot'); // the events between two trees are unknown
    const state = stateForSnap(this.state, this.options, this.#host);
    return incomingSnapshot(this.options, this.state, state, () => {
      this.#adopt(state);
      // Apache's snapshots are fuzzy, and may hold later transactions already. Digests count again from `follow` on.
      this.#digests.comparableFrom = Infinity;
    });
  }

  reload(): { makeTarget(): RecoveryTarget; adopt(): RestoredHistory } {
    this.clients.dismissWaiting('other');
    let target: RestoredState | undefined;
    return {
      makeTarget: () => (target = stateForReload(this.state, this.options, this.#host, this.#ensemble.commitLogCount)),
      adopt: () => {
        if (target === undefined) throw new Error('reloading the snapshot and log returned no data tree');
        this.#adopt(target);
        return historyOf(target);
      },
    };
  }

  #adopt(state: RestoredState): void {
    state.finish();
    this.state = state;
    this.#digests.comparableFrom = state.comparableFrom;
    this.clients.dismiss('snapshot');
  }
}

/** Takes the entries out of the state, which would otherwise keep them in memory for its whole life. */
const historyOf = ({ base, entries }: RestoredState): RestoredHistory => ({ base, entries: entries.splice(0) });
