// An ensemble in this process. Its members talk over a simulated network, or over sockets.

import type { Client, ClientOptions, ConnectOptions, WithOptionalUuid } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import type { Engine } from '@corral/core';
import type { CoreOptions } from '../machine/machine.ts';
import { PeerNetwork, hostOf } from '../network/peer-network.ts';
import { MemoryServer } from '../servers/memory-server.ts';
import type { TestedServer, World } from '../servers/world.ts';
import { milliseconds } from '../time/time.ts';
import type { Duration } from '../time/time.ts';
import { TestService } from './service.ts';
import { TestMember } from './test-member.ts';
import { testSettings } from './test-server.ts';
import type { ServerOptions } from './test-server.ts';

/** Options of `startEnsemble`. */
export interface EnsembleOptions extends ServerOptions {
  /**
   * Number of voting members.
   * @default 3
   */
  readonly size?: number;
  /**
   * Number of observers.
   * @default 0
   */
  readonly observers?: number;
}

/** A member, or its id. */
export type MemberRef = number | TestMember;

/** The simulated network has no latency, so an election need not wait long for further votes. */
const electionFinalizeMs = 5;
const defaultTimeout: Duration = '30s';

const sidOf = (member: MemberRef): number => (typeof member === 'number' ? member : member.id);
const epochOf = ({ engine }: TestedServer): number => engine?.zab?.local.epochs.current ?? 0;

/** An ensemble inside a test, see `startEnsemble`. */
export class TestEnsemble extends TestService {
  /** All members, ordered by id: `members[0]` is server 1. */
  readonly members: readonly TestMember[];
  /** Simulated network between the members; undefined if they use real sockets. */
  readonly #peers: PeerNetwork | undefined;

  /** @internal */
  constructor(
    world: World,
    servers: readonly TestedServer[],
    peers: PeerNetwork | undefined,
    options: EnsembleOptions,
  ) {
    super(world, options);
    world.servers.push(...servers);
    this.#peers = peers;
    this.members = servers.map((server) => new TestMember(server));
  }

  /** Connection string for clients in other processes. Throws if there are no TCP ports: see `listen`. */
  get connectString(): string {
    const ports = this.world.servers.flatMap(({ port }) => port ?? []);
    if (ports.length > 0) return ports.map((port) => `127.0.0.1:${port}`).join(',');
    throw new Error(
      'this ensemble has no ports: use connect(), or open some with listen() or startEnsemble({ tcp: true })',
    );
  }

  /** Opens a TCP port for clients at every member and returns the connection string. */
  async listen(): Promise<string> {
    await Promise.all(this.world.servers.map((server) => server.listen(this.world.tls)));
    return this.connectString;
  }

  /**
   * Connects a client.
   * @param options `server` restricts the client to some of the members
   */
  override connect(
    options: WithOptionalUuid<ConnectOptions> & {
      readonly chroot?: string;
      readonly server?: MemberRef | readonly MemberRef[];
    } = {},
  ): Promise<Client> {
    const { server, chroot = '', ...rest } = options;
    return this.world.connect(this.#addressOf(server) + chroot, rest);
  }

  /**
   * Creates a client that connects in the background.
   * @param options `server` restricts the client to some of the members
   */
  override createClient(
    options: WithOptionalUuid<ClientOptions> & {
      readonly chroot?: string;
      readonly server?: MemberRef | readonly MemberRef[];
    } = {},
  ): Client {
    const { server, chroot = '', ...rest } = options;
    return this.world.createClient(this.#addressOf(server) + chroot, rest);
  }

  #addressOf(server: MemberRef | readonly MemberRef[] = this.members): string {
    return [server]
      .flat()
      .map((each: MemberRef) => `${hostOf(this.member(each).id)}:2181`)
      .join(',');
  }

  // Looking up members of the ensemble.

  /** Returns a member by its id. */
  member(member: MemberRef): TestMember {
    const found = this.members.find(({ id }) => id === sidOf(member));
    if (found === undefined) throw new Error(`there is no server ${sidOf(member)} in this ensemble`);
    return found;
  }

  /** The leader. Throws when there is none: see `waitForLeader`. */
  get leader(): TestMember {
    const leader = this.#leader;
    if (leader === undefined) throw new Error('the ensemble has no leader; `await waitForLeader()`');
    return leader;
  }

  /** The current followers. */
  get followers(): TestMember[] {
    return this.members.filter(({ role }) => role === 'following');
  }

  get #leader(): TestMember | undefined {
    const server = this.#leadingServer;
    return server && this.member(server.sid);
  }

  /** A leader that is paused or cut off does not know at once that it has a successor. */
  get #leadingServer(): TestedServer | undefined {
    const leading = this.world.servers.filter(({ role, isServing }) => role === 'leading' && isServing);
    return leading.toSorted((a, b) => epochOf(b) - epochOf(a))[0];
  }

  /**
   * Waits for a leader. Virtual time advances meanwhile.
   * @param options `not` is a member that does not count, such as the former leader; `within` limits the wait, to 30 s by
   * default
   */
  async waitForLeader(options: { readonly not?: MemberRef; readonly within?: Duration } = {}): Promise<TestMember> {
    const { not, within = defaultTimeout } = options;
    const former = not === undefined ? undefined : sidOf(not);
    const isThere = (): boolean => this.#leader !== undefined && this.#leader.id !== former;
    await this.world.time.until(isThere, milliseconds(within), 'a leader');
    return this.leader;
  }

  /** Waits until all running members serve clients and have the same data. Virtual time advances meanwhile. */
  async waitUntilSame(within: Duration = defaultTimeout): Promise<void> {
    const isSame = (): boolean => {
      const up = this.members.filter(({ isUp }) => isUp);
      // Until the first write of an epoch, a deposed leader has the same last zxid as its successor.
      const epochs = new Set(this.world.servers.filter(({ role }) => role !== 'down').map(epochOf));
      return epochs.size === 1 && up.every((each) => each.isServing && each.lastZxid === up[0].lastZxid);
    };
    await this.world.time.until(isSame, milliseconds(within), 'all servers to have the same data');
  }

  /** Returns the member that a client is connected to. */
  serverOf(client: Client | bigint): TestMember | undefined {
    const [found] = this.world.connectionsOf(client);
    return found && this.member(found.server.sid);
  }

  // Partitioning and healing the network.

  /**
   * Partitions the network into groups of members and of clients of this test. Members that are in no group form one
   * together; clients that are in no group reach every member.
   * @example
   * ensemble.partition([[ensemble.leader, zk]]); // the leader and this client, cut off from the others
   */
  partition(groups: readonly (readonly (MemberRef | Client)[])[]): void {
    const isServer = (each: MemberRef | Client): each is MemberRef =>
      typeof each === 'number' || each instanceof TestMember;
    const servers = groups.map((group) => group.filter(isServer).map((each) => this.member(each).id));
    const rest = this.members.map(({ id }) => id).filter((id) => !servers.flat().includes(id));
    if (this.#peers === undefined) throw new Error("a network partition needs storage: 'memory'");
    this.#peers.partition([...servers, rest]);
    this.world.network.heal();
    groups.forEach((group, at) => {
      const others = this.members.map(({ id }) => id).filter((id) => !servers[at].includes(id));
      for (const each of group) if (!isServer(each)) this.world.network.cut(this.world.ownerOf(each), others);
    });
  }

  /** Cuts a member off from the others. Clients still reach it. */
  isolate(member: MemberRef): void {
    this.partition([[member]]);
  }

  /** Cuts a client off from all members, or from some. */
  cutOff(client: Client, from: readonly MemberRef[] = this.members): void {
    this.world.network.cut(this.world.ownerOf(client), from.map(sidOf));
  }

  /** Ends all simulated network partitions. */
  heal(): void {
    this.#peers?.partition([this.members.map(({ id }) => id)]);
    this.world.network.heal();
  }

  /** @internal */
  protected get engine(): Engine {
    const engine = this.#leadingServer?.engine ?? this.world.servers.flatMap((each) => each.engine ?? [])[0];
    if (engine === undefined) throw new Error('cannot inspect the ensemble: every server is down');
    return engine;
  }
}

interface Plan {
  readonly sid: number;
  readonly host: string;
  readonly settings: FlatSettings;
}

/** Ids of servers are 1 to 255. */
const serversMax = 255;

/** Builds the settings of each ensemble member from the addresses of all members. */
export function plansOf(
  { size = 3, observers = 0, config }: EnsembleOptions,
  addresses: readonly string[],
  lineOf: (address: string, role: string) => string,
  clientPorts: readonly number[] = [],
): Plan[] {
  if (addresses.length !== size + observers) throw new Error('each ensemble member needs exactly one address');
  const roleOf = (at: number): string => (at < size ? 'participant' : 'observer');
  const lines = addresses.map((address, at) => [`server.${at + 1}`, lineOf(address, roleOf(at))] as const);
  const common = { ...testSettings, standaloneEnabled: false, ...Object.fromEntries(lines), ...config };
  return addresses.map((_, at) => ({
    sid: at + 1,
    host: hostOf(at + 1),
    settings: {
      ...common,
      peerType: roleOf(at),
      ...(clientPorts[at] !== undefined && { clientPort: clientPorts[at] }),
    },
  }));
}

/** An ensemble with its disks and its network in memory, not yet started. */
export async function ensembleInMemory(world: World, options: EnsembleOptions): Promise<TestEnsemble> {
  const { size = 3, observers = 0, tcp = false } = options;
  const peers = new PeerNetwork(world.time);
  const hosts = Array.from({ length: size + observers }, (_, at) => hostOf(at + 1));
  let plans: readonly Plan[] = [];
  const servers = hosts.map((host, at) => {
    const sid = at + 1;
    const server = new MemoryServer(world, {
      sid,
      host,
      options: (startedAt) => quickElections(world.platform.coreOptions(plans[at].settings, { sid, startedAt })),
      dial: (dial, port, address) => peers.dial(sid, dial, port, address),
      ended: () => peers.ended(sid),
    });
    peers.add(sid, server.machine);
    return server;
  });
  // Open the client ports first, so that the `server.N` lines, which tools read, can name them.
  const ports = tcp ? await Promise.all(servers.map((server) => server.listen(world.tls))) : [];
  const clientOf = (host: string): string => (tcp ? `127.0.0.1:${ports[hosts.indexOf(host)]}` : '2181');
  plans = plansOf(options, hosts, (host, role) => `${host}:2888:3888:${role};${clientOf(host)}`, ports);
  return new TestEnsemble(world, servers, peers, options);
}

const quickElections = ({ replica, ensemble }: CoreOptions): CoreOptions => ({
  replica,
  ensemble: ensemble && { ...ensemble, electionFinalizeMs },
});

/** Throws a RangeError for an invalid number of members. */
export function checkSize({ size = 3, observers = 0 }: EnsembleOptions): void {
  const isCount = Number.isInteger(size) && size >= 1 && Number.isInteger(observers) && observers >= 0;
  if (!isCount || size + observers > serversMax) {
    throw new RangeError(`${size} servers and ${observers} observers: an ensemble has 1 to ${serversMax} members`);
  }
}

/** Starts a new ensemble and waits until all members serve; closes it when that fails. */
export async function launchEnsemble(ensemble: TestEnsemble, { tcp }: EnsembleOptions): Promise<TestEnsemble> {
  try {
    ensemble.heal();
    await Promise.all(ensemble.members.map((member) => member.start()));
    if (tcp === true) await ensemble.listen();
    await ensemble.waitUntilSame();
    return ensemble;
  } catch (error) {
    await ensemble.close();
    throw error;
  }
}
