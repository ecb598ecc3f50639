// Handles the leader's packets about sessions on a learner: PING, REVALIDATE and MOVED.

import { readRevalidateReply } from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import { probeSession } from '../zab.ts';
import type { Application } from '../zab.ts';
import type { Lag } from './lag.ts';
import type { LeaderChannel } from './leader-channel.ts';

export class SessionPackets {
  readonly #app: Application;
  readonly #link: LeaderChannel;
  readonly #lag: Lag;

  constructor(app: Application, link: LeaderChannel, lag: Lag) {
    this.#app = app;
    this.#link = link;
    this.#lag = lag;
  }

  ping(zxid: Zxid, isServing: boolean): void {
    this.#link.pong(zxid, isServing ? this.#app.pipeline.learner.takeTouched() : []);
  }

  revalidated({ data }: QuorumPacket): void {
    const { session, valid } = readRevalidateReply(data);
    if (session === probeSession) this.#lag.answered();
    else this.#app.pipeline.learner.revalidated(session, valid);
  }

  moved({ data }: QuorumPacket): void {
    this.#app.pipeline.learner.moved(readRevalidateReply(data).session);
  }
}
