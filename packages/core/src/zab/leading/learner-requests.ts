// Messages that the learners of an established leader forward for their clients: requests, sessions that move, signs of life; and
// the results when they compare their state with the leader's.

import {
  ProtocolError,
  beginPacket,
  endPacket,
  formatZxid,
  opcodes,
  packetTypes,
  readRequest,
  readRevalidateRequest,
  readTouches,
  writeRevalidateReply,
  zxidNone,
} from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { RoleParts } from '../role-parts.ts';
import type { Broadcast } from './broadcast.ts';
import { tellOfLearner } from './learner-log.ts';
import type { LearnerProgress } from './learner-progress.ts';
import type { Leading } from './leading.ts';

/** A learner may know of so many sessions that have ended here, or are not decided yet. */
const sessionsSpare = 10_000;

export class LearnerRequests {
  readonly #parts: RoleParts;
  readonly #leading: Leading;

  constructor(parts: RoleParts, leading: Leading) {
    this.#parts = parts;
    this.#leading = leading;
  }

  /** Clients that the learner has heard from, in its answer to a ping. */
  touches({ data }: QuorumPacket): void {
    const { app } = this.#parts;
    if (!this.#leading.isServing) return;
    const touches = readTouches(data, app.sessionCount + sessionsSpare);
    for (const { session } of touches) app.pipeline.sessions.touched(session);
  }

  /** `broadcast`: undefined before there is one. */
  request(learner: LearnerProgress, { data, authinfo }: QuorumPacket, broadcast: Broadcast | undefined): void {
    if (learner.state !== 'serving' || broadcast === undefined) throw new ProtocolError('a request too early');
    const request = readRequest(data);
    const { app } = this.#parts;
    if (request.opcode !== opcodes.sync) return app.request(learner.sid, request, authinfo);
    app.pipeline.proposals?.syncFor(learner.sid, request.session);
    broadcast.confirm(() => broadcast.answerSync(learner));
  }

  /** The client of a session has moved to this learner. */
  revalidate(learner: LearnerProgress, { data }: QuorumPacket, broadcast: Broadcast | undefined): void {
    if (!this.#leading.isServing || broadcast === undefined) throw new ProtocolError('a session to validate too early');
    const { known, app } = this.#parts;
    const { session, timeoutMs } = readRevalidateRequest(data);
    known.stats.revalidations++;
    const valid = app.pipeline.proposals?.revalidateFor(learner.sid, session, timeoutMs) ?? false;
    broadcast.sendTo(learner, (out) => {
      const frame = beginPacket(out, packetTypes.revalidate, zxidNone);
      writeRevalidateReply(out, { session, valid });
      endPacket(out, frame);
    });
  }

  /** A learner has come to another state than this server, and is about to leave. */
  differs(learner: LearnerProgress, zxid: Zxid): void {
    if (learner.state !== 'serving') throw new ProtocolError('a difference found too early');
    const what = 'the data of a learner differs from the data of this leader';
    const { known, differences, term } = this.#parts;
    const facts = { sid: learner.sid, zxid: formatZxid(zxid) };
    tellOfLearner(known, learner.sid, 'differs', 'error', what, facts);
    if (learner.isObserver) return;
    if (differences.reported(learner.sid)) term.leave('its data differs from that of a majority');
  }
}
