// Runs a scenario on the virtual clock under all checkers. The transcript is deterministic.

import { plainKnobs } from '../knobs/knobs.ts';
import { Violation } from '../ghost/violation.ts';
import { commandOf } from './commands.ts';
import { finishScenario } from './ending.ts';
import { ScenarioError, readScript, withValues } from './script.ts';
import type { Block, Loop, Statement } from './script.ts';
import { Unmet, openStage } from './stage.ts';
import type { Stage } from './stage.ts';
import { readBoot } from './boot.ts';

export interface ScenarioReport {
  readonly story: string;
  readonly transcript: string;
  /** The failed statement's line number and error; undefined if the scenario passed. */
  readonly failure: string | undefined;
  /** Total simulated time of all ensembles that the scenario booted. */
  readonly simulatedMs: number;
  readonly events: number;
  /** Trace hash of the last ensemble after its last statement, before it is healed. */
  readonly trace: string;
}

/** Iteration limit of a `for k in crash points` loop, well above what any scenario needs. */
const crashPointsMax = 300;

/**
 * Runs the text of a scenario. Throws ScenarioError when it cannot be read.
 * @param booted called with each ensemble before its first event
 */
export function runScenario(text: string, booted?: (stage: Stage) => void): ScenarioReport {
  const script = readScript(text);
  const run = new ScenarioRun();
  run.booted = booted;
  run.checkAll(script.blocks, new Map());
  const failure = run.play(script.blocks);
  return {
    story: script.story,
    transcript: `${run.lines.join('\n')}\n`,
    failure,
    simulatedMs: run.simulatedMs,
    events: run.events,
    trace: run.trace,
  };
}

class ScenarioRun {
  readonly lines: string[] = [];
  simulatedMs = 0;
  events = 0;
  trace = '';
  booted: ((stage: Stage) => void) | undefined;
  #stage: Stage | undefined;
  #line = 0;

  // Validation of the scenario before it runs.

  /** Validates every statement before the first one runs. */
  checkAll(blocks: readonly Block[], values: ReadonlyMap<string, string>): void {
    for (const block of blocks) {
      if (block.kind === 'loop') {
        checkLoop(block);
        const first = block.values === 'crash points' ? '1' : block.values[0];
        this.checkAll(block.body, new Map([...values, [block.variable, first]]));
        continue;
      }
      const { line, text } = withValues(block, values);
      if (readBoot(text, line, plainKnobs) === undefined) commandOf(text, line);
    }
  }

  // Execution of the scenario's statements.

  /** Runs the statements. Returns the first failure with its line number, or undefined on success. */
  play(blocks: readonly Block[]): string | undefined {
    try {
      this.#blocks(blocks, new Map());
      this.#end();
      return undefined;
    } catch (error) {
      if (error instanceof ScenarioError) throw error;
      if (!(error instanceof Unmet) && !(error instanceof Violation)) throw error;
      this.#close();
      this.lines.push(`    FAILED: ${error.message}`);
      return `line ${this.#line}: ${error.message}`;
    }
  }

  #blocks(blocks: readonly Block[], values: ReadonlyMap<string, string>): void {
    for (const block of blocks) {
      if (block.kind === 'loop') this.#loop(block, values);
      else this.#statement(withValues(block, values));
    }
  }

  #loop(loop: Loop, values: ReadonlyMap<string, string>): void {
    const { variable, body } = loop;
    if (loop.values !== 'crash points') {
      for (const value of loop.values) this.#turn(body, values, variable, value);
      return;
    }
    for (let k = 1; ; k++) {
      if (k > crashPointsMax)
        throw new ScenarioError(loop.line, `the loop has more than ${crashPointsMax} crash points, which is the limit`);
      if (this.#turn(body, values, variable, String(k)) === 0) return;
    }
  }

  /** Runs one loop iteration on a new ensemble, and summarizes it in one line. Returns the number of crash points hit. */
  #turn(body: readonly Block[], values: ReadonlyMap<string, string>, variable: string, value: string): number {
    const before = this.lines.splice(0);
    try {
      this.#blocks(body, new Map([...values, [variable, value]]));
      const crashes = this.#stage?.crashes ?? 0;
      this.#end();
      const notable = this.lines.splice(0).filter(isNotable);
      before.push(`${variable}=${value}: ${notable.map((line) => line.replace(/^> .*|^\s+/, '')).join('; ')}`);
      return crashes;
    } catch (error) {
      if (error instanceof Unmet) error.message = `${variable}=${value}: ${error.message}`;
      throw error;
    } finally {
      this.lines.unshift(...before);
    }
  }

  #statement({ line, text }: Statement): void {
    this.#line = line;
    const boot = readBoot(text, line, plainKnobs);
    if (boot !== undefined) {
      this.#end();
      this.#stage = openStage(boot, text);
      this.trace = this.#stage.cluster.trace.value;
      this.booted?.(this.#stage);
      return;
    }
    if (this.#stage === undefined)
      throw new ScenarioError(line, `"${text}" before "boot": a scenario must boot its servers first`);
    this.#stage.transcript.statement(text);
    const { command, words } = commandOf(text, line);
    try {
      command.act(this.#stage, words);
    } finally {
      this.trace = this.#stage.cluster.trace.value;
    }
  }

  /** Heals and checks the current ensemble. */
  #end(): void {
    const stage = this.#stage;
    if (stage === undefined) return;
    stage.transcript.statement('end');
    finishScenario(stage);
    this.#close();
  }

  #close(): void {
    const stage = this.#stage;
    if (stage === undefined) return;
    this.lines.push(...stage.transcript.lines);
    this.simulatedMs += stage.cluster.queue.now;
    this.events += stage.cluster.queue.count;
    this.#stage = undefined;
  }
}

const textsOf = (blocks: readonly Block[]): string[] =>
  blocks.flatMap((block) => (block.kind === 'loop' ? textsOf(block.body) : [block.text]));

function checkLoop({ line, variable, values, body }: Loop): void {
  const texts = textsOf(body);
  if (!texts.some((text) => /^(boot|cluster)\b/.test(text)))
    throw new ScenarioError(line, 'each iteration of a loop is a new ensemble: put "boot" inside the loop');
  if (values === 'crash points' && !texts.some((text) => text.includes(`$${variable}`)))
    throw new ScenarioError(line, `the loop never uses $${variable}: write "crash A after $${variable} any"`);
}

/** The lines kept in the summary of an iteration: crashes, failed starts, synchronizations and the result. */
const isNotable = (line: string): boolean =>
  /loses power after|halts|refuses|DIFF (?!0\.0)|TRUNC|SNAP| leads epoch \d+, all hold|FAILED/.test(line) &&
  !line.startsWith('>');
