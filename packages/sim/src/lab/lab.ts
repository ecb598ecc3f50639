// An interactive ensemble: run scenario statements, step through events, inspect the servers, and rewind.

import { usages } from '../scenario/commands.ts';
import { Timeline } from './timeline.ts';
import type { LabState } from './state.ts';

/**
 * A simulated ensemble that runs one statement or event at a time.
 *
 * @example
 * const lab = new Lab('boot A B C');
 * lab.do('elect C');
 * const before = lab.checkpoint;
 * console.log(lab.do('cut C|AB').concat(lab.until(({ servers }) => servers[1].role === 'leading')));
 * lab.back(before);
 */
export class Lab {
  /** The usage line of each command. */
  static readonly statements: readonly string[] = usages;
  #timeline: Timeline;

  /**
   * @param boot - a `boot` or `cluster` statement that lists the servers
   * @throws ScenarioError if that statement is invalid
   */
  constructor(boot = 'boot A B C') {
    this.#timeline = new Timeline(boot);
  }

  /**
   * Runs a scenario statement. Returns the transcript lines, followed by the failure message if the statement failed.
   *
   * @throws ScenarioError if the statement is invalid; the state is then unchanged
   */
  do(statement: string): readonly string[] {
    return this.#transcribe(() => this.#timeline.perform(statement));
  }

  /** Runs the next `events` simulated events, and returns the transcript lines that they produce. */
  step(events = 1): readonly string[] {
    let left = events;
    return this.until(() => left-- <= 0, Infinity);
  }

  /**
   * Runs events until the condition holds, an invariant is violated, or the queue is empty.
   *
   * @param ms - timeout in simulated time
   */
  until(condition: (state: LabState) => boolean, ms = 30_000): readonly string[] {
    const { queue } = this.#timeline.stage.cluster;
    const end = queue.now + ms;
    return this.#transcribe(() => this.#timeline.step(() => condition(this.state) || queue.nextTime > end));
  }

  /** The current position in the run. Pass it to `back` to rewind. */
  get checkpoint(): number {
    return this.#timeline.head;
  }

  /** Rewinds to a checkpoint, and discards everything after it. */
  back(checkpoint: number): void {
    this.#timeline = this.#timeline.replayedTo(checkpoint);
  }

  get state(): LabState {
    return this.#timeline.state;
  }

  /** The statements that lead to this state. */
  get scenario(): readonly string[] {
    return this.#timeline.scenarioTo(this.checkpoint);
  }

  #transcribe(work: () => string | undefined): readonly string[] {
    const { transcript } = this.#timeline.stage;
    transcript.statement('');
    const first = transcript.length;
    const problem = work();
    const lines = transcript.linesFrom(first).map((line) => line.trim());
    return problem === undefined ? lines : [...lines, problem];
  }
}
