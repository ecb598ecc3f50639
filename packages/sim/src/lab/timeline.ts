// A run with its state at every moment, that is after each event and statement. To continue from an earlier moment, the
// statements up to it are replayed. Cloning the world would be faster, but a missed field would silently change the run.

import { Violation } from '../ghost/violation.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { readBoot } from '../scenario/boot.ts';
import { execute, commandOf } from '../scenario/commands.ts';
import { ScenarioError } from '../scenario/script.ts';
import { Unmet, openStage } from '../scenario/stage.ts';
import type { Stage } from '../scenario/stage.ts';
import type { WirePacket } from '../wire/packet-log.ts';
import { checkSize, labLimits } from './limits.ts';
import { Observer } from './observer.ts';
import type { LabState } from './state.ts';

/** How important a recorded state is for display, from invisible to notable. */
export const weights = { none: 0, background: 1, notable: 2 } as const;
type Weight = (typeof weights)[keyof typeof weights];

export interface Moment {
  readonly state: LabState;
  readonly weight: Weight;
  /** True where playback may stop: at the last event of a millisecond, or at the end of a statement. */
  readonly isPause: boolean;
  /** Number of packets sent so far. */
  readonly packets: number;
  /** Id of the oldest packet still in flight; all earlier ones are delivered or lost. */
  readonly oldest: number;
}

/** A scenario statement, and the index range of the states recorded while it ran. */
export interface Passage {
  readonly text: string;
  readonly first: number;
  readonly last: number;
}

/** A packet, with the timeline indexes at which it was sent and then delivered or lost. */
export interface Flight {
  readonly packet: WirePacket;
  readonly weight: Weight;
  readonly start: number;
  end: number;
}

const retries = new Set(['suspicion', 'NOTIFICATION', 'connect']);
const stepPattern = /^step (\d+)(?: of (.+))?$/;
/** Matches the scenario statements that only wait or check, and inject no request or fault. */
const waitPattern = /^(run|settle|elect|await|expect|mark|step \d+$)/;
/** Characters kept free below the scenario's length limit, for the `step` text that rewinding may have to add. */
const stepRoom = 32;
const fullMessage = `a run has at most ${labLimits.moments} events and ${labLimits.scenario} characters; go back, or start again`;

/** A statement without its `step N of` prefix; undefined if it only waits. */
export function actionOf(text: string): string | undefined {
  const begun = stepPattern.exec(text)?.[2] ?? text;
  return waitPattern.test(begun) ? undefined : begun;
}

/** A statement that replays only the first `events` events of `text`. */
function cutShort(text: string, events: number): string {
  const action = actionOf(text);
  return action === undefined ? `step ${events}` : `step ${events} of ${action}`;
}

export class Timeline {
  readonly stage: Stage;
  /** The recorded states, starting with the one right after `boot`. */
  readonly moments: Moment[] = [];
  readonly passages: Passage[] = [];
  /** Every packet sent so far, indexed by packet id. */
  readonly flights: Flight[] = [];
  readonly #observer: Observer;
  /** The last packet per sender and receiver, to detect retries. Cleared by statements that do more than wait. */
  readonly #lastSent = new Map<string, WirePacket>();
  #weight: Weight = weights.notable;
  #characters = 0;

  /** Throws a ScenarioError when `boot` names no servers. */
  constructor(boot: string) {
    checkSize(boot);
    const wanted = readBoot(boot, 0, plainKnobs);
    if (wanted === undefined)
      throw new ScenarioError(
        0,
        `"${boot}" is not a boot statement that names the servers; for example, write boot A B C`,
      );
    this.stage = openStage(wanted);
    this.#observer = new Observer(this.stage);
    this.stage.recordPackets().changed = (packet) => this.#packetChanged(packet);
    this.stage.cluster.hooks.push(() => {
      const { queue } = this.stage.cluster;
      this.#record(queue.nextTime > queue.now);
      if (this.head >= labLimits.moments) throw new Unmet(fullMessage);
    });
    this.#record(true);
    this.#write(boot, 0);
  }

  /** Index of the newest recorded state. */
  get head(): number {
    return this.moments.length - 1;
  }

  get state(): LabState {
    return this.moments[this.head].state;
  }

  /**
   * Runs a statement, and returns its failure message, if any. A failed statement is recorded as a `step`, so that the
   * scenario still replays to its end.
   *
   * @throws ScenarioError if the statement is invalid or exceeds a limit; the run is then unchanged
   */
  perform(text: string): string | undefined {
    checkSize(stepPattern.exec(text)?.[2] ?? text);
    commandOf(text, 0);
    const action = actionOf(text);
    if (/^(connect|twin) /.test(action ?? '') && this.stage.requests.size >= labLimits.clients)
      throw new ScenarioError(0, `cannot add a client: a run has at most ${labLimits.clients} clients`);
    if (this.state.violation !== undefined) return this.state.violation;
    const room = stepPattern.test(text) ? 0 : stepRoom;
    if (this.head >= labLimits.moments || this.#characters + text.length + room > labLimits.scenario)
      return fullMessage;
    const first = this.head + 1;
    if (action !== undefined) {
      this.#weight = weights.notable;
      this.#lastSent.clear();
      this.#observer.acted();
    }
    const problem = attempt(() => execute(this.stage, text));
    const events = this.head + 1 - first;
    if (problem instanceof Unmet) this.#weight = weights.none;
    // Records a `step` or a failed statement by the number of events that it ran, so that a replay stops there too.
    if (problem instanceof Unmet || events === Number(stepPattern.exec(text)?.[1]) || /^step \d+$/.test(text)) {
      if (events > 0) this.#write(cutShort(text, events), first);
    } else {
      this.#record(true);
      this.#write(text, first);
    }
    return problem?.message;
  }

  /** Runs events until `isOver` is true or none is left. Returns the violation or limit that ended the run, if any. */
  step(isOver: () => boolean): string | undefined {
    if (this.head >= labLimits.moments) return fullMessage;
    const first = this.head + 1;
    const problem = attempt(() => {
      while (!isOver() && this.stage.cluster.step());
    });
    if (this.head >= first) this.#write(`step ${this.head + 1 - first}`, first);
    return problem?.message;
  }

  /** The scenario statements that reproduce the recorded state with index `moment`. */
  scenarioTo(moment: number): string[] {
    return this.passages
      .filter(({ first }) => first <= moment)
      .map(({ text, first, last }) => (last <= moment ? text : cutShort(text, moment + 1 - first)));
  }

  /** A new timeline, replayed up to `moment`. */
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

  #packetChanged(packet: WirePacket): void {
    const moment = this.moments.length;
    if (packet.id === this.flights.length)
      this.flights.push({ packet, weight: this.#weigh(packet), start: moment, end: Infinity });
    else this.flights[packet.id].end = moment;
    if (packet.delivered !== undefined) this.#observer.delivered(packet);
    this.#weight = Math.max(this.#weight, this.flights[packet.id].weight) as Weight;
  }

  /** Repeated suspicions, votes and connection attempts count as background: they continue until there is a leader. */
  #weigh(packet: WirePacket): Weight {
    const { from, to, port, name, phase, summary, fields } = packet;
    if (phase === 'heartbeat' || phase === 'housekeeping') return weights.background;
    if (port === 'quorum') return weights.notable;
    const last = this.#lastSent.get(`${from}>${to}`);
    this.#lastSent.set(`${from}>${to}`, packet);
    if (name === 'reply') this.#lastSent.delete(`${to}>${from}`);
    const isRepeated = last?.name === name && last.summary === summary && last.fields.round === fields.round;
    return isRepeated && retries.has(name) ? weights.background : weights.notable;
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
