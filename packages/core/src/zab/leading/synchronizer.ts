// Zab's synchronization phase on the leader: sends each learner the leader's history, then NEWLEADER. Once a quorum has
// acknowledged that, the leader is established and may propose. Owns the broadcast and the initial configuration.

import {
  beginPacket,
  endPacket,
  epochOf,
  formatEnsembleConfig,
  formatZxid,
  packetTypes,
  writeNewLeader,
  writePacket,
  zxidNone,
} from '@corral/protocol';
import type { EnsembleConfig, Epoch, Zxid } from '@corral/protocol';
import { Broadcast } from './broadcast.ts';
import { invariant } from '../../base/invariant.ts';
import { historyIdStatus } from '../history-identity.ts';
import { epochStart } from '../history.ts';
import type { Leading } from './leader-interface.ts';
import { logLearner } from './learner-log.ts';
import { isSyncedFollower } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';
import type { Leases } from './leases.ts';
import { isDiffTooLong } from './slow-learners.ts';
import type { SnapTurns } from './snap-turns.ts';
import { sendActiveConfig, sendHistoryId, sendLastCommonTxn, sendMovesLogged, sendRoster } from './sync-extensions.ts';
import { isDiffTooLongForApache, planSync, writeCommitted } from './sync-plan.ts';
import type { SyncPlan } from './sync-plan.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import { encodeSnapData } from '../snap-data.ts';

interface SynchronizerEvents {
  /** Called once, when a quorum has acknowledged NEWLEADER. */
  readonly established: () => void;
  /** Called in the middle of a change for which a SNAP has copied nodes. */
  readonly copied: () => void;
}

/** A SNAP goes in short steps, with pauses for clients, unless the writes that the learner needs afterward pile up. */
const isPaced = ({ snapshot, cursor }: LearnerProgress, { history, options }: MemberState): boolean =>
  snapshot !== undefined && history.bytesAfter(cursor) < options.commitLogBytes / 8;

export class Synchronizer {
  readonly #leading: Leading;
  readonly #local: MemberState;
  readonly #parts: RoleParts;
  /** The leader's last zxid at its election. */
  readonly #initialLast: Zxid;
  /** Its currentEpoch at that time. Once a quorum has promised, no epoch between that and the new one is ever established. */
  readonly #formerEpoch: number;
  readonly #turns: SnapTurns;
  readonly #leases: Leases;
  readonly #events: SynchronizerEvents;
  #broadcast: Broadcast | undefined;
  #config: EnsembleConfig;
  isEstablished = false;

  constructor(parts: RoleParts, leading: Leading, turns: SnapTurns, leases: Leases, events: SynchronizerEvents) {
    const { local } = parts;
    this.#parts = parts;
    this.#leading = leading;
    this.#local = local;
    this.#turns = turns;
    this.#leases = leases;
    this.#events = events;
    this.#config = local.quorums.lastSeen?.config ?? local.quorums.committed.config;
    this.#initialLast = local.history.last;
    this.#formerEpoch = local.epochs.current;
  }

  /** The leader's broadcast phase (proposals, ACKs and commits); undefined during discovery. */
  get broadcast(): Broadcast | undefined {
    return this.#broadcast;
  }

  get lastProposed(): Zxid {
    return this.#broadcast?.lastProposed ?? this.#initialLast;
  }

  /** Starts synchronization, after a quorum has accepted the epoch. */
  begin(epoch: Epoch): void {
    invariant(epoch === this.#local.epochs.accepted, 'acceptedEpoch is durable before synchronization', { epoch });
    if (this.#local.options.withoutLeases !== true)
      this.#local.movesLoggedSince = Math.min(this.#local.movesLoggedSince, this.#formerEpoch + 1);
    this.#leading.restartClock();
    this.#config = this.#firstVersion(epoch);
    this.#broadcast = new Broadcast(this.#parts, epoch, this.#leading.learners);
    for (const learner of this.#leading.learners.values())
      if (learner.state === 'acknowledged') this.synchronize(learner);
  }

  #applyInitialHistory(isCommitted: boolean): void {
    const { app } = this.#parts;
    const { history } = this.#local;
    for (let i = history.indexAfter(app.applied); i < history.length; i++) app.assume(history.at(i)!, isCommitted);
  }

  /**
   * The initial history is normally applied once it is committed, so that this server can keep its clients. But a snapshot
   * must not take transactions from its learner, and the access rules decide whether an Apache server may join.
   */
  #needsWholeTree(learner: LearnerProgress): boolean {
    if (learner.software !== 'corral') return true;
    const mayBeAhead = learner.lastZxid === zxidNone || learner.lastZxid > this.#parts.app.applied;
    return mayBeAhead && this.#plan(learner).kind === 'SNAP';
  }

  /** Assigns the initial configuration its version, which the first leader does that may reconfigure. */
  #firstVersion(epoch: Epoch): EnsembleConfig {
    const { options } = this.#local;
    if (!options.reconfigEnabled || options.isConfigReadOnly === true || this.#config.version !== 0)
      return this.#config;
    const config = { ...this.#config, version: epochStart(epoch) };
    this.#parts.node.configuration.propose(config);
    return config;
  }

  /** The zxid to synchronize learners to: the last commit or, until established, the end of the initial history. */
  get #committed(): Zxid {
    return this.isEstablished ? this.#local.history.committed : this.#initialLast;
  }

  synchronize(learner: LearnerProgress): void {
    invariant(learner.state === 'acknowledged', 'a learner must send ACKEPOCH before it is synchronized');
    const { app } = this.#parts;
    if (!this.isEstablished && this.#needsWholeTree(learner)) this.#applyInitialHistory(false);
    if (this.dropIfIncompatible(learner)) return;
    const plan = this.#plan(learner);
    if (plan.kind === 'SNAP' && !this.#turns.request(learner)) return;
    this.#turns.leave(learner);
    this.#updateRoster();
    const { history } = this.#local;
    const { out } = learner;
    learner.sync = plan.kind;
    this.#local.stats.synchronizing(plan.kind, this.#leading.learners.values());
    learner.state = 'sending';
    if (plan.kind !== 'SNAP') sendLastCommonTxn(this.#local, learner, plan.kind === 'DIFF' ? plan.after : plan.to);
    switch (plan.kind) {
      case 'DIFF':
        learner.cursor = plan.after;
        writePacket(out, packetTypes.diff, this.#committed);
        break;
      case 'TRUNC':
        learner.cursor = plan.to;
        writePacket(out, packetTypes.trunc, plan.to);
        break;
      case 'SNAP':
        learner.cursor = app.applied;
        learner.snapshot = app.snapshot('stream', this.#events.copied);
        if (!this.isEstablished) sendActiveConfig(this.#local, learner);
        writePacket(
          out,
          packetTypes.snap,
          app.applied,
          learner.software === 'corral' ? encodeSnapData(history, learner.lastZxid, app.applied) : null,
        );
        break;
    }
    logLearner(this.#local, learner.sid, 'synchronised', 'info', 'synchronizing a learner', {
      sid: learner.sid,
      kind: plan.kind,
      from: formatZxid(learner.lastZxid),
      to: formatZxid(this.#committed),
    });
    this.feed(learner);
  }

  #plan({ software, lastZxid }: LearnerProgress): SyncPlan {
    const { history, options, thresholds } = this.#local;
    const isCorral = software === 'corral';
    if (options.forceSnapshotSync) return { kind: 'SNAP' };
    const plan = planSync(history, lastZxid, this.#committed, isCorral);
    if (isCorral || plan.kind !== 'DIFF') return plan;
    const { treeBytes } = this.#parts.app;
    return isDiffTooLongForApache(history, plan.after, treeBytes, thresholds.shortDiffEntries)
      ? { kind: 'SNAP' }
      : plan;
  }

  /** Drops a learner that would serve its clients without the access rules. */
  dropIfIncompatible(learner: LearnerProgress): boolean {
    if (!this.#isIncompatible(learner)) return false;
    this.#leading.drop(
      learner,
      'the learner is an Apache server and would ignore the access rules; see corral access disable',
    );
    return true;
  }

  #isIncompatible({ software }: LearnerProgress): boolean {
    return software === 'apache' && this.#parts.app.hasAccessRules;
  }

  #updateRoster(): void {
    const { learners } = this.#leading;
    const compatible = [...learners.values()].filter((learner) => !this.#isIncompatible(learner));
    if (!this.#parts.roster.update(compatible)) return;
    for (const other of learners.values())
      if (other.isForwarded) this.#broadcast!.sendTo(other, () => sendRoster(this.#parts, other));
  }

  /** Sends history to a learner until its send backlog is full. Once all is sent, the learner joins the broadcast. */
  feed(learner: LearnerProgress): void {
    const { history, thresholds } = this.#local;
    const { durable } = this.#parts.disk;
    while (learner.state === 'sending' && learner.whyYielded === undefined) {
      learner.flush(durable);
      const backlogMax = this.#backlogMax(learner);
      if (learner.link.backlog > backlogMax) {
        if (this.isEstablished && isPaced(learner, this.#local)) learner.link.yieldToClients?.();
        return;
      }
      learner.deadline = this.#local.now + this.#local.options.initLimitMs;
      if (learner.snapshot !== undefined) {
        const chunk = learner.snapshot.next('borrow');
        if (chunk === null) learner.snapshot = undefined;
        else learner.link.send(chunk, durable);
        continue;
      }
      const hasGap = learner.cursor < history.base && learner.cursor < this.#committed;
      if (hasGap && !history.continues(learner.cursor))
        return this.#leading.drop(learner, 'the next transactions for the learner are no longer in memory');
      let index = history.indexAfter(learner.cursor);
      for (; learner.out.length <= Math.min(backlogMax, thresholds.diffBacklogMax); index++) {
        const entry = history.at(index);
        if (entry === undefined || entry.zxid > this.#committed) return this.#complete(learner);
        writeCommitted(learner.out, entry);
        learner.cursor = entry.zxid;
        learner.diffBytes += entry.payload.length;
      }
    }
  }

  #backlogMax(learner: LearnerProgress): number {
    const { commitLogBytes } = this.#local.options;
    const { snapshotBacklogMax, diffBacklogMax } = this.#local.thresholds;
    if (isDiffTooLong(learner, this.#parts)) return commitLogBytes;
    return Math.min(commitLogBytes, isPaced(learner, this.#local) ? snapshotBacklogMax : diffBacklogMax);
  }

  #complete(learner: LearnerProgress): void {
    const { out } = learner;
    learner.catchUpBytes = this.#parts.app.treeBytes;
    sendRoster(this.#parts, learner);
    sendHistoryId(this.#parts, learner, historyIdStatus.accept);
    sendMovesLogged(this.#local, learner);
    this.#leases.offer(learner);
    const frame = beginPacket(out, packetTypes.newLeader, this.#broadcast!.epochStart);
    // An established leader sends the committed configuration. A pending one follows as an ordinary proposal.
    writeNewLeader(out, this.isEstablished ? this.#local.quorums.committed.text : formatEnsembleConfig(this.#config));
    endPacket(out, frame);
    learner.cursor = this.#committed;
    this.#broadcast!.joins(learner);
    learner.state = 'synchronised';
  }

  /** Handles an ACK of a proposal or, with the zxid of the epoch's start, of NEWLEADER. */
  acknowledged(learner: LearnerProgress, zxid: Zxid): void {
    const broadcast = this.#broadcast;
    if (broadcast === undefined || !learner.isForwarded) return;
    if (zxid !== broadcast.epochStart) {
      if (epochOf(zxid) === epochOf(broadcast.epochStart)) broadcast.acknowledged(learner, zxid);
      return;
    }
    if (learner.hasHistory) return; // the ACK of UPTODATE
    learner.hasHistory = true;
    learner.acked = learner.traced = Math.max(learner.acked, learner.cursor, broadcast.epochStart) as Zxid;
    learner.deadline = this.#local.now + this.#local.options.syncLimitMs;
    this.#leases.joined(learner);
    if (this.isEstablished) this.#sendUpToDate(learner);
    else this.checkEstablished();
  }

  checkEstablished(): void {
    if (this.isEstablished || this.#broadcast === undefined) return;
    const { options, quorums, epochs } = this.#local;
    // The leader's own ACK of NEWLEADER.
    if (epochs.current !== epochOf(this.#broadcast.epochStart)) return;
    const has = (sid: number): boolean =>
      sid === options.sid || isSyncedFollower(this.#leading.learners, sid) || this.#hasGivenUpItsVote(sid);
    if (quorums.isQuorum(has)) this.#establish();
  }

  /**
   * True for a demoted voter that already observes, under a configuration that this leader knows only as proposed. It
   * counts toward the old configuration's quorum for establishing this leader, which would otherwise wait forever.
   */
  #hasGivenUpItsVote(sid: number): boolean {
    const { newest } = this.#local.quorums;
    if (newest.isVoter(sid)) return false;
    return [...this.#leading.learners.values()].some(
      (learner) => learner.sid === sid && learner.hasHistory && learner.configVersion === newest.version,
    );
  }

  /** Commits the initial history and starts the broadcast, after a quorum has acknowledged NEWLEADER. */
  #establish(): void {
    const { app } = this.#parts;
    const { history, options } = this.#local;
    const broadcast = this.#broadcast!;
    invariant(history.last === this.#initialLast, 'a leader proposes nothing before it is established');
    this.isEstablished = true;
    history.commit(this.#initialLast);
    this.#applyInitialHistory(true);
    if (options.reconfigEnabled) this.#parts.node.activate(this.#config);
    this.#events.established();
    this.#parts.node.established('leading', epochOf(broadcast.epochStart));
    this.#leases.begin();
    app.lead(broadcast, this.#leases);
    this.#leases.serve();
    for (const learner of this.#leading.learners.values()) if (learner.hasHistory) this.#sendUpToDate(learner);
    app.clients.resubmit();
    // Step down if the new configuration removed this server as a voter. The learners have it, and can elect a leader.
    if (!this.#local.quorums.isVoter(options.sid))
      this.#parts.node.leave('this server is not a voter in the new configuration');
  }

  /** Commits the history id once a quorum of servers that store it has acknowledged NEWLEADER. */
  #commitHistoryId(): void {
    const { quorums, options } = this.#local;
    const keeping = new Set([options.sid]);
    for (const { sid, hasHistory, historyId, isObserver } of this.#leading.learners.values())
      if (hasHistory && historyId !== undefined && !isObserver) keeping.add(sid);
    if (quorums.isQuorum((sid) => keeping.has(sid))) this.#parts.identity.commit();
  }

  #sendUpToDate(learner: LearnerProgress): void {
    if (learner.state === 'serving') return;
    this.#broadcast!.sendTo(learner, (out) => writePacket(out, packetTypes.upToDate, zxidNone));
    invariant(this.isEstablished && learner.hasHistory, 'UPTODATE follows a quorum and the ACK of NEWLEADER');
    learner.state = 'serving';
    this.#commitHistoryId();
    if (this.#parts.identity.isCommitted)
      this.#broadcast!.sendTo(learner, () => sendHistoryId(this.#parts, learner, historyIdStatus.commit));
    if (learner.sync === 'SNAP') this.#parts.divergence.agreed(learner.sid);
  }
}
