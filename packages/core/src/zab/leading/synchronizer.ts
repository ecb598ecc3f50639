// Synchronisation, the leader's side: brings each learner to this server's history, and begins to order new transactions
// once a quorum has it. Owns the broadcast and the configuration that this leader was elected with.

import {
  beginPacket,
  encodeText,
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
import { historySays } from '../history-identity.ts';
import { epochStart } from '../history.ts';
import type { Leading } from './leading.ts';
import { tellOfLearner } from './learner-log.ts';
import { isFollowed } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';
import { beginningOf, planSync, snapshotBacklogMax, syncBacklogMax, writeDecided } from './sync-plan.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';

export class Synchroniser {
  readonly #leading: Leading;
  readonly #known: Known;
  readonly #parts: RoleParts;
  /** End of the history this server was elected with. */
  readonly #initialLast: Zxid;
  readonly #established: () => void;
  #broadcast: Broadcast | undefined;
  #config: EnsembleConfig;
  isEstablished = false;

  /** `established` is called once, when a quorum has this leader's history. */
  constructor(parts: RoleParts, leading: Leading, established: () => void) {
    const { known } = parts;
    this.#parts = parts;
    this.#leading = leading;
    this.#known = known;
    this.#established = established;
    this.#config = known.quorums.lastSeen?.config ?? known.quorums.committed.config;
    this.#initialLast = known.history.last;
  }

  /** Undefined during discovery. */
  get broadcast(): Broadcast | undefined {
    return this.#broadcast;
  }

  get lastProposed(): Zxid {
    return this.#broadcast?.lastProposed ?? this.#initialLast;
  }

  /** A quorum has promised the epoch. */
  begin(epoch: Epoch): void {
    invariant(epoch === this.#known.epochs.current, 'a leader orders in the epoch that is on its disk', { epoch });
    const { app } = this.#parts;
    const { history } = this.#known;
    this.#leading.restartClock();
    this.#config = this.#firstVersion(epoch);
    this.#broadcast = new Broadcast(this.#parts, epoch, this.#leading.learners);
    // Its whole history, decided or not, is the state that a leader gives away.
    for (let i = history.indexAfter(app.applied); i < history.length; i++) app.assume(history.at(i)!);
    for (const learner of this.#leading.learners.values())
      if (learner.state === 'acknowledged') this.synchronise(learner);
    this.#checkEstablished();
  }

  /** The first leader of an ensemble that may be reconfigured gives its configuration a version. */
  #firstVersion(epoch: Epoch): EnsembleConfig {
    const { options } = this.#known;
    if (!options.reconfigEnabled || this.#config.version !== 0) return this.#config;
    const config = { ...this.#config, version: epochStart(epoch) };
    this.#parts.term.configuration.propose(config);
    return config;
  }

  /** All this leader regards as decided: before it is established, the whole history it was elected with. */
  get #decided(): Zxid {
    return this.isEstablished ? this.#known.history.committed : this.#initialLast;
  }

  synchronise(learner: LearnerProgress): void {
    invariant(learner.state === 'acknowledged', 'a learner promises the epoch before it gets the history');
    const { app } = this.#parts;
    if (this.turnsAway(learner)) return;
    this.#callRoster();
    const { history, options } = this.#known;
    const plan = options.forceSnapshotSync
      ? ({ kind: 'SNAP' } as const)
      : planSync(history, learner.lastZxid, this.#decided);
    const { out } = learner;
    learner.sync = plan.kind;
    this.#known.stats.synchronising(plan.kind, this.#leading.learners.values());
    learner.state = 'sending';
    if (plan.kind !== 'SNAP') this.#tellShared(learner, plan.kind === 'DIFF' ? plan.after : plan.to);
    switch (plan.kind) {
      case 'DIFF':
        learner.cursor = plan.after;
        writePacket(out, packetTypes.diff, this.#decided);
        break;
      case 'TRUNC':
        learner.cursor = plan.to;
        writePacket(out, packetTypes.trunc, plan.to);
        break;
      case 'SNAP':
        learner.cursor = app.applied;
        learner.snapshot = app.snapshot('stream');
        this.#tellInForce(learner);
        writePacket(out, packetTypes.snap, app.applied);
        break;
    }
    tellOfLearner(this.#known, learner.sid, 'synchronised', 'info', 'synchronising a learner', {
      sid: learner.sid,
      kind: plan.kind,
      from: formatZxid(learner.lastZxid),
      to: formatZxid(this.#decided),
    });
    this.feed(learner);
  }

  /** Drops a learner that would serve its clients without the access rules. */
  turnsAway(learner: LearnerProgress): boolean {
    if (!this.#isUnwelcome(learner)) return false;
    this.#leading.drop(learner, 'it is an Apache server and would ignore the access rules; see corral access disable');
    return true;
  }

  #isUnwelcome({ make }: LearnerProgress): boolean {
    return make === 'apache' && this.#parts.app.hasAccessRules;
  }

  #callRoster(): void {
    const { learners } = this.#leading;
    if (!this.#parts.roster.call([...learners.values()].filter((learner) => !this.#isUnwelcome(learner)))) return;
    for (const other of learners.values())
      if (other.isForwarded) this.#broadcast!.sendTo(other, () => this.#tellRoster(other));
  }

  #tellRoster({ make, out }: LearnerProgress): void {
    if (make === 'corral') writePacket(out, packetTypes.roster, zxidNone, encodeText(this.#parts.roster.text));
  }

  /** Until this leader is established, its state may hold a configuration that is only proposed. */
  #tellInForce({ make, out }: LearnerProgress): void {
    const { committed, lastSeen } = this.#known.quorums;
    if (make !== 'corral' || this.isEstablished || lastSeen === undefined || committed.version === 0) return;
    writePacket(out, packetTypes.inForce, zxidNone, encodeText(committed.text));
  }

  /** An Apache learner would skip it. */
  #tellShared({ historyId, out }: LearnerProgress, end: Zxid): void {
    const { history } = this.#known;
    const entry = history.at(history.indexAfter(end) - 1);
    if (historyId === undefined || entry === undefined) return;
    writePacket(out, packetTypes.shared, entry.zxid, beginningOf(entry));
  }

  /** Sends as much of the history as the connection takes; at its end the learner joins the broadcast. */
  feed(learner: LearnerProgress): void {
    const { history } = this.#known;
    const { durable } = this.#parts.disk;
    while (learner.state === 'sending') {
      learner.flush(durable);
      if (learner.link.backlog > (learner.snapshot === undefined ? syncBacklogMax : snapshotBacklogMax)) return;
      learner.deadline = this.#known.now + this.#known.options.initLimitMs;
      if (learner.snapshot !== undefined) {
        const chunk = learner.snapshot.next();
        if (chunk === null) learner.snapshot = undefined;
        else learner.link.send(chunk, durable);
        continue;
      }
      const hasGap = learner.cursor < history.base && learner.cursor < this.#decided;
      if (hasGap && !history.continues(learner.cursor))
        return this.#leading.drop(learner, 'the history it needs next is not in memory any more');
      let index = history.indexAfter(learner.cursor);
      for (; learner.out.length < syncBacklogMax; index++) {
        const entry = history.at(index);
        if (entry === undefined || entry.zxid > this.#decided) return this.#complete(learner);
        writeDecided(learner.out, entry);
        learner.cursor = entry.zxid;
      }
    }
  }

  #complete(learner: LearnerProgress): void {
    const { out } = learner;
    this.#tellRoster(learner);
    this.#tellHistory(learner, historySays.accept);
    const frame = beginPacket(out, packetTypes.newLeader, this.#broadcast!.epochStart);
    // One that is on its way comes as a proposal, like everything that is not decided.
    writeNewLeader(out, this.isEstablished ? this.#known.quorums.committed.text : formatEnsembleConfig(this.#config));
    endPacket(out, frame);
    learner.cursor = this.#decided;
    this.#broadcast!.joins(learner);
    learner.state = 'synchronised';
  }

  /** An acknowledgement: of the history (its zxid is where the epoch begins), or of a proposal. */
  acknowledged(learner: LearnerProgress, zxid: Zxid): void {
    const broadcast = this.#broadcast;
    if (broadcast === undefined || !learner.isForwarded) return;
    if (zxid !== broadcast.epochStart) {
      if (epochOf(zxid) === epochOf(broadcast.epochStart)) broadcast.acknowledged(learner, zxid);
      return;
    }
    if (learner.hasHistory) return; // the answer to upToDate
    learner.hasHistory = true;
    learner.acked = learner.traced = Math.max(learner.acked, learner.cursor, broadcast.epochStart) as Zxid;
    learner.deadline = this.#known.now + this.#known.options.syncLimitMs;
    if (this.isEstablished) this.#goLive(learner);
    else this.#checkEstablished();
  }

  #checkEstablished(): void {
    if (this.isEstablished || this.#broadcast === undefined) return;
    const { options, quorums } = this.#known;
    const has = (sid: number): boolean =>
      sid === options.sid || isFollowed(this.#leading.learners, sid) || this.#hasGivenUpItsVote(sid);
    if (quorums.isQuorum(has)) this.#establish();
  }

  /**
   * A voter may observe already, by a configuration that is only proposed here. It still completes the quorum of the old
   * one, which ends when this leader is established; otherwise the leader would wait for ever for a server that is there.
   */
  #hasGivenUpItsVote(sid: number): boolean {
    const { newest } = this.#known.quorums;
    if (newest.isVoter(sid)) return false;
    return [...this.#leading.learners.values()].some(
      (learner) => learner.sid === sid && learner.hasHistory && learner.configVersion === newest.version,
    );
  }

  /** A quorum has this leader's history: it is decided, and new proposals may be made. */
  #establish(): void {
    const { app } = this.#parts;
    const { history, options } = this.#known;
    const broadcast = this.#broadcast!;
    invariant(history.last === this.#initialLast, 'a leader proposes nothing before it is established');
    this.isEstablished = true;
    this.#known.isUnknown = false;
    history.decide(this.#initialLast);
    if (options.reconfigEnabled) this.#parts.term.activate(this.#config);
    this.#established();
    this.#parts.term.established('leading', epochOf(broadcast.epochStart));
    app.lead(broadcast);
    for (const learner of this.#leading.learners.values()) if (learner.hasHistory) this.#goLive(learner);
    // The configuration that came with this history has others to vote and to lead: now they know it.
    if (!this.#known.quorums.isVoter(options.sid)) this.#parts.term.leave('it has no vote in the new configuration');
  }

  /** To servers that keep the number of their history. */
  #tellHistory({ historyId, out }: LearnerProgress, says: number): void {
    const { number } = this.#parts.identity;
    if (historyId === undefined || number === 0) return;
    writePacket(out, packetTypes.historyId, number as Zxid, new Uint8Array([says]));
  }

  /** The number of the history counts for good when a quorum of servers that keep it have acknowledged it. */
  #countHistory(): void {
    const { quorums, options } = this.#known;
    const keeping = new Set([options.sid]);
    for (const { sid, hasHistory, historyId, isObserver } of this.#leading.learners.values())
      if (hasHistory && historyId !== undefined && !isObserver) keeping.add(sid);
    if (quorums.isQuorum((sid) => keeping.has(sid))) this.#parts.identity.count();
  }

  #goLive(learner: LearnerProgress): void {
    if (learner.state === 'serving') return;
    this.#broadcast!.sendTo(learner, (out) => writePacket(out, packetTypes.upToDate, zxidNone));
    invariant(this.isEstablished && learner.hasHistory, 'UPTODATE follows a quorum and the ACK of NEWLEADER');
    learner.state = 'serving';
    this.#countHistory();
    if (this.#parts.identity.counts)
      this.#broadcast!.sendTo(learner, () => this.#tellHistory(learner, historySays.counts));
    if (learner.sync === 'SNAP') this.#parts.differences.agreed(learner.sid);
  }
}
