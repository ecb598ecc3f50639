// The world of one run, as scenarios and events see it: servers, two actors, and an operator whom no event targets.

import type { Client } from '@corral/client';
import { coreOptions } from '@corral/server/embedded';
import type { NodeFacts, TestEnsemble, TestServer } from '@corral/testing';
import { startEnsembleOn, startServerOn } from '@corral/testing/portable';
import type { CoreOptions, Platform } from '@corral/testing/portable';
import { Random } from '../../harness/random.ts';
import { Actor } from './actor.ts';
import type { EventKind } from './actor.ts';
import { drawAge } from './age.ts';
import type { Age } from './age.ts';
import { SeededClock, startAt } from './clock.ts';
import { Network } from './network.ts';
import { RunRecord } from './record.ts';

export type Scenario = (run: Run) => Promise<void>;
export type Scenarios = Readonly<Record<string, Scenario>>;

export const sessionTimeout = 10_000;
/** Longer than three outages and the backoff after them. */
export const patienceMs = 400_000;
/** An ensemble costs several times as much as a standalone server. */
const ensembleShare = 0.1;
const agedShare = 0.3;

/** A server would draw its own seed, which sets the backoff of its connections to other members. */
const seededOptions: Platform['coreOptions'] = (settings, start) => {
  const options = coreOptions(settings, start);
  return { ...options, replica: { ...options.replica, seed: start.sid } };
};

/** Parsing the settings would take a twelfth of a run. All servers first start at the same time. */
const firstOptions = new Map<string, CoreOptions>();
const platform: Platform = {
  warn: console.warn,
  coreOptions(settings, start) {
    if (start.startedAt !== startAt.getTime()) return seededOptions(settings, start);
    const key = JSON.stringify([settings, start.sid]);
    if (!firstOptions.has(key)) firstOptions.set(key, seededOptions(settings, start));
    return firstOptions.get(key)!;
  },
};

export class Run {
  readonly servers: TestServer | TestEnsemble;
  readonly clock: SeededClock;
  readonly record: RunRecord;
  readonly actors: readonly [Actor, Actor];
  readonly operator: Client;
  /** Undefined if the servers have started empty. */
  readonly age: Age | undefined;
  /** Each resolves when the servers and the network have recovered from an event. */
  readonly recoveries: Promise<unknown>[] = [];
  /** The await after which no event lands. */
  calmAt = Infinity;
  isServing = true;
  /** False once the operator deletes a persistent node, which voids the rules about stored data. */
  hasAllData = true;

  private constructor(servers: TestServer | TestEnsemble, clock: SeededClock, age: Age | undefined) {
    this.servers = servers;
    this.clock = clock;
    this.record = new RunRecord(clock);
    this.age = age;
    if (age !== undefined) this.record.log(`the servers start with ${age.text}`);
    this.actors = [this.#actor('a'), this.#actor('b')];
    this.operator = servers.createClient({ sessionTimeout: 120_000, callTimeout: Infinity });
  }

  static async start(scenario: string, seed: number): Promise<Run> {
    const clock = new SeededClock(new Random(seed));
    const isEnsemble = clock.random() < ensembleShare;
    const start = isEnsemble ? startEnsembleOn : startServerOn;
    const random = new Random(seed ^ 0x5bd1e995);
    const age = random.chance(agedShare) ? drawAge(scenario, random, isEnsemble) : undefined;
    const withFiles = { ...platform, initialFiles: age?.files };
    const config = { tickTime: 2000, initLimit: 10, syncLimit: 5 };
    return new Run(await start(withFiles, { clock, config, leaks: 'ignore' }), clock, age);
  }

  #actor(name: string): Actor {
    const transport = new Network(this.servers.clientOptions.transport!, this.clock);
    return new Actor(name, this.servers.createClient({ sessionTimeout, transport }), transport, this.record);
  }

  pick<const T extends readonly unknown[]>(...choices: T): T[number] {
    return choices[Math.floor(this.clock.random() * choices.length)];
  }

  had(...kinds: readonly EventKind[]): boolean {
    return this.actors.some((actor) => actor.had(...kinds));
  }

  check(holds: boolean, rule: string): void {
    this.record.check(holds, rule);
  }

  /** Runs copies of a program at the same time. The actors take turns, so the third shares the client of the first. */
  together<T>(copies: number, program: (actor: Actor, copy: number) => Promise<T>): Promise<T[]> {
    return Promise.all(Array.from({ length: copies }, (_, copy) => program(this.actors[copy % 2], copy)));
  }

  /** Waits for a condition, which is tested only while the servers are up. */
  async eventually(holds: () => boolean, rule: string): Promise<void> {
    const end = this.clock.now() + patienceMs;
    for (let ms = 10; !(this.isServing && holds()); ms = Math.min(2 * ms, 2000)) {
      if (this.clock.now() > end) return this.check(false, rule);
      await this.clock.sleep(ms);
    }
  }

  /** Moves nearly all events behind this point, for a scenario whose preparation other scenarios cover. */
  focus(): void {
    this.record.steps.clear();
  }

  /** Ends the events, and waits until the requests that they have held back are applied. */
  async calm(): Promise<void> {
    this.calmAt = Math.min(this.calmAt, this.record.awaits);
    this.servers.faults.clear();
    for (const recovery of this.recoveries) await recovery;
    await this.clock.sleep(20);
  }

  /** Repeats an idempotent action of the operator until it succeeds. */
  async operate(action: (zk: Client) => Promise<unknown>): Promise<void> {
    for (;;) {
      try {
        return void (await action(this.operator));
      } catch (error) {
        this.record.log(`the operator retries after ${String(error)}`);
        await this.clock.sleep(100);
      }
    }
  }

  write(path: string, data: string): Promise<void> {
    return this.operate((zk) => zk.put(path, data, { parents: 'persistent' }));
  }

  /** The data of a node at the server; undefined if it does not exist. */
  stored(path: string): string | null | undefined {
    return this.servers.dump()[path]?.data;
  }

  /** The nodes at the server whose paths have this prefix. */
  nodes(prefix: string): (NodeFacts & { readonly path: string })[] {
    const all = Object.entries(this.servers.dump()).map(([path, node]) => ({ path, ...node }));
    return all.filter(({ path }) => path.startsWith(prefix));
  }
}
