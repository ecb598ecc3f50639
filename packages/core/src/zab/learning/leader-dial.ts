// Connecting to the elected leader. It may not listen yet, having learnt of its election later: a few tries are normal. It
// may also be heard without hearing: then no answer comes at all, and waiting as long as for a history would cost time.

import type { Known } from '../member-state.ts';
import type { Term } from '../zab.ts';

const triesMax = 5;
const againMs = 100;
/** An answer takes a round trip, and a lost first packet is sent again after a second. */
const answerMinMs = 1500;

export class LeaderDial {
  readonly #known: Known;
  readonly #term: Term;
  readonly #leader: number;
  #dial = -1;
  #tries = 0;
  #againAt = Infinity;
  #giveUpAt: number;

  constructor(known: Known, term: Term, leader: number) {
    this.#known = known;
    this.#term = term;
    this.#leader = leader;
    const { initLimitMs, tickMs } = known.options;
    this.#giveUpAt = known.now + Math.min(initLimitMs, Math.max(answerMinMs, 2 * tickMs));
  }

  get deadline(): number {
    return Math.min(this.#againAt, this.#giveUpAt);
  }

  start(): void {
    const member = this.#known.quorums.member(this.#leader);
    if (member === undefined) return this.#term.leave(`server ${this.#leader} is not in the configuration`);
    this.#againAt = Infinity;
    const addresses = member.addresses.map(({ host, quorumPort }) => ({ host, port: quorumPort }));
    this.#dial = this.#term.dial(addresses);
  }

  /** A connection came up; returns whether it is the one to the leader. */
  answered(dial: number | undefined): boolean {
    if (dial !== this.#dial) return false;
    this.#giveUpAt = Infinity;
    return true;
  }

  failed(dial: number, reason: string): void {
    if (dial !== this.#dial) return;
    if (++this.#tries >= triesMax) return this.#giveUp(reason);
    this.#againAt = this.#known.now + againMs;
  }

  tick(): void {
    const { now } = this.#known;
    if (now >= this.#giveUpAt) this.#giveUp('no answer');
    else if (now >= this.#againAt) this.start();
  }

  #giveUp(reason: string): void {
    this.#term.leave(`the leader (server ${this.#leader}) cannot be reached: ${reason}`);
  }
}
