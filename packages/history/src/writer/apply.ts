// Sends the transactions of a plan while other clients use the tree, and verifies the result.

import { setTimeout as sleep } from 'node:timers/promises';
import { HistoryError } from '../archive.ts';
import { holdOf } from './acls.ts';
import { batchesOf, costOf, numbersIn, piecesOf } from './batches.ts';
import { numberOf } from './counters.ts';
import { isRestore, listText } from './goal.ts';
import { Ledger, subjectOf } from './ledger.ts';
import type { KeyedSession, LiveTree } from './live-tree.ts';
import type { Plan } from './plan.ts';
import { remainingPlan } from './remaining.ts';
import { commit, conflictCodes, opNameOf, setAclOf } from './requests.ts';
import type { Batch, Refusal } from './requests.ts';
import { scheduleOf } from './schedule.ts';
import type { Schedule } from './schedule.ts';
import { verify } from './verify.ts';
import type { Change } from './verify.ts';

export interface ApplyOptions {
  /** The plan's schedule, if the caller has already made it. */
  readonly schedule?: Schedule;
  readonly operationsMax?: number | undefined;
  /** Called with numbers of transactions, first before any is sent. */
  readonly onProgress?: (done: number, total: number) => void;
}

export interface Outcome {
  readonly transactions: number;
  /** See `Plan.collisions`. The write is incomplete if there are any. */
  readonly collisions: readonly string[];
  /** Recreated parents that may have issued numbers again before their counter was back. */
  readonly reused: readonly { readonly path: string; readonly below: number }[];
  /** Concurrent changes by other clients to the nodes of the goal. */
  readonly changed: readonly Change[];
}

/** The user has stopped a run that had closed a parent. */
export class Interrupted extends Error {}

/** Attempts in a row that may fail without shortening the plan. */
const stallsMax = 3;
const aclWindow = 64;
const numbersPerMs = 5;

/** Groups the transactions that may be in flight together: ACL changes, which take one each. */
function* windowsOf(batches: Iterable<Batch>): Generator<Batch[]> {
  let window: Batch[] = [];
  for (const batch of batches) {
    const [{ op, path }] = batch;
    const joins = op === 'setAcl' && window.every(([other]) => other.op === op && other.path !== path);
    if (window.length >= (joins ? aclWindow : 1)) {
      yield window;
      window = [];
    }
    window.push(batch);
  }
  if (window.length > 0) yield window;
}

class Run {
  transactions = 0;
  readonly ledger: Ledger;
  readonly reused = new Map<string, number>();
  /** Closed parents under which another client has created a node nevertheless. */
  readonly bypassed = new Set<string>();
  readonly #tree: LiveTree;
  readonly #options: ApplyOptions;
  #keyed: KeyedSession | undefined;

  constructor(tree: LiveTree, plan: Plan, options: ApplyOptions) {
    this.#tree = { ...tree, send: (...request) => (this.#keyed ?? tree).send(...request) };
    this.#options = options;
    this.ledger = new Ledger(plan);
  }

  /** Sends a schedule up to the first transaction that is refused. */
  async send(schedule: Schedule): Promise<Refusal | undefined> {
    const { operations, closed, rights } = schedule;
    const { operationsMax = schedule.packing.operationsMax, onProgress } = this.#options;
    const packing = { ...schedule.packing, operationsMax };
    const total = this.transactions + (await costOf(operations, packing)).transactions;
    if (rights.key !== undefined) this.#keyed ??= await this.#tree.withKey(rights.key);
    const signal = closed.size > 0 ? this.#tree.interrupted?.() : undefined;
    onProgress?.(this.transactions, total);
    for (const window of windowsOf(piecesOf(await batchesOf(operations, packing), packing))) {
      if (signal?.aborted === true) await this.#interrupt(schedule);
      const refusal = await this.#sendWindow(window, closed).finally(() => onProgress?.(this.transactions, total));
      if (refusal !== undefined) return refusal;
      const numbers = numbersIn(window[0]);
      if (numbers > 0 && this.transactions < total) await sleep(numbers / numbersPerMs);
    }
    return undefined;
  }

  async close(): Promise<void> {
    await this.#keyed?.close?.();
  }

  async #sendWindow(window: readonly Batch[], closed: Schedule['closed']): Promise<Refusal | undefined> {
    const sendBatch = async (batch: Batch): Promise<Refusal | undefined> => {
      const result = await commit(this.#tree, batch);
      if (typeof result !== 'number') return result;
      this.ledger.committed(batch, result);
      this.transactions++;
      return undefined;
    };
    const guarded = window.map((batch) => batch.map((operation) => this.ledger.guarded(operation)));
    let refusal = await this.#recheck(guarded.flat(), closed);
    if (refusal !== undefined) return refusal;
    for (const result of await Promise.allSettled(guarded.map(sendBatch))) {
      if (result.status === 'rejected') throw result.reason;
      refusal ??= result.value;
    }
    return refusal;
  }

  /** Opens the closed parents. A marker stays while nodes are unwritten, or if it is the only record of the counter. */
  async #interrupt({ plan, operations, closed }: Schedule): Promise<never> {
    const isPending = operations.some(({ op, step }) => op !== 'setAcl' && step && !this.ledger.done.has(step));
    const finalAcls = new Map(operations.filter(({ op }) => op === 'setAcl').map((one) => [one.path, one]));
    const opened: string[] = [];
    for (const [path, { reopened }] of closed) {
      if (!this.ledger.held.has(path)) continue;
      const release = isPending || plan.goal.mode === 'move' ? setAclOf(path, reopened) : finalAcls.get(path)!;
      if ((await this.#sendWindow([[release]], closed)) === undefined) opened.push(path);
    }
    const state = `: creates below ${listText(opened)} work again, but may get used sequence numbers until you resume`;
    throw new Interrupted(`interrupted${opened.length > 0 ? state : ''}`);
  }

  /** Checks the guards by reading, because the leader may be, or become, one that ignores them. */
  async #recheck(operations: Batch, closed: Schedule['closed']): Promise<Refusal | undefined> {
    const guarded = operations.filter(({ czxid = -1 }) => czxid >= 0);
    const paths = [...new Set(guarded.map(subjectOf))];
    await this.#tree.sync();
    const stats = new Map((await this.#tree.stat(paths)).map((stat, at) => [paths[at], stat]));
    for (const operation of guarded) {
      const [{ op, path }, now] = [operation, stats.get(subjectOf(operation))];
      if (this.ledger.conflict(operation, now) !== undefined) return { code: now ? 'BadVersion' : 'NoNode', operation };
      if (op === 'advanceSequence' && now!.sequence > operation.advance!.from) this.reused.set(path, now!.sequence);
      // Clients of an existing parent were free to create nodes until it was closed.
      const wasNeverOpen = op === 'setAcl' && now!.aversion === 0 && this.ledger.held.has(path);
      if (wasNeverOpen && now!.sequence > (closed.get(path)?.next ?? Infinity)) this.bypassed.add(path);
    }
    return undefined;
  }

  /** Notes the recreated parents that have had more creates than their non-sequential children explain. */
  async noteReuse({ goal, live, counters }: Plan): Promise<void> {
    if (!isRestore(goal)) return;
    const paths = [...counters.keys()].filter((path) => live.has(path) && holdOf(live.get(path)!.acl) === undefined);
    for (const [at, stat] of (await this.#tree.stat(paths)).entries()) {
      if (stat === undefined || stat.sequence === 0) continue;
      const named = (await this.#tree.children([paths[at]])).filter((child) => numberOf(child) === Infinity);
      if (named.length < stat.sequence) this.reused.set(paths[at], stat.sequence);
    }
  }
}

/** Throws HistoryError if other clients' changes are in the way, or the live tree does not match the goal at the end. */
export async function applyPlan(tree: LiveTree, whole: Plan, options: ApplyOptions = {}): Promise<Outcome> {
  const schedule = options.schedule ?? (await scheduleOf(tree, whole));
  if (schedule.operations.length === 0)
    return { transactions: 0, collisions: whole.collisions, reused: [], changed: [] };
  const run = new Run(tree, schedule.plan, options);
  return complete(tree, run, schedule).finally(() => run.close());
}

async function complete(tree: LiveTree, run: Run, first: Schedule): Promise<Outcome> {
  const options = { rights: first.rights, largeCounters: first.liftsLimit ? 'advance' : undefined } as const;
  let [plan, schedule] = [first.plan, first];
  for (let stalls = 0; ;) {
    await run.noteReuse(plan);
    const refusal = await run.send(schedule);
    if (refusal === undefined) break;
    const { code, operation } = refusal;
    const isFinal = plan.goal.mode === 'move' && plan.goal.targets.get(operation.path)?.only !== 'existence';
    if (!conflictCodes.has(code) || stalls === stallsMax || isFinal)
      throw tree.error(code, opNameOf(operation), operation.path);
    const rest = await remainingPlan(tree, plan, run.ledger);
    stalls = rest.steps.length + rest.counters.size < plan.steps.length + plan.counters.size ? 0 : stalls + 1;
    [plan, schedule] = [rest, await scheduleOf(tree, rest, options)];
  }
  const changed = await verify(tree, plan, run.ledger, new Set(first.skippedCounters));
  if (run.bypassed.size > 0)
    throw new HistoryError(
      'conflict',
      `all nodes are written, but ${listText([...run.bypassed])} may have issued sequence numbers again: ` +
        'a client that ACLs do not stop (skipACL, or a superuser) created children before the counter was back',
    );
  const reused = isRestore(plan.goal) ? [...run.reused].map(([path, below]) => ({ path, below })) : [];
  return { transactions: run.transactions, collisions: plan.collisions, reused, changed };
}

export const collisionText = (paths: readonly string[]): string =>
  `clients have reused the sequence numbers of ${listText(paths)}; these collisions keep their new data, ` +
  'and the other nodes and the counters are written';
