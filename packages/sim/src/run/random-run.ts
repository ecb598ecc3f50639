// A small-scope random run: a small ensemble, a few writes and faults, and a few hundred events in random order. Then
// all faults are healed, and the ensemble must converge without data loss.

import { startAged } from '../cluster/aged-start.ts';
import { Cluster } from '../cluster/cluster.ts';
import { checkQuorumServes } from './liveness.ts';
import { Workload } from './workload.ts';
import { Drills } from '../drills/drills.ts';
import { injectFault } from '../faults/faults.ts';
import { healAndConverge, finalChecks } from './final-checks.ts';
import type { MachineKind } from '../machine/machine.ts';
import { isMark } from '../ghost/coverage-points.ts';
import type { Mark } from '../ghost/coverage-points.ts';
import { Monitors } from './monitors.ts';
import type { SimNode } from '../cluster/node.ts';
import { isAged } from '../knobs/age.ts';
import { isStandalone } from '../plan/aged-runs.ts';
import { Agenda, drawPlan, isFault } from '../plan/plan.ts';
import type { Due, FaultKind } from '../plan/plan.ts';
import { procedureOf } from '../plan/procedure-knobs.ts';
import { runProcedure } from '../procedures/procedures.ts';
import { Random } from '../base/random.ts';
import { drawRunKnobs } from '../plan/run-knobs.ts';
import type { RunKnobs, Tier } from '../plan/run-knobs.ts';
import { drawScheduler } from '../base/scheduler.ts';
import { cutPower } from '../starts/power-cuts.ts';
import { rules } from '../ghost/rules.ts';

export interface RunOptions {
  readonly kind: MachineKind;
  readonly seed: number;
  /** Length of the run: `small` or `long`. @default small */
  readonly tier?: Tier;
  readonly knobs?: (drawn: RunKnobs) => RunKnobs;
  /** Ids of the plan steps to run. Default: all. */
  readonly only?: ReadonlySet<string>;
  readonly note?: (line: string) => void;
}

/** A fault or request of the plan that was executed, with its simulated time and description. */
export interface StepRecord {
  readonly id: string;
  readonly at: number;
  readonly what: string;
}

export interface RunReport {
  readonly seed: number;
  readonly tier: Tier;
  readonly knobs: RunKnobs;
  readonly scheduler: string;
  readonly trace: string;
  readonly events: number;
  readonly simulatedMs: number;
  readonly elections: number;
  readonly syncs: { readonly DIFF: number; readonly TRUNC: number; readonly SNAP: number };
  readonly txns: number;
  /** Number of reads that client threads answered from their caches. */
  readonly cachedReads: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly steps: readonly StepRecord[];
  /** Coverage points that this run has reached. */
  readonly marks: readonly Mark[];
  /** Number of disk operations before healing, per server in id order. */
  readonly diskOperations: readonly number[];
  /** The result: `pass`, `invariant:N` for a violation, or `liveness` if the ensemble did not converge. */
  readonly verdict: string;
  readonly message?: string;
}

/** Longest simulated wait for the first election and client connections before faults begin. */
const calmMs = 5000;
/** The continuous writer keeps writing for this long after the last fault, while servers recover. */
const writingMs = 500;

export function randomRun(options: RunOptions): RunReport {
  return new RandomRun(options).run();
}

class RandomRun {
  readonly #tier: Tier;
  readonly #cluster: Cluster;
  readonly #knobs: RunKnobs;
  readonly #random: Random;
  readonly #agenda: Agenda;
  readonly #workload: Workload;
  readonly #monitors: Monitors;
  readonly #note: RunOptions['note'];
  readonly #steps: StepRecord[] = [];
  #diskOperations: readonly number[] = [];
  readonly #struck = new Map<FaultKind, number>();

  constructor({ kind, seed, tier = 'small', knobs = (drawn) => drawn, only, note }: RunOptions) {
    const random = new Random(seed).stream('run');
    this.#tier = tier;
    this.#note = note;
    this.#random = random;
    this.#knobs = knobs(drawRunKnobs(random.stream('knobs'), tier));
    const { delayMaxMs, events } = this.#knobs;
    const drills = new Drills(this.#knobs.drill, random.stream('drill'));
    this.#cluster = new Cluster({
      kind,
      seed,
      knobs: this.#knobs,
      scheduler: (stream) => drills.pace(drawScheduler(stream, delayMaxMs, events * 2)),
      ...(note && { note }),
    });
    // Let a leader exceed its per-epoch transaction limit by more in long runs, where more requests queue up.
    if (tier === 'long') this.#cluster.auditor.ghost.counterSlack *= 10;
    const plan = drawPlan(random.stream('plan'), this.#knobs);
    this.#agenda = new Agenda(only === undefined ? plan : plan.filter(({ id }) => only.has(id)));
    this.#monitors = new Monitors(this.#cluster);
    const procedure = procedureOf(this.#knobs);
    // That procedure begins with only one server.
    if (procedure !== 'growStandalone') this.#prepareDisks();
    drills.run(this.#cluster);
    if (procedure !== undefined)
      drills.quickly(() => runProcedure(procedure, this.#cluster, random.stream('operator')));
    this.#workload = new Workload(this.#cluster, this.#knobs, random.stream('crowd'));
    this.#markEnsemble();
  }

  #prepareDisks(): void {
    const cluster = this.#cluster;
    const members = [...cluster.config.members.keys()].map((sid) => cluster.node(sid));
    if (isAged(this.#knobs)) startAged(cluster, members);
    if (isStandalone(this.#knobs)) members[0].isStandalone = true;
  }

  #markEnsemble(): void {
    const { auditor, scheduler } = this.#cluster;
    const { voters, observers, joiners } = this.#knobs;
    auditor.ghost.markIfKnown(voters === 1 ? '1 voter' : `${voters} voters`);
    auditor.ghost.mark('observers', observers > 0);
    auditor.ghost.mark('joiners', joiners > 0);
    auditor.ghost.markIfKnown(`${scheduler.name} order`);
  }

  run(): RunReport {
    const cluster = this.#cluster;
    const { core, crashServer, crashAt, powerCuts } = this.#knobs;
    if (crashServer > 0) cluster.node(crashServer).disk.crashAt = crashAt;
    for (const node of this.#random.shuffle([...cluster.nodes.values()])) if (this.#startsAtOnce(node)) node.start();
    this.#follow(this.#agenda);
    this.#diskOperations = [...cluster.nodes.values()].map(({ disk }) => disk.primitives);
    const isBroken = (): boolean => cluster.violation !== undefined;
    cluster.queue.after(writingMs, () => this.#workload.rest());
    if (!isBroken() && core > 0) checkQuorumServes(cluster, this.#random.stream('core'), this.#workload);
    if (!isBroken()) healAndConverge(cluster, this.#workload);
    if (!isBroken()) finalChecks(cluster, this.#workload, this.#knobs.idle > 0);
    if (!isBroken()) this.#monitors.finish();
    if (!isBroken() && powerCuts > 0)
      cluster.auditor.ghost.violation = cutPower(powerCuts, this.#random.stream('power cuts'), this.#note);
    return this.#report();
  }

  /** Runs events, and the plan steps that they trigger. */
  #follow(agenda: Agenda): void {
    const { queue, auditor } = this.#cluster;
    const { calm, events, endAt } = this.#knobs;
    if (calm > 0) this.#cluster.runUntil(() => this.#workload.isConnected, calmMs);
    let begin = queue.count;
    auditor.wire.sent = (name, near) => agenda.sent(name, queue.count - begin, near);
    while (queue.count - begin < (endAt > 0 ? endAt : events)) {
      const now = queue.count - begin;
      for (let due = agenda.next(now); due !== undefined; due = agenda.next(now)) this.#act(due);
      // Events that ran while a planned fault or request was waiting do not count toward the run's length.
      begin = queue.count - now;
      this.#workload.probeNewLeader();
      if (!this.#cluster.step()) return;
    }
  }

  /** Initial members always start immediately; servers that a reconfig may add do so half of the time. */
  #startsAtOnce({ sid }: SimNode): boolean {
    return this.#cluster.config.members.has(sid) || this.#random.chance(50);
  }

  #act(due: Due): void {
    const { id, kind } = due.step;
    const random = this.#random.stream(id);
    const at = this.#cluster.queue.now;
    const what = isFault(kind) ? this.#injectFault(kind, due, random) : this.#workload.act(kind, random);
    if (what === undefined) return;
    this.#steps.push({ id, at, what });
    this.#cluster.note(`* ${what}`);
  }

  #injectFault(kind: FaultKind, due: Due, random: Random): string | undefined {
    const what = injectFault(this.#cluster, random, kind, due);
    if (what === undefined) return undefined;
    this.#struck.set(kind, (this.#struck.get(kind) ?? 0) + 1);
    this.#cluster.auditor.ghost.markIfKnown(`fault ${kind}`);
    return what;
  }

  #report(): RunReport {
    const { seed, scheduler, trace, queue, auditor, violation } = this.#cluster;
    const count = (name: 'diff' | 'trunc' | 'snap'): number => auditor.wire.packets.get(name) ?? 0;
    const invariant = violation?.invariant;
    const failed = invariant === rules.liveness.number ? 'liveness' : `invariant:${invariant}`;
    return {
      seed,
      tier: this.#tier,
      knobs: this.#knobs,
      scheduler: scheduler.name,
      trace: trace.value,
      events: queue.count,
      simulatedMs: queue.now,
      cachedReads: auditor.ghost.cachedReads,
      elections: auditor.ghost.established.size,
      syncs: { DIFF: count('diff'), TRUNC: count('trunc'), SNAP: count('snap') },
      txns: auditor.ghost.committed.length,
      faults: Object.fromEntries([...this.#struck].sort(([a], [b]) => (a < b ? -1 : 1))),
      steps: this.#steps,
      marks: [...auditor.ghost.marks].filter(isMark),
      diskOperations: this.#diskOperations,
      verdict: violation === undefined ? 'pass' : failed,
      ...(violation && { message: violation.message }),
    };
  }
}
