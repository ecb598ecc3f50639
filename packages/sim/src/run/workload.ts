// The workload of a random run: simple clients, model clients, administrators that reconfigure, and a continuous
// writer.

import { SimClient } from '../clients/clients.ts';
import type { ClientOp, Done } from '../clients/clients.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { ModelWorkload } from '../model/model-workload.ts';
import type { RequestKind } from '../plan/plan.ts';
import type { Random } from '../base/random.ts';
import { drawReconfiguration } from '../clients/reconfigurations.ts';
import type { RunKnobs } from '../plan/run-knobs.ts';

const paths = ['/a', '/b', '/c'] as const;
const writerId = 50;
const administratorId = 90;
/** A stopped client is replaced only while fewer than this number are active. */
const clientsMax = 6;
const writes = new Set<ClientOp['kind']>(['create', 'set', 'delete', 'multi']);

type Draw = (random: Random, value: string) => readonly ClientOp[];
type VisitKind = 'visit' | 'roam' | 'depart' | 'strand' | 'upgrade';

/** Generators for each kind of request. `value` is unique within the run, so it identifies its write. */
const requests: Readonly<Record<Exclude<RequestKind, VisitKind | 'leave' | 'reconfigure' | 'reconfigureTwice'>, Draw>> =
  {
    create: (random, value) => [{ kind: 'create', path: random.pick(paths), value }],
    set: (random, value) => [{ kind: 'set', path: random.pick(paths), value }],
    delete: (random) => [{ kind: 'delete', path: random.pick(paths) }],
    get: (random) => [{ kind: 'get', path: random.pick(paths) }],
    sync: (random) => [{ kind: 'sync', path: random.pick(paths) }],
    syncedGet: (random) => syncThenRead(random.pick(paths)),
    ephemeral: (_random, value) => [{ kind: 'create', path: `/e${value.replace(/^\.+/, '')}`, value, ephemeral: true }],
    sequential: (_random, value) => [{ kind: 'create', path: '/s-', value, sequential: true }],
    multi: (_random, value) => [{ kind: 'multi', path: `/m${value.replace(/^\.+/, '')}`, value }],
    close: () => [{ kind: 'close', path: '/' }],
  };

const syncThenRead = (path: string): ClientOp[] => [
  { kind: 'sync', path },
  { kind: 'get', path },
];

export class Workload {
  readonly clients: SimClient[] = [];
  readonly modelWorkload: ModelWorkload;
  /** Timeout of every session of this run. */
  readonly sessionMs: number;
  readonly #cluster: Cluster;
  readonly #knobs: RunKnobs;
  readonly #random: Random;
  readonly #administrators: SimClient[] = [];
  readonly #writer: SimClient | undefined;
  #isResting = false;
  #written = 0;
  #echoesPending = 0;
  /** Number of leaders established so far. */
  #leaders = 0;

  constructor(cluster: Cluster, knobs: RunKnobs, random: Random) {
    this.#cluster = cluster;
    this.#knobs = knobs;
    this.#random = random;
    this.sessionMs = knobs.sessionTicks * knobs.tickMs;
    this.modelWorkload = new ModelWorkload(cluster, random.stream('visits'), this.sessionMs, knobs.visitors);
    for (let id = 1; id <= knobs.clients; id++) this.addClient(id);
    if (knobs.writer > 0) this.#writer = this.#startWriter();
  }

  /** The simple clients, administrators and continuous writer; excludes the model clients. */
  get everyClient(): SimClient[] {
    return [...this.clients, ...this.#administrators, ...(this.#writer ? [this.#writer] : [])];
  }

  get isConnected(): boolean {
    return [...this.everyClient, ...this.modelWorkload.visitors].every((client) => client.isConnected);
  }

  get isIdle(): boolean {
    return this.#echoesPending === 0 && this.everyClient.every(({ isIdle }) => isIdle) && this.modelWorkload.areIdle;
  }

  addClient(id: number, servers = [...this.#cluster.nodes.keys()]): SimClient {
    const client = this.#connect(id, servers);
    this.clients.push(client);
    return client;
  }

  #connect(id: number, servers = [...this.#cluster.nodes.keys()]): SimClient {
    const client = new SimClient(this.#cluster, id, servers, this.sessionMs);
    if (this.#knobs.echoes > 0) client.answered = (done) => this.#echo(client, done);
    client.start();
    return client;
  }

  // Requests from the run's pre-drawn plan of steps.

  /** Runs a workload step and describes it. Returns undefined if the chosen client's queue is full. */
  act(kind: RequestKind, random: Random): string | undefined {
    switch (kind) {
      case 'visit':
      case 'roam':
      case 'depart':
      case 'strand':
      case 'upgrade':
        return this.modelWorkload[kind](random);
      case 'reconfigure':
        return this.#reconfigure(random, 1);
      case 'reconfigureTwice':
        return this.#reconfigure(random, 2);
      case 'leave':
        return this.#leave(random);
      default: {
        const client = this.#working(random.pick(this.clients));
        if (client.isBusy) return undefined;
        const value = `${++this.#written}`.padStart(this.#cluster.knobs.dataBytes, '.');
        const asked = requests[kind](random, value);
        for (const op of asked) client.submit(op);
        return `client ${client.id}: ${asked.map(describeRequest).join(', ')}`;
      }
    }
  }

  /** Returns `client` or, if it has stopped, a new client. At `clientsMax`, returns another active one. */
  #working(client: SimClient): SimClient {
    if (!client.isStopped) return client;
    const working = this.clients.filter(({ isStopped }) => !isStopped);
    return working.length < clientsMax ? this.addClient(this.clients.length + 1) : working[client.id % clientsMax];
  }

  /** Disconnects a client without closing its session, which will expire. */
  #leave(random: Random): string {
    const client = random.pick(this.clients);
    client.stop();
    return `client ${client.id} disconnects without closing its session`;
  }

  /** Starts all potential members, then sends `count` independent reconfigs. */
  #reconfigure(random: Random, count: number): string {
    const cluster = this.#cluster;
    for (const node of cluster.nodes.values()) if (node.starts === 0) node.start();
    while (this.#administrators.length < count)
      this.#administrators.push(this.#connect(administratorId + this.#administrators.length));
    const asked = this.#administrators.slice(0, count).map((administrator) => {
      const op = drawReconfiguration(cluster, random);
      administrator.submit(op);
      return describeRequest(op);
    });
    const [leader] = cluster.leaders;
    // Sometimes partitions the leader, so that only it has the proposal.
    if (leader !== undefined && random.chance(25)) {
      cluster.queue.after(random.below(3 * cluster.knobs.delayMaxMs), () =>
        cluster.network.isolate(leader.sid, 'atOnce'),
      );
      cluster.queue.after(random.between(300, 3000), () => cluster.network.heal());
    }
    return `an administrator: ${asked.join('; another: ')}`;
  }

  // Requests that are triggered by events in the run, not by the pre-drawn plan of steps.

  /** After an acknowledged write, another client syncs and reads, preferably at a lagging server. */
  #echo(client: SimClient, { op, outcome, zxid }: Done): void {
    if (outcome !== 'ok' || !writes.has(op.kind) || !this.#random.chance(this.#knobs.echoes)) return;
    const { ghost } = this.#cluster.auditor;
    const behind = [...ghost.servers.values()].filter((view) => view.servesOn !== undefined && view.applied < zxid);
    if (behind.length > 0 && this.#random.chance(30)) return this.#goBack(client, behind[0].sid);
    const others = this.clients.filter((each) => each !== client && each.isIdle && each.isConnected);
    const other = others.find(({ server }) => ghost.server(server).applied < zxid) ?? others.at(0);
    if (other === undefined && this.clients.length < 3) this.addClient(this.clients.length + 1);
    this.#echoesPending++;
    this.#cluster.queue.after(this.#random.between(1, 5), () => {
      this.#echoesPending--;
      // A write needs no sync to find a node whose creation was acknowledged.
      if (op.kind === 'create' && paths.some((path) => path === op.path) && this.#random.chance(50))
        other?.submit({ kind: 'set', path: op.path, value: `echo ${++this.#written}` });
      else for (const question of syncThenRead('/a')) other?.submit(question);
    });
  }

  /** Moves a client to a server that lacks its last write, and reads there. */
  #goBack(client: SimClient, server: number): void {
    const { queue, nodes } = this.#cluster;
    queue.after(0, () => {
      if (client.isStopped) return;
      client.moveTo(server);
      client.submit({ kind: 'get', path: '/a' });
    });
    queue.after(200, () => (client.servers = [...nodes.keys()]));
  }

  /** After a leader change, one client writes at the new leader. The others sync and read, possibly at the old one. */
  probeNewLeader(): void {
    const { established } = this.#cluster.auditor.ghost;
    if (this.#knobs.newsAsked === 0 || established.size === this.#leaders) return;
    this.#leaders = established.size;
    if (established.size < 2 || this.clients.length > 3) return;
    const readers = [...this.clients];
    const writer = this.addClient(this.clients.length + 1, [[...established.values()].at(-1)!]);
    writer.submit({ kind: 'create', path: `/w${++this.#written}`, value: 'new' });
    const ask = (): void => {
      for (const reader of readers) if (reader.isIdle) for (const op of syncThenRead('/a')) reader.submit(op);
    };
    for (const delay of [30, 60, 120, 240]) this.#cluster.queue.after(delay, ask);
  }

  #startWriter(): SimClient {
    const writer = this.#connect(writerId);
    const write = (): void => {
      if (!this.#isResting) writer.submit({ kind: 'set', path: '/a', value: `written ${++this.#written}` });
    };
    writer.submit({ kind: 'create', path: '/a', value: 'written' });
    const { answered } = writer;
    writer.answered = (done) => {
      answered?.(done);
      write();
    };
    return writer;
  }

  /** Stops the background client that writes continuously. */
  rest(): void {
    this.#isResting = true;
  }

  /** Disconnects the simple clients without closing their sessions. */
  stop(): void {
    for (const client of this.everyClient) client.stop();
  }
}

const describeRequest = (op: ClientOp): string =>
  op.kind === 'reconfig'
    ? `reconfig +[${op.joining}] -[${op.leaving}] =[${op.members}] of version ${op.version?.toString(16) ?? 'any'}`
    : `${op.kind} ${op.path}`;
