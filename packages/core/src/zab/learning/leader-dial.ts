// Connects to the elected leader. A few retries are normal, because the leader may finish the election later. The
// timeout is shorter than initLimit, so that a leader cut off by a one-way partition is abandoned quickly.

import type { MemberState } from '../member-state.ts';
import type { EnsembleOptions, RoleOwner } from '../zab.ts';

const againMs = 100;
/** An Apache follower dials for this long, but begins only after finalizeWait, which this server may have skipped. */
const apacheDialMs = 400;
/** For a leader that still runs. Apache opens its port after the election, and if abandoned, waits for initLimit. */
const slowLeaderMs = 1500;
/** Minimum connect timeout. It allows for one lost SYN, which is retransmitted after a second. */
const answerMinMs = 1500;

export const connectTimeoutMs = ({ initLimitMs, tickMs }: EnsembleOptions): number =>
  Math.min(initLimitMs, Math.max(answerMinMs, 2 * tickMs));

export class LeaderDial {
  readonly #local: MemberState;
  readonly #node: RoleOwner;
  readonly #leader: number;
  readonly #since: number;
  #dial = -1;
  #againAt = Infinity;
  #giveUpAt: number;

  constructor(local: MemberState, node: RoleOwner, leader: number) {
    this.#local = local;
    this.#node = node;
    this.#leader = leader;
    this.#since = local.now;
    this.#giveUpAt = local.now + connectTimeoutMs(local.options);
  }

  get deadline(): number {
    return Math.min(this.#againAt, this.#giveUpAt);
  }

  start(): void {
    const member = this.#local.quorums.member(this.#leader);
    if (member === undefined) return this.#node.leave(`server ${this.#leader} is not in the configuration`);
    this.#againAt = Infinity;
    const addresses = member.addresses.map(({ host, quorumPort }) => ({ host, port: quorumPort }));
    this.#dial = this.#node.dial(addresses);
  }

  /** Returns whether a new connection is the result of this dial, and if so stops the timeout. */
  answered(dial: number | undefined): boolean {
    if (dial !== this.#dial) return false;
    this.#giveUpAt = Infinity;
    return true;
  }

  failed(dial: number, reason: string): void {
    if (dial !== this.#dial) return;
    const { now, options } = this.#local;
    const isRunning = this.#node.election.isConnected(this.#leader);
    const waitMs = isRunning ? slowLeaderMs : options.electionFinalizeMs + apacheDialMs;
    if (now >= this.#since + waitMs || now + againMs >= this.#giveUpAt) return this.#giveUp(reason);
    this.#againAt = now + againMs;
  }

  tick(): void {
    const { now } = this.#local;
    if (now >= this.#giveUpAt) this.#giveUp('connect timed out');
    else if (now >= this.#againAt) this.start();
  }

  #giveUp(reason: string): void {
    this.#node.leave(`the leader (server ${this.#leader}) cannot be reached: ${reason}`);
  }
}
