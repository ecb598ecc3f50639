// Discovery on the leader. It obtains a quorum's promise to follow no earlier leader, and verifies that nobody in that
// quorum has a more recent history. epoch-quorum.ts picks the epoch and counts the quorums.
//
//   learner                                         leader        the learner's state on the leader
//      ── FOLLOWERINFO (its acceptedEpoch) ───────────►           introduced
//      ◄─ LEADERINFO (the new epoch) ──────────────────           informed
//      ── ACKEPOCH (its currentEpoch and last zxid) ──►           acknowledged
//
// The leader goes through four stages:
//
// 1. Finding the epoch. Learners introduce themselves, and wait. Once they and the leader are a quorum, the new epoch
//    is one above the highest that any of them has accepted. The leader stores it as its own acceptedEpoch.
//
// 2. Collecting promises. Once that write is durable, each learner is informed. It stores the epoch too, and answers
//    with ACKEPOCH. Not every ACKEPOCH counts: see `#countPromise`.
//
// 3. Entering the epoch. A quorum has promised, so no earlier leader can commit any more. The leader stores what its
//    learners will get from it (the roster and the history id), and then its currentEpoch.
//
// 4. Over. synchronizer.ts has taken the acknowledged learners. One that connects now exchanges the same three packets,
//    but it waits for nobody, and nothing is counted.
//
// Learners are untrusted. A handler throws ProtocolError at a wrong packet, which closes only that connection.

import {
  ProtocolError,
  beginPacket,
  endPacket,
  epochMax,
  formatZxid,
  packetTypes,
  parseRoster,
  readAckEpoch,
  readHistoryId,
  readRosterBytes,
  writeKeeperMark,
  writeLeaderInfo,
  writePacket,
  zxidNone,
} from '@corral/protocol';
import type { Epoch, QuorumPacket, Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { EpochQuorum, isAhead } from './epoch-quorum.ts';
import { historyIdStatus } from '../history-identity.ts';
import { epochStart } from '../history.ts';
import type { Handshake, Leading } from './leader-interface.ts';
import type { LearnerProgress, LearnerStage } from './learner-progress.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';

export interface DiscoveryNext {
  /** Called when discovery is over: a quorum has promised, and synchronization may begin. */
  readonly promised: (epoch: Epoch) => void;
  /** Called after `promised`, once the leader's currentEpoch is durable. */
  readonly entered: () => void;
  /** Called for each ACKEPOCH after discovery is over. */
  readonly joined: (learner: LearnerProgress) => void;
}

/** The states of a connected learner whose ACKEPOCH has arrived, and of one whose FOLLOWERINFO has been admitted. */
const sinceAckEpoch: readonly LearnerStage[] = ['acknowledged', 'sending', 'synchronised', 'serving'];
const sinceIntroduction: readonly LearnerStage[] = ['introduced', 'informed', ...sinceAckEpoch];

export class LeaderDiscovery {
  readonly #leading: Leading;
  readonly #local: MemberState;
  readonly #parts: Pick<RoleParts, 'app' | 'disk' | 'node' | 'identity' | 'roster'>;
  readonly #next: DiscoveryNext;
  readonly #discovery: EpochQuorum;
  /** The leader's last zxid at its election. */
  readonly #initialLast: Zxid;
  /** True from stage 3 on, in which the leader chooses the history id. */
  #hasQuorumOfPromises = false;
  /** True in stage 4. */
  #isOver = false;
  /** When the last LEADERINFO was sent to a voter. The time until the quorum's ACKEPOCH measures its disks. */
  #informedAt = Infinity;

  constructor(parts: RoleParts, leading: Leading, next: DiscoveryNext) {
    const { local } = parts;
    this.#parts = parts;
    this.#leading = leading;
    this.#local = local;
    this.#next = next;
    this.#initialLast = local.history.last;
    // A member that earlier leaders refused for its higher epoch can join only if the epochs move toward its own.
    const start = Math.max(local.epochs.accepted, local.claims.floor(local.now));
    this.#discovery = new EpochQuorum(local.options.sid, start, (has) => local.quorums.isQuorum(has));
  }

  /** The leader introduces itself. If it is the only voter, that is a quorum already. */
  start(): void {
    const { options, epochs } = this.#local;
    this.#countIntroduction(options.sid, epochs.accepted);
  }

  /** Stops counting a disconnected learner, unless the same server has come as far on another connection. */
  lost(learner: LearnerProgress): void {
    const { sid } = learner;
    if (sid < 0) return; // no member: it has sent no id, or is an anonymous observer
    const others = [...this.#leading.learners.values()].filter((other) => other !== learner && other.sid === sid);
    const hasOtherIn = (states: readonly LearnerStage[]): boolean => others.some(({ state }) => states.includes(state));
    this.#discovery.lost(sid, hasOtherIn(sinceIntroduction), hasOtherIn(sinceAckEpoch));
  }

  // Stage 1: finding the epoch.

  /** Handles FOLLOWERINFO or OBSERVERINFO, in any stage, after admission.ts has let the connection in. */
  handshake(learner: LearnerProgress, { sid, accepted, configVersion, isObserver }: Handshake): void {
    const { quorums, epochs, claims, now } = this.#local;
    const { epoch } = this.#discovery;

    // A leader with an outdated configuration would count the wrong quorum.
    if (!this.#leading.isServing && this.#parts.node.configuration.isBehind(configVersion))
      throw new ProtocolError(`the learner's configuration (${formatZxid(configVersion)}) is newer than this leader's`);

    // A learner cannot follow an epoch below its accepted one. Until the epoch is found, it can still be raised for the
    // learner, but only by a plausible step. A member's claim is remembered, so that a later discovery gets closer.
    const hasHigherEpoch = epoch === undefined ? !this.#discovery.isPlausible(accepted) : accepted > epoch;
    if (hasHigherEpoch && quorums.knows(sid)) claims.received(sid, accepted, now);
    if (hasHigherEpoch && epoch === undefined)
      throw new ProtocolError(
        `server ${sid} claims epoch ${accepted}, too far above the local epoch ${epochs.accepted}`,
      );

    learner.isObserver = isObserver;
    learner.configVersion = configVersion;
    learner.state = 'introduced';
    learner.hasHigherEpoch = hasHigherEpoch;

    if (hasHigherEpoch && quorums.isVoter(sid) && !this.#hasQuorumWithoutHigherEpochs()) {
      this.#yieldToHigherEpoch(sid, accepted);
    } else if (epoch === undefined) {
      if (quorums.knows(sid)) this.#countIntroduction(sid, accepted);
    } else if (epochs.accepted >= epoch) {
      this.#inform(learner);
    }
    // Otherwise the leader is still writing the epoch, and informs the learner afterward.
  }

  /** True if the connected voters that can accept this epoch are a quorum. */
  #hasQuorumWithoutHigherEpochs(): boolean {
    const { options, quorums } = this.#local;
    const able = new Set([options.sid]);
    for (const { sid, state, hasHigherEpoch } of this.#leading.learners.values())
      if (!hasHigherEpoch && sinceIntroduction.includes(state)) able.add(sid);
    return quorums.isQuorum(able);
  }

  /** Those who are here give this epoch no quorum. Ends the role, so that the next discovery picks a higher one. */
  #yieldToHigherEpoch(sid: number, accepted: number): void {
    const { stats, claims, epochs } = this.#local;
    stats.disloyalVoters++;
    claims.adopt(epochs.accepted);
    this.#parts.node.leave(`voter ${sid} has accepted the higher epoch ${accepted}, and is needed for a quorum`);
  }

  #countIntroduction(sid: number, accepted: number): void {
    if (this.#discovery.followerInfo(sid, accepted)) this.#epochFound();
    else if (this.#discovery.isUsedUp) this.#noEpochLeft();
  }

  #noEpochLeft(): void {
    this.#local.note('error', 'no epoch is left: lower acceptedEpoch and currentEpoch on all members', {
      last: epochMax,
    });
    this.#parts.node.leave(`no epoch is left: the maximum ${epochMax} is already accepted`);
  }

  /** The write is the leader's own promise. If LEADERINFO came first, a restart could announce the same epoch again. */
  #epochFound(): void {
    const epoch = this.#epoch;
    this.#leading.restartClock();
    this.#parts.disk.writeEpoch('acceptedEpoch', epoch, () => {
      this.#informIntroduced();
      if (this.#discovery.ackEpoch(this.#local.options.sid)) this.#epochPromised();
    });
  }

  get #epoch(): Epoch {
    const { epoch } = this.#discovery;
    invariant(epoch !== undefined, 'the new epoch is found before it is stored or announced');
    return epoch;
  }

  // Stage 2: collecting promises.

  #informIntroduced(): void {
    for (const learner of this.#leading.learners.values()) if (learner.state === 'introduced') this.#inform(learner);
  }

  /** Sends LEADERINFO. The epoch must be durable on the leader. */
  #inform(learner: LearnerProgress): void {
    // A non-member waits for stage 4. Leaders do not raise their epoch for non-members, so if it accepted an epoch that
    // then found no quorum, it could be above the next leader's, and be shut out.
    if (!this.#isOver && !this.#local.quorums.knows(learner.sid)) return;

    learner.state = 'informed';
    if (this.#local.quorums.isVoter(learner.sid)) this.#informedAt = this.#local.now;
    const frame = beginPacket(learner.out, packetTypes.leaderInfo, epochStart(this.#epoch));
    writeLeaderInfo(learner.out);
    if (this.#parts.app.acceptsKeeperWrites === true) writeKeeperMark(learner.out);
    endPacket(learner.out, frame);
  }

  /** Handles ACKEPOCH, in any stage. */
  ackEpoch(learner: LearnerProgress, packet: QuorumPacket): void {
    if (learner.hasHigherEpoch) throw new ProtocolError('ACKEPOCH from a learner that has accepted a higher epoch');
    if (learner.state !== 'informed') throw new ProtocolError(`unexpected ACKEPOCH in learner state ${learner.state}`);

    const current = readAckEpoch(packet.data);
    learner.lastZxid = packet.zxid;
    learner.historyId = readHistoryId(packet.data);
    learner.currentEpoch = current ?? -1;
    if (this.#hasForeignHistory(learner)) return void this.#rejectForeignHistory(learner);

    learner.state = 'acknowledged';
    // Only Corral appends a roster to ACKEPOCH.
    const roster = parseRoster(readRosterBytes(packet.data));
    learner.software = roster === undefined ? 'apache' : 'corral';
    learner.key = roster?.key ?? '';

    if (this.#isOver) this.#next.joined(learner);
    else this.#countPromise(learner, current);
  }

  /** Counts an ACKEPOCH toward the quorum, if it may count. `current` is the currentEpoch in it. */
  #countPromise({ sid, lastZxid }: LearnerProgress, current: number | undefined): void {
    const { epochs, quorums } = this.#local;

    // A learner that had accepted this epoch before sends no currentEpoch. Two candidates can pick the same epoch, and
    // it may have promised the other one. If it counted for both, the epoch could get two leaders.
    if (current === undefined) return;

    // A commit is on a quorum, so one server of this quorum has it. The leader is sure to have it too only if none of
    // them is ahead. It fetches nothing from a learner, so it must find its quorum among the others, or time out.
    if (isAhead(current, lastZxid, epochs.current, this.#initialLast)) {
      throw new ProtocolError(
        `the learner has a more recent history (${formatZxid(lastZxid)}, epoch ${current}) than this leader`,
      );
    }

    // A learner that may have lost data, or wants a snapshot, reports no zxid. That says nothing about past commits.
    if (lastZxid === zxidNone || !quorums.isVoter(sid)) return;

    if (this.#discovery.ackEpoch(sid)) this.#epochPromised();
  }

  // Stage 3: entering the epoch.

  #epochPromised(): void {
    const epoch = this.#epoch;
    const isDue = !this.#hasQuorumOfPromises && epoch === this.#local.epochs.accepted;
    invariant(isDue, 'discovery ends once, in the accepted epoch');

    this.#hasQuorumOfPromises = true;
    this.#leading.restartClock();
    this.#local.allowForSlowDisk(this.#informedAt);

    const { disk, identity, roster } = this.#parts;
    const acknowledged = [...this.#leading.learners.values()].filter(({ state }) => state === 'acknowledged');
    roster.update(acknowledged.filter(({ software }) => software === 'corral'));
    disk.ensureSnapshot(() => identity.choose(acknowledged, () => this.#enter(epoch)));
  }

  #enter(epoch: Epoch): void {
    // The history id was still open when these learners sent ACKEPOCH, so they are checked again.
    for (const learner of this.#leading.learners.values()) {
      if (learner.state !== 'acknowledged' || !this.#hasForeignHistory(learner)) continue;
      if (this.#rejectForeignHistory(learner) === 'roleEnded') return;
    }

    // As in ZooKeeper, the leader writes currentEpoch while its learners synchronize, which saves the time of one
    // fsync. It is established only once both are done. In two cases, the learners must wait for the write instead:
    // - An earlier write is pending, such as the roster's. They must not store a key that a crash could take from here.
    // - This is the leader's first epoch. It may have no currentEpoch file yet, and a crash would then cost its vote.
    //   The rule for a new ensemble returns that only while no voter has entered an epoch (new-ensemble.ts).
    const { disk } = this.#parts;
    const overlaps = disk.isIdle && this.#local.epochs.current > 0;
    disk.writeEpoch('currentEpoch', epoch, () => {
      if (!overlaps) this.#beginSynchronization(epoch);
      this.#next.entered();
    });
    if (overlaps) this.#beginSynchronization(epoch);
  }

  // Stage 4: over.

  #beginSynchronization(epoch: Epoch): void {
    this.#isOver = true;
    this.#informIntroduced(); // the non-members
    this.#next.promised(epoch);
  }

  // Learners with the data of another ensemble (history-identity.ts).

  #hasForeignHistory({ historyId }: LearnerProgress): boolean {
    return this.#parts.identity.contradicts(historyId ?? 0, this.#hasQuorumOfPromises);
  }

  /** Disconnects the learner, so that its data is not overwritten. If a quorum has its id, the leader gives up. */
  #rejectForeignHistory(learner: LearnerProgress): 'dropped' | 'roleEnded' {
    const { identity, node } = this.#parts;
    const { isServing } = this.#leading;

    // The refusal can make the learner give up its vote. Only an established leader may ask that, because only a quorum
    // shows which of the two ids is the ensemble's.
    if (isServing) {
      const status = new Uint8Array([historyIdStatus.refused]);
      writePacket(learner.out, packetTypes.historyId, identity.number as Zxid, status);
    }

    const isInMinority = identity.refused(learner.sid, learner.historyId ?? 0, isServing);
    this.#leading.drop(learner, 'history id differs');
    if (!isInMinority) return 'dropped';
    node.leave('a quorum has a different history id');
    return 'roleEnded';
  }
}
