// The world of one run, as scenarios and events see it: servers, two actors, and an operator whom no event targets.

import type { Client, ClientOptions } from '@corral/client';
import { coreOptions } from '@corral/server/core-options';
import type { NodeFacts, ServerOptions, TestEnsemble, TestMember, TestServer } from '@corral/testing';
import { startEnsembleOn, startServerOn } from '@corral/testing/portable';
import type { CoreOptions, Platform } from '@corral/testing/portable';
import { Random } from '../../harness/random.ts';
import { Actor } from './actor.ts';
import type { EventKind } from './actor.ts';
import { drawAge } from './age.ts';
import type { Age } from './age.ts';
import { ProcessClock, SeededClock, startAt } from './clock.ts';
import { Network } from './network.ts';
import { Backups } from './operator/backups.ts';
import { RunRecord } from './record.ts';
import { setSizes } from './sizes.ts';
import type { Variants } from './variants.ts';

/** Options of the actors' clients, and settings of the servers. */
interface SetUp {
  readonly client?: ClientOptions & { readonly chroot?: string };
  readonly config?: ServerOptions['config'];
}

/** What only some seeds have. The clients of such an ensemble allow read-only mode. */
export type Need = 'ensemble' | 'small limits';

export interface Scenario {
  (run: Run): Promise<void>;
  readonly setUp?: (random: Random, isSmall: boolean) => SetUp;
  /** The races that it can play, by title. */
  readonly races?: Readonly<Record<string, { readonly needs?: Need }>>;
}
export type Scenarios = Readonly<Record<string, Scenario>>;

export const withSetUp = (setUp: Scenario['setUp'], scenario: (run: Run) => Promise<void>): Scenario =>
  Object.assign(scenario, { setUp });

export const sessionTimeout = 10_000;
/** Longer than three outages and the backoff after them. */
export const patienceMs = 400_000;
/** An ensemble costs several times as much as a standalone server. */
const ensembleShare = 0.12;
const agedShare = 0.3;
const smallShare = 0.3;
/** Longer than any lease, delay or backoff that a scenario leaves behind. */
const aftermathMsMax = 150_000;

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

interface Start {
  readonly servers: TestServer | TestEnsemble;
  readonly clock: SeededClock;
  readonly age: Age | undefined;
  readonly isSmall: boolean;
  readonly newDisk: Record<string, Uint8Array>;
  readonly clientOptions: SetUp['client'];
}

export class Run {
  readonly servers: TestServer | TestEnsemble;
  readonly clock: SeededClock;
  readonly record: RunRecord;
  readonly actors: readonly [Actor, Actor];
  /** Also those of the aftermath. */
  readonly everyActor: Actor[] = [];
  /** Wiped servers get a new one. */
  operator: Client;
  /** Undefined if the servers have started empty. */
  readonly age: Age | undefined;
  /** True if the libraries run with the small limits of sizes.ts. */
  readonly isSmall: boolean;
  readonly clientOptions: SetUp['client'];
  readonly backups = new Backups(this);
  /** The files that a server has after a restart with `wipe`. */
  readonly newDisk: Record<string, Uint8Array>;
  /** Each resolves when the servers and the network have recovered from an event. */
  readonly recoveries: Promise<unknown>[] = [];
  /** The await after which no event lands. */
  calmAt = Infinity;
  /** False while the servers are down or read-only. */
  isServing = true;
  /** False once the operator deletes a persistent node or takes the data back, which voids the rules about stored data. */
  hasAllData = true;
  /** Grows when the servers are wiped, and zxids start again. */
  history = 0;
  /** True once a random event has landed. */
  hasHadEvent = false;
  hasHadAftermath = false;
  /** Defined if the run plays only a named race. */
  variants: Variants | undefined;
  #picks = 0;
  readonly #historyOfSession = new Map<bigint | undefined, number>();

  private constructor({ servers, clock, age, isSmall, newDisk, clientOptions }: Start) {
    this.clientOptions = clientOptions;
    this.servers = servers;
    this.clock = clock;
    this.record = new RunRecord(clock);
    this.age = age;
    this.isSmall = isSmall;
    this.newDisk = newDisk;
    if (age !== undefined) this.record.log(`the servers start with ${age.text}`);
    if (isSmall) this.record.log('the libraries have small limits');
    servers.on((event) => {
      if (event.type === 'connected') this.#historyOfSession.set(event.session, this.history);
    });
    this.actors = [this.#newProcess('a'), this.#newProcess('b')];
    this.operator = this.newOperator();
  }

  static async start(scenario: string, seed: number, setUp: Scenario['setUp'], need?: Need): Promise<Run> {
    const clock = new SeededClock(new Random(seed));
    const isEnsemble = clock.random() < ensembleShare || need === 'ensemble';
    const start = isEnsemble ? startEnsembleOn : startServerOn;
    const random = new Random(seed ^ 0x5bd1e995);
    const isSmall = random.chance(smallShare) || need === 'small limits';
    setSizes(isSmall);
    const age = random.chance(agedShare) ? drawAge(scenario, random, isEnsemble) : undefined;
    const newDisk = { ...age?.files };
    const own = setUp?.(random, isSmall);
    const config = {
      tickTime: 2000,
      initLimit: 10,
      syncLimit: 5,
      ...(isEnsemble && { 'readonlymode.enabled': true }),
      ...own?.config,
    };
    const clientOptions = { readOnly: random.pick(['allow', 'allow', 'allow', 'refuse'] as const), ...own?.client };
    if (need === 'ensemble') clientOptions.readOnly = 'allow';
    const servers = await start({ ...platform, initialFiles: newDisk }, { clock, config, leaks: 'ignore' });
    return new Run({ servers, clock, age, isSmall, newDisk, clientOptions });
  }

  /** Empty for a standalone server. */
  get members(): readonly TestMember[] {
    return 'members' in this.servers ? this.servers.members : [];
  }

  /** The history that an actor knows. It lags behind `history` until the actor's session is lost. */
  historyOf({ zk }: Actor): number {
    return this.#historyOfSession.get(zk.session?.id) ?? this.history;
  }

  #newProcess(name: string): Actor {
    const clock = new ProcessClock(this.clock);
    const network = new Network(this.servers.clientOptions.transport!, this.clock);
    const zk = this.servers.createClient({ ...this.clientOptions, sessionTimeout, transport: network, clock });
    zk.on('state', (state) => this.record.log(`${name} is ${state}`));
    const actor = new Actor({ name, zk, network, clock }, this.record);
    this.everyActor.push(actor);
    return actor;
  }

  newOperator(): Client {
    const auth = [{ scheme: 'digest', id: 'operator:secret' }];
    return this.servers.createClient({ sessionTimeout: 120_000, callTimeout: Infinity, auth });
  }

  pick<const T extends readonly unknown[]>(...choices: T): T[number] {
    const drawn = Math.floor(this.clock.random() * choices.length);
    return choices[this.variants?.choose(this.#picks++, choices.length, drawn) ?? drawn];
  }

  had(...kinds: readonly EventKind[]): boolean {
    return this.actors.some((actor) => actor.had(...kinds));
  }

  /** True while no actor has met an event, random or staged, so that times and counts are exact. */
  get isQuiet(): boolean {
    return this.actors.every((actor) => actor.isQuiet);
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
    this.record.requests.length = 0;
  }

  /** Ends the events, and waits until the requests that they have held back are applied. */
  async calm(): Promise<void> {
    this.calmAt = Math.min(this.calmAt, this.record.awaits);
    this.servers.faults.clear();
    for (const recovery of this.recoveries) await recovery;
    await this.clock.sleep(20);
  }

  /** Returns a function that makes an instance of a recipe for each process, and keeps it for the aftermath. */
  instances<T>(make: (actor: Actor) => T): (actor: Actor) => T {
    const made = new Map<Client, T>();
    return (actor) => {
      if (!made.has(actor.zk)) made.set(actor.zk, make(actor));
      return made.get(actor.zk)!;
    };
  }

  /**
   * Ends the events, and calls `use` for each process that has not closed its client, and then for a new one. These
   * actors have met no event, so nothing excuses an error.
   */
  async aftermath(use?: (actor: Actor) => Promise<unknown>): Promise<void> {
    this.hasHadAftermath = true;
    await this.calm();
    await this.eventually(() => this.#hasOnlyLiveSessions(), 'every client has one writable session again');
    // A cleanup that was throttled is still in its backoff, and the operator may still have a session that is gone.
    if (this.had('throttling')) await this.clock.sleep(1100);
    if (this.had('restored backup')) await this.operate((zk) => zk.sync('/'));
    this.record.log('AFTERMATH');
    for (const former of [...this.actors.filter(({ zk }) => zk.state !== 'closed'), undefined]) {
      const actor = former === undefined ? this.#newProcess('c') : new Actor(former, this.record, former);
      if (former !== undefined) this.everyActor.push(actor);
      const rule = `${former === undefined ? 'a new' : 'an old'} process can use the recipe afterwards`;
      const cancel = this.clock.after(aftermathMsMax, () => this.check(false, rule));
      // Without an offline queue, a call would fail.
      if (actor.zk.state === 'connecting') await actor.zk.connect();
      await use?.(actor);
      cancel();
    }
  }

  #hasOnlyLiveSessions(): boolean {
    const clients = this.actors.map(({ zk }) => zk).filter(({ state }) => state !== 'closed');
    // The operator's sessions are longer, and own no node.
    const sessions = this.servers.sessions().filter(({ timeoutMs }) => timeoutMs === sessionTimeout);
    const isLive = (zk: Client): boolean =>
      zk.state === 'connected' && sessions.some(({ id }) => id === zk.session?.id);
    return clients.every(isLive) && sessions.length === clients.length;
  }

  expire(session: bigint | undefined): void {
    const open = this.isServing ? this.servers.sessions().find(({ id }) => id === session) : undefined;
    if (open === undefined) return;
    try {
      this.servers.expireSession(open.id);
    } catch (error) {
      // A session that has just timed out is still listed.
      this.record.log(String(error));
    }
  }

  /** A node that its owner may not delete blocks the others until its session ends. */
  expireLater(actor: Actor, session: bigint): void {
    const expiring = async (): Promise<void> => {
      await this.clock.sleep(sessionTimeout);
      await this.eventually(() => true, 'the servers return');
      actor.meet('expiry');
      this.expire(session);
    };
    this.recoveries.push(expiring());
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
