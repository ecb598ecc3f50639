// Bounds the staleness of a learner whose disk or link is slower than the writes. At each tick it notes the leader's
// commit point, and it refuses clients while one is still unapplied after syncLimit. It keeps its role, because the
// quorum may need its ACKs.
//
// Commits may be queued in the network, where only a round trip reveals them. Every leader, Apache included, answers
// REVALIDATE in order with its commits. Timestamps only decide when to ask, so clocks need not agree.

import { zxidNone } from '@corral/protocol';
import { RunningClock } from '../../base/running-clock.ts';
import type { RoleParts } from '../role-parts.ts';
import { probeSession } from '../zab.ts';
import type { Acceptance } from './acceptance.ts';
import type { LeaderChannel } from './leader-channel.ts';

interface Check {
  readonly since: number;
  /** At least the leader's commit point at the time `since`; Infinity until the leader has answered. */
  committed: number;
}

export class Lag {
  readonly #parts: RoleParts;
  readonly #link: LeaderChannel;
  readonly #acceptance: Acceptance;
  readonly #clock: RunningClock;
  /** Commit points that are not applied yet, oldest first. */
  readonly #checks: Check[] = [];
  #synchronizedAt = 0;
  #checkedAt = -Infinity;
  #reportedAt = -Infinity;
  /** Wall-clock time at which the newest proposal arrived; undefined if none has since the last check. */
  #receivedAt: number | undefined;
  /** Why clients are refused. Set above a lag of syncLimit, and cleared at half of that. */
  stall: string | undefined;

  constructor(parts: RoleParts, link: LeaderChannel, acceptance: Acceptance) {
    this.#parts = parts;
    this.#link = link;
    this.#acceptance = acceptance;
    this.#clock = new RunningClock(parts.local.options.tickMs);
  }

  /** NEWLEADER is acknowledged. */
  synchronized(): void {
    this.#synchronizedAt = this.#parts.local.now;
  }

  /** UPTODATE has arrived. It may have been queued ever since the ACK of NEWLEADER. */
  begin(): void {
    const { now, options } = this.#parts.local;
    const waitedMs = now - this.#synchronizedAt;
    if (waitedMs <= options.syncLimitMs) return;
    const clock = this.#clock.read(now);
    this.#ask(clock - waitedMs);
    this.#judge(clock);
  }

  proposalReceived(): void {
    this.#receivedAt = this.#parts.local.wall;
  }

  /** The leader has answered the oldest probe. */
  answered(): void {
    const check = this.#checks.find((one) => one.committed === Infinity);
    if (check !== undefined) check.committed = this.#acceptance.committed;
  }

  /** `isPaused`: the learner is not reading from the leader. */
  tick(isPaused: boolean): void {
    const { now, options } = this.#parts.local;
    const clock = this.#clock.read(now);
    this.#judge(clock);
    if (clock - this.#checkedAt < options.tickMs / 4) return;
    this.#checkedAt = clock;
    if (isPaused || this.stall !== undefined || this.#wasProposalLate()) this.#ask(clock);
    else this.#checks.push({ since: clock, committed: this.#acceptance.committed });
    this.#receivedAt = undefined;
  }

  #ask(since: number): void {
    this.#checks.push({ since, committed: Infinity });
    this.#link.revalidate(probeSession, 0);
    // The leader's pings may be queued too, so report the active sessions unasked.
    this.#link.pong(zxidNone, this.#parts.app.pipeline.learner.takeTouched());
  }

  #wasProposalLate(): boolean {
    if (this.#receivedAt === undefined) return false;
    const { local, app } = this.#parts;
    const newest = local.history.at(local.history.length - 1);
    return newest === undefined || Math.abs(this.#receivedAt - app.timeOf(newest)) > local.options.syncLimitMs / 4;
  }

  #judge(clock: number): void {
    const { local, app } = this.#parts;
    const { syncLimitMs } = local.options;
    while (this.#checks.length > 0 && this.#checks[0].committed <= app.applied) this.#checks.shift();
    const lagMs = Math.ceil(clock - (this.#checks.at(0)?.since ?? clock));
    if (lagMs <= (this.stall === undefined ? syncLimitMs : syncLimitMs / 2)) {
      if (this.stall !== undefined) local.note('info', 'this server has caught up with the leader');
      this.stall = undefined;
      return;
    }
    this.stall = `this server is ${lagMs} ms behind the leader (syncLimit is ${syncLimitMs} ms)`;
    if (clock - this.#reportedAt < syncLimitMs) return;
    this.#reportedAt = clock;
    local.note('warn', `${this.stall}; clients are refused until it catches up. Check its disk and its link`);
  }
}
