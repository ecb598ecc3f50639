// A run, and what it looked like at every moment: after each event and each statement. Looking back costs nothing. Going on from
// an earlier moment plays the statements up to there again, which leads to the same state.

import { Violation } from '../ghost/violation.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { readBoot } from '../scenario/boot.ts';
import { carryOut, commandOf } from '../scenario/commands.ts';
import { ScenarioError } from '../scenario/script.ts';
import { Unmet, openStage } from '../scenario/stage.ts';
import type { Stage } from '../scenario/stage.ts';
import type { WirePacket } from '../wire/packet-log.ts';
import { checkSize, labLimits } from './limits.ts';
import { Observer } from './observer.ts';
import type { LabState } from './state.ts';

/** How much a moment matters to somebody who watches. */
export const weights = { none: 0, background: 1, notable: 2 } as const;
type Weight = (typeof weights)[keyof typeof weights];

export interface Moment {
  readonly state: LabState;
  readonly weight: Weight;
  /** No other event has the same simulated time, or a statement ends here. */
  readonly isPause: boolean;
  /** Packets that were sent up to it. */
  readonly packets: number;
  /** Packets before this one are delivered or lost. */
  readonly oldest: number;
}

/** A statement, and the moments that it made. */
export interface Passage {
  readonly text: string;
  readonly first: number;
  readonly last: number;
}

/** A packet, and the moments of its start and its end. */
export interface Flight {
  readonly packet: WirePacket;
  readonly weight: Weight;
  readonly start: number;
  end: number;
}

const stepPattern = /^step (\d+)(?: of (.+))?$/;
/** Statements that only let time pass. */
const waitPattern = /^(run|settle|elect|await|expect|mark|step \d+$)/;
/** Room that `step 100000 of ` and one more `step` need. */
const stepRoom = 32;
const fullMessage = `a run has at most ${labLimits.moments} events and ${labLimits.scenario} characters; go back, or start again`;

/** The action of a statement on the ensemble; undefined when it only waits. */
export function actionOf(text: string): string | undefined {
  const begun = stepPattern.exec(text)?.[2] ?? text;
  return waitPattern.test(begun) ? undefined : begun;
}

/** The statement that ends after the first events of another. */
function cutShort(text: string, events: number): string {
  const action = actionOf(text);
  return action === undefined ? `step ${events}` : `step ${events} of ${action}`;
}

export class Timeline {
  readonly stage: Stage;
  /** The first is the boot. */
  readonly moments: Moment[] = [];
  readonly passages: Passage[] = [];
  /** By the id of the packet. */
  readonly flights: Flight[] = [];
  readonly #observer: Observer;
  /** The last packet in each direction since the last action. */
  readonly #lastSaid = new Map<string, WirePacket>();
  #weight: Weight = weights.notable;
  #characters = 0;

  /** Throws a ScenarioError when `boot` names no servers. */
  constructor(boot: string) {
    checkSize(boot);
    const wanted = readBoot(boot, 0, plainKnobs);
    if (wanted === undefined) throw new ScenarioError(0, `"${boot}": write boot A B C`);
    this.stage = openStage(wanted);
    this.#observer = new Observer(this.stage);
    this.stage.recordPackets().changed = (packet) => this.#heard(packet);
    this.stage.cluster.hooks.push(() => {
      const { queue } = this.stage.cluster;
      this.#record(queue.nextTime > queue.now);
      if (this.head >= labLimits.moments) throw new Unmet(fullMessage);
    });
    this.#record(true);
    this.#write(boot, 0);
  }

  /** The last moment. */
  get head(): number {
    return this.moments.length - 1;
  }

  get state(): LabState {
    return this.moments[this.head].state;
  }

  /**
   * Carries out a statement. Returns what did not come as it says; then only the events that it caused are kept in the scenario,
   * so that the scenario still plays to its end.
   *
   * @throws ScenarioError when it is no statement or asks for too much; nothing has happened then
   */
  perform(text: string): string | undefined {
    checkSize(stepPattern.exec(text)?.[2] ?? text);
    commandOf(text, 0);
    const action = actionOf(text);
    if (/^(connect|twin) /.test(action ?? '') && this.stage.requests.size >= labLimits.clients)
      throw new ScenarioError(0, `a run has at most ${labLimits.clients} clients`);
    if (this.state.violation !== undefined) return this.state.violation;
    const room = stepPattern.test(text) ? 0 : stepRoom;
    if (this.head >= labLimits.moments || this.#characters + text.length + room > labLimits.scenario)
      return fullMessage;
    const first = this.head + 1;
    if (action !== undefined) {
      this.#weight = weights.notable;
      this.#lastSaid.clear();
      this.#observer.acted();
    }
    const problem = attempt(() => carryOut(this.stage, text));
    const events = this.head + 1 - first;
    if (problem instanceof Unmet) this.#weight = weights.none;
    // A `step` ends right at an event, and so does a statement that has waited in vain.
    if (problem instanceof Unmet || events === Number(stepPattern.exec(text)?.[1]) || /^step \d+$/.test(text)) {
      if (events > 0) this.#write(cutShort(text, events), first);
    } else {
      this.#record(true);
      this.#write(text, first);
    }
    return problem?.message;
  }

  /** Lets events happen until `isOver` says so, or none is left. Returns what has stopped the run for good. */
  step(isOver: () => boolean): string | undefined {
    if (this.head >= labLimits.moments) return fullMessage;
    const first = this.head + 1;
    const problem = attempt(() => {
      while (!isOver() && this.stage.cluster.step());
    });
    if (this.head >= first) this.#write(`step ${this.head + 1 - first}`, first);
    return problem?.message;
  }

  /** The statements that lead to a moment. */
  scenarioTo(moment: number): string[] {
    return this.passages
      .filter(({ first }) => first <= moment)
      .map(({ text, first, last }) => (last <= moment ? text : cutShort(text, moment + 1 - first)));
  }

  /** A run in which nothing behind a moment has happened. */
  replayedTo(moment: number): Timeline {
    const [boot, ...statements] = this.scenarioTo(moment);
    const again = new Timeline(boot);
    for (const statement of statements) again.perform(statement);
    return again;
  }

  #write(text: string, first: number): void {
    const previous = this.passages.at(-1);
    if (previous !== undefined && /^step \d+$/.test(text) && /^step \d+$/.test(previous.text)) {
      this.#characters -= previous.text.length + 1;
      this.passages.pop();
      return this.#write(`step ${this.head + 1 - previous.first}`, previous.first);
    }
    this.#characters += text.length + 1;
    this.passages.push({ text, first, last: this.head });
  }

  #record(isPause: boolean): void {
    const before = this.#observer.changes;
    const state = this.#observer.look();
    const weight = this.#observer.changes === before ? this.#weight : weights.notable;
    let oldest = this.moments.at(-1)?.oldest ?? 0;
    while (oldest < this.flights.length && this.flights[oldest].end < Infinity) oldest++;
    this.moments.push({ state, weight, isPause, packets: this.flights.length, oldest });
    this.#weight = weights.none;
  }

  #heard(packet: WirePacket): void {
    const moment = this.moments.length;
    if (packet.id === this.flights.length)
      this.flights.push({ packet, weight: this.#weigh(packet), start: moment, end: Infinity });
    else this.flights[packet.id].end = moment;
    if (packet.delivered !== undefined) this.#observer.delivered(packet);
    this.#weight = Math.max(this.#weight, this.flights[packet.id].weight) as Weight;
  }

  /** Servers without a leader repeat their votes, and clients their attempts to connect, for as long as it takes. */
  #weigh(packet: WirePacket): Weight {
    const { from, to, port, name, phase, summary, fields } = packet;
    if (phase === 'heartbeat' || phase === 'housekeeping') return weights.background;
    if (port === 'quorum') return weights.notable;
    const last = this.#lastSaid.get(`${from}>${to}`);
    this.#lastSaid.set(`${from}>${to}`, packet);
    if (name === 'reply') this.#lastSaid.delete(`${to}>${from}`);
    const isRepeated = last?.name === name && last.summary === summary && last.fields.round === fields.round;
    return isRepeated && (name === 'connect' || name === 'NOTIFICATION') ? weights.background : weights.notable;
  }
}

function attempt(work: () => void): Unmet | Violation | undefined {
  try {
    work();
    return undefined;
  } catch (error) {
    if (error instanceof Unmet || error instanceof Violation) return error;
    throw error;
  }
}
