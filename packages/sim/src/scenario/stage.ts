// The state on which scenario commands act: one cluster, its clients, their requests and outcomes, and the transcript.

import { readTxnPayload } from '@corral/core';
import { SimClient } from '../clients/clients.ts';
import type { ClientOp, Done } from '../clients/clients.ts';
import type { RecipeClient } from '../clients/recipe-client.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { nameOf, sidOfName } from '../base/addresses.ts';
import type { Knobs } from '../knobs/knobs.ts';
import type { MemberSettings } from '../machine/member-machine.ts';
import { memberKindWith } from '../machine/member-machine.ts';
import { PacketLog } from '../wire/packet-log.ts';
import type { Boot } from './boot.ts';
import { ScenarioScheduler } from './scheduler.ts';
import { Transcript } from './transcript.ts';
import type { SentPacket } from './transcript.ts';

/** Thrown when a scenario statement fails, such as an unmet `expect`. The runner adds the line number. */
export class Unmet extends Error {
  override readonly name = 'Unmet';
}

class Interrupted extends Error {}

export interface Asked {
  readonly text: string;
  readonly client: SimClient;
  /** The outcome of the operation's final request; undefined while it is pending. */
  done: Done | undefined;
}

/** Given a reply, returns the next request of an operation that needs several; undefined if it is complete. */
export type FollowUp = (done: Done) => ClientOp | undefined;

/** A write to the simulated external store, with the fencing token of the client's lock. */
export interface StoreWrite {
  readonly client: string;
  readonly token: number;
  readonly isAccepted: boolean;
}

export interface StageOptions {
  readonly knobs: Knobs;
  readonly settings: MemberSettings;
  readonly seed: number;
}

/** Default timeout of waiting statements, in simulated time. */
export const waitMsMax = 30_000;

export class Stage {
  readonly cluster: Cluster;
  readonly transcript: Transcript;
  readonly pace = new ScenarioScheduler();
  readonly clients = new Map<string, SimClient>();
  readonly asked = new Map<string, Asked>();
  /** The requests of each client, in order. */
  readonly requests = new Map<SimClient, Asked[]>();
  /** The clients that have used the lock's queue or the work queue. */
  readonly recipes = new Map<SimClient, RecipeClient>();
  readonly #unanswered = new Map<ClientOp, readonly [Asked, FollowUp | undefined]>();
  /** Writes to a simulated external store, which refuses fencing tokens lower than one that it has seen. */
  readonly store: StoreWrite[] = [];
  /** Paths used by an earlier `put`, for which the next `put` sends setData instead of create. */
  readonly made = new Set<string>();
  readonly #roles = new Map<number, string>();
  /** Packet index set by the `mark` statement. `expect X->Y` ignores earlier packets. */
  mark = 0;
  /** Number of times a server crashed at a scheduled disk operation (a crash point). */
  crashes = 0;

  constructor({ knobs, settings, seed }: StageOptions) {
    this.cluster = new Cluster({
      kind: memberKindWith(settings),
      seed,
      knobs,
      scheduler: () => this.pace,
    });
    // Make simultaneous events run in a fixed order, so that replaying a statement as `step N` gives the same run.
    this.cluster.queue.breakTies();
    this.transcript = new Transcript(this.cluster.auditor.wire, this.cluster.queue, (sid) =>
      this.cluster.nodes.has(sid),
    );
    this.cluster.network.watcher = this.transcript;
    for (const sid of this.cluster.nodes.keys()) this.#roles.set(sid, 'down');
    this.cluster.hooks.push(() => this.#look());
  }

  // Methods that look up the scenario's servers.

  node(name: string): SimNode {
    const node = this.cluster.nodes.get(sidOfName(name));
    if (node === undefined) throw new Unmet(`there is no server ${name} in this scenario`);
    return node;
  }

  nodes(names: string): SimNode[] {
    if (names === 'all') return this.cluster.members;
    return (names.match(/[A-Z]/g) ?? []).map((name) => this.node(name));
  }

  /** Adds each change of a server's role to the transcript. */
  #look(): void {
    for (const node of this.cluster.nodes.values()) {
      const role = roleOf(node);
      const before = this.#roles.get(node.sid);
      if (role === before) continue;
      this.#roles.set(node.sid, role);
      if (role === 'down') {
        if (node.ending?.reason.startsWith('after ')) this.crashes++;
        this.transcript.log(`${node.name} ${endingOf(node)}`);
      } else this.transcript.log(`${node.name} ${role}`);
    }
  }

  start(node: SimNode): void {
    if (node.state === 'up') return;
    this.#roles.set(node.sid, 'looks for a leader');
    if (node.start()) this.#logStart(node);
    else this.#roles.set(node.sid, 'up');
    this.#look();
  }

  #logStart(node: SimNode): void {
    const { acceptedEpoch, currentEpoch } = this.cluster.auditor.ghost.server(node.sid).history;
    this.transcript.log(`${node.name} starts (accepted epoch ${acceptedEpoch}, current ${currentEpoch})`);
  }

  stop(node: SimNode, how: 'kill' | 'power'): void {
    if (how === 'kill') node.kill();
    else node.power();
    this.#look();
    this.checked();
  }

  // Advancing simulated time.

  run(ms: number): void {
    this.cluster.run(ms);
    this.checked();
  }

  /** Runs until the condition holds. Throws Unmet after `ms`. */
  until(condition: () => boolean, what: () => string, ms = waitMsMax): void {
    const { cluster } = this;
    const isInTime = cluster.runUntil(() => cluster.violation !== undefined || condition(), ms);
    this.checked();
    if (!isInTime) throw new Unmet(`${what()} within ${ms} ms: ${this.describe()}`);
  }

  /** Runs `work`, and aborts it after `events` events. */
  interrupt(events: number, work: () => void): void {
    const { hooks, queue } = this.cluster;
    const last = queue.count + events;
    hooks.push(() => {
      if (queue.count === last) throw new Interrupted();
    });
    try {
      work();
    } catch (error) {
      if (!(error instanceof Interrupted)) throw error;
    } finally {
      hooks.pop();
    }
    this.checked();
  }

  checked(): void {
    if (this.cluster.violation !== undefined) throw this.cluster.violation;
  }

  describe(): string {
    return [...this.cluster.nodes.values()]
      .map((node) => {
        const machine = node.process?.machine;
        if (machine === undefined) return `${node.name} ${endingOf(node)}`;
        const serving = machine.isServing ? 'serving' : 'not serving';
        return `${node.name} ${machine.role}, epoch ${machine.epoch}, ${serving}`;
      })
      .join('; ');
  }

  // The scenario's clients and their requests.

  /** Resolves a session name, `@S` (the default client of server S), or undefined (a client of any server). */
  client(who: string | undefined): SimClient {
    const key = who ?? 'any';
    const known = this.clients.get(key);
    if (known !== undefined) return known;
    if (who?.startsWith('@') !== true && who !== undefined)
      throw new Unmet(`there is no session ${who}: open it with "connect" first`);
    const servers = who === undefined ? [...this.cluster.nodes.keys()] : [this.node(who.slice(1)).sid];
    return this.connect(key, servers, 100 * this.cluster.knobs.tickMs);
  }

  connect(name: string, servers: readonly number[], timeoutMs: number, twin?: SimClient): SimClient {
    const client = new SimClient(this.cluster, this.clients.size + 1, servers, timeoutMs);
    if (twin !== undefined) client.takeSession(twin);
    this.clients.set(name, client);
    this.requests.set(client, []);
    client.answered = (done) => this.#answered(done);
    client.start();
    return client;
  }

  ask(text: string, client: SimClient, op: ClientOp, followUp?: FollowUp): Asked {
    const asked: Asked = { text, client, done: undefined };
    this.asked.set(text, asked);
    this.requests.get(client)!.push(asked);
    this.#unanswered.set(op, [asked, followUp]);
    client.submit(op);
    return asked;
  }

  #answered(done: Done): void {
    const waiting = this.#unanswered.get(done.op);
    if (waiting === undefined) return;
    this.#unanswered.delete(done.op);
    const [asked, followUp] = waiting;
    const next = followUp?.(done);
    if (next === undefined) asked.done = done;
    else {
      this.#unanswered.set(next, waiting);
      asked.client.plan.unshift(next);
    }
  }

  /** The fencing token of the lock that a client got last: the zxid that created its node. It may have lost the lock since. */
  tokenOf(client: SimClient): number | undefined {
    return this.requests.get(client)!.findLast(({ text, done }) => text === 'lock' && done?.outcome === 'ok')?.done
      ?.zxid;
  }

  wait(asked: Asked): Done {
    this.until(
      () => asked.done !== undefined,
      () => `"${asked.text}" is not answered`,
    );
    return asked.done!;
  }

  // Methods that inspect the running scenario.

  /** Records every packet from now on. Call it before the first event. */
  recordPackets(): PacketLog {
    const log = new PacketLog(this.cluster.queue, (place) => this.#nameOf(place));
    this.cluster.network.wiretap = log;
    return log;
  }

  #nameOf(place: number): string {
    if (place > 0) return nameOf(place);
    for (const [name, { id }] of this.clients) if (id === -place) return name;
    return 'client';
  }

  /** Packets of one type between two servers since the last `mark` statement. */
  sent(from: number | undefined, to: number | undefined, name: string): SentPacket[] {
    return this.transcript.packets
      .slice(this.mark)
      .filter((p) => p.name === name && (from ?? p.from) === p.from && (to ?? p.to) === p.to);
  }

  /** Zxids of the proposals that write `value` to `path`; any value matches if it is undefined. */
  zxidsOf(path: string, value: string | undefined): number[] {
    const found: number[] = [];
    for (const { zxid, payload } of this.cluster.auditor.ghost.proposals.values()) {
      const { txn } = readTxnPayload(payload, 0, payload.length);
      if ((txn.kind !== 'create' && txn.kind !== 'setData') || txn.path !== path) continue;
      if (value === undefined || (txn.data !== null && String.fromCharCode(...txn.data) === value)) found.push(zxid);
    }
    return found;
  }

  /** True if a write of `value` to `path` is in the server's durable log or snapshot. */
  isLogged(node: SimNode, path: string, value: string | undefined): boolean {
    const { ghost } = this.cluster.auditor;
    const { history } = ghost.server(node.sid);
    const isInSnapshot = (zxid: number): boolean => zxid <= history.base && ghost.committedHash.has(zxid);
    return this.zxidsOf(path, value).some((zxid) => history.find(zxid) !== undefined || isInSnapshot(zxid));
  }
}

/** Boots a scenario's ensemble. `text` is the statement, for the transcript. */
export function openStage(boot: Boot, text?: string): Stage {
  const stage = new Stage(boot);
  if (text !== undefined) stage.transcript.statement(text);
  if (boot.isStarted) for (const sid of stage.cluster.config.members.keys()) stage.start(stage.cluster.node(sid));
  return stage;
}

function roleOf(node: SimNode): string {
  const machine = node.process?.machine;
  if (machine === undefined) return 'down';
  switch (machine.role) {
    case 'looking':
      return 'looks for a leader';
    case 'leading':
      return machine.isServing ? `leads epoch ${machine.epoch}` : 'is elected';
    case 'following':
      return machine.isServing ? `follows in epoch ${machine.epoch}` : 'has elected a leader';
    case 'observing':
      return machine.isServing ? `observes epoch ${machine.epoch}` : 'has found a leader';
  }
}

function endingOf(node: SimNode): string {
  const { ending } = node;
  if (ending === undefined) return 'is down';
  const reason = ending.reason.split('\n')[0];
  if (ending.kind === 'power') return reason === 'power failed' ? 'loses power' : `loses power ${reason}`;
  if (ending.kind === 'kill' && reason.startsWith('after')) return `is killed ${reason}`;
  return ending.kind === 'kill' ? `is ${reason}` : `halts: ${reason}`;
}
