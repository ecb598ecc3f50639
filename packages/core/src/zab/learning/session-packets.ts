// Handles the leader's packets about sessions on a learner: PING, REVALIDATE, SYNC and MOVED.

import { readRevalidateReply, zxidNone } from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Application } from '../zab.ts';
import { probeSession } from './lag.ts';
import type { Lag } from './lag.ts';
import type { LeaderChannel } from './leader-channel.ts';

export class SessionPackets {
  readonly #app: Application;
  readonly #local: MemberState;
  readonly #link: LeaderChannel;
  #reportedAt: number;

  constructor({ app, local }: RoleParts, link: LeaderChannel) {
    this.#app = app;
    this.#local = local;
    this.#link = link;
    this.#reportedAt = local.now;
  }

  ping(zxid: Zxid, isServing: boolean): void {
    this.#reportedAt = this.#local.now;
    this.#link.pong(zxid, isServing ? (this.#app.clients.asLearner?.takeTouched() ?? []) : []);
  }

  /** The leader pings twice per tick. While its pings wait behind proposals, the active sessions are reported unasked. */
  reportIfDue(): void {
    const { now, options } = this.#local;
    if (now - this.#reportedAt >= 0.75 * options.tickMs) this.ping(zxidNone, true);
  }

  revalidated({ data }: QuorumPacket, lag: Lag): void {
    const { session, valid } = readRevalidateReply(data);
    if (session === probeSession) lag.answered();
    else this.#app.clients.asLearner?.revalidated(session, valid);
  }

  synced(): void {
    this.#app.clients.asLearner?.synced();
  }

  moved({ data }: QuorumPacket): void {
    this.#app.clients.moved(readRevalidateReply(data).session);
  }
}
