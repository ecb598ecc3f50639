// Discovery on the learner's side: the leader announces its epoch, and this server promises to follow nobody of an earlier one.
// The promise is on the disk before it is given.

import { ProtocolError, epochOf, learnerProtocolVersion, readLeaderInfo, zxidNone } from '@corral/protocol';
import type { Epoch, QuorumPacket } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { epochStart } from '../history.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Intake } from './intake.ts';
import type { LeaderChannel } from './leader-channel.ts';
import { checkAnnounced } from './learner-safety.ts';

export class Discovery {
  readonly #parts: RoleParts;
  readonly #link: LeaderChannel;
  readonly #intake: Intake;
  /** The leader's, once it has announced it. */
  epoch = 0 as Epoch;
  /** This server needs a snapshot, but has reported its last zxid so that its promise counts. */
  hasDeferredSnapshot = false;

  constructor(parts: RoleParts, link: LeaderChannel, intake: Intake) {
    this.#parts = parts;
    this.#link = link;
    this.#intake = intake;
  }

  /** Says who this server is, and how far its promises go. */
  introduce(kind: 'following' | 'observing'): void {
    const { options, epochs, quorums } = this.#parts.known;
    this.#link.introduce(kind, epochStart(epochs.accepted), {
      sid: options.sid,
      protocolVersion: learnerProtocolVersion,
      configVersion: quorums.committed.config.version,
    });
  }

  /** Calls `promised` when the leader may send its history. Throws ProtocolError. */
  announced(packet: QuorumPacket, promised: () => void): void {
    if (readLeaderInfo(packet.data) < learnerProtocolVersion) throw new ProtocolError('the leader is too old');
    const { known, disk } = this.#parts;
    const { epochs } = known;
    const epoch = epochOf(packet.zxid);
    checkAnnounced(known, epoch);
    this.epoch = epoch;
    if (epoch === epochs.accepted) return this.#promise(undefined, promised);
    const current = epochs.current as Epoch;
    this.#intake.waitFor((done) =>
      disk.writeEpoch('acceptedEpoch', epoch, () => {
        this.#promise(current, promised);
        done();
      }),
    );
  }

  /** Undefined: this epoch was promised before, so the promise must not count again. */
  #promise(current: Epoch | undefined, promised: () => void): void {
    const { known, identity } = this.#parts;
    invariant(known.epochs.accepted === this.epoch, 'a promise is on disk before it is given', known.epochs);
    const { isUnknown, replacement, history } = known;
    const wantsState = replacement.cause !== undefined || replacement.uncut?.epoch === this.epoch;
    // No leader counts a promise that asks for a snapshot, and this one may need it for a quorum.
    this.hasDeferredSnapshot = wantsState && !isUnknown && current !== undefined;
    const last = isUnknown || (wantsState && !this.hasDeferredSnapshot) ? zxidNone : history.last;
    this.#link.promise(current, last, identity.told, this.#parts.roster.text);
    promised();
  }
}
