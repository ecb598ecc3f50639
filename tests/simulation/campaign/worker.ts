// A campaign worker: runs seed ranges or a scenario, or shrinks a failing run.

import { crashPoints, reproduction, runScenario, runSeed, shrink, reportShrunk } from '@corral/sim';
import type { Mark, SeedOptions } from '@corral/sim';
import { parentPort } from 'node:worker_threads';
import { takeCalls } from './calls.ts';
import type { First, Message, SeedTask, ShrunkRun, Tally, Task, Violation } from './tasks.ts';

const send = (message: Message) => parentPort!.postMessage(message);

parentPort!.on('message', (task: Task) => send({ kind: 'done', result: execute(task) }));

function execute(task: Task): Tally | ShrunkRun {
  switch (task.kind) {
    case 'scenario':
      return { failure: failureOf(task.text) };
    case 'shrink':
      return shrinkRun(task.seed, task);
    case 'points':
      return everyPoint(task);
    default:
      return range(task);
  }
}

function range({ from, to, stopsAtFirst = false, kind: _, ...options }: SeedTask): Tally {
  const tally = new Runs();
  for (let seed = from; seed < to && !(stopsAtFirst && tally.found.length > 0); seed++)
    tally.add(seed, options, () => runSeed(seed, options));
  return tally.result;
}

/** Runs each seed once per disk operation, with a power loss after that operation. */
function everyPoint({ from, to, ...options }: SeedTask): Tally {
  const tally = new Runs();
  for (let seed = from; seed < to; seed++)
    for (const { options: changed, report } of crashPoints(seed, options)) tally.add(seed, changed, () => report);
  return tally.result;
}

function failureOf(text: string): string | undefined {
  try {
    return runScenario(text).failure;
  } catch (error) {
    return stackOf(error);
  }
}

function shrinkRun(seed: number, { tier, knobs }: SeedOptions): ShrunkRun {
  try {
    const shrunk = shrink(seed, { ...(tier && { tier }), ...(knobs !== undefined && { knobs }) });
    if (shrunk === undefined) return {};
    const { verdict, steps } = shrunk.report;
    return { shrunk: { rule: verdict, steps: steps.length, text: reportShrunk(shrunk) } };
  } catch (error) {
    return { failure: stackOf(error) };
  }
}

const stackOf = (error: unknown) => (error instanceof Error && error.stack) || String(error);

/** The part of a run's report that counts here. */
interface Outcome {
  readonly verdict: string;
  readonly message?: string;
  readonly marks?: readonly Mark[];
}

/** Results of some runs. */
class Runs {
  readonly found: Violation[] = [];
  #runs = 0;
  readonly #marks = new Map<Mark, number>();
  readonly #firsts: First[] = [];

  add(seed: number, options: SeedOptions, run: () => Outcome): void {
    this.#runs++;
    const { verdict, message = '', marks = [] } = judge(run);
    if (verdict !== 'pass') {
      const violation = { seed, options, verdict, message, again: reproduction(seed, options) };
      this.found.push(violation);
      send({ kind: 'violation', violation });
    }
    if (marks.some((mark) => !this.#marks.has(mark))) this.#firsts.push({ seed, marks });
    for (const mark of marks) this.#marks.set(mark, (this.#marks.get(mark) ?? 0) + 1);
  }

  get result(): Tally {
    return { runs: this.#runs, found: this.found, marks: this.#marks, firsts: this.#firsts, calls: takeCalls() };
  }
}

function judge(run: () => Outcome): Outcome {
  try {
    return run();
  } catch (error) {
    return { verdict: 'exception', message: stackOf(error) };
  }
}
