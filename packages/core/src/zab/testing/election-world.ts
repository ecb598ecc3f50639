// Servers that elect, connected by a network in memory: bytes arrive late and in pieces, connections break, all by a
// seed. The phases after an election are faked: a server that can reach the leader follows it, and with a quorum the leader is
// established in a new epoch.

import { parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import { randomOf } from '../../testing/random-history.ts';
import { ElectionMesh } from '../election/mesh.ts';
import { Election } from '../election/election.ts';
import { ElectionNetwork } from './election-network.ts';
import type { End, Place, Surroundings } from './election-network.ts';
import { Quorums } from '../quorum.ts';
import type { Vote } from '../election/vote.ts';

/** A configuration with the voters 1..voters and, after them, observers. */
export function configOf(voters: number, observers = 0, version = 0): EnsembleConfig {
  const lines = Array.from({ length: voters + observers }, (_, i) => memberLine(i + 1, i < voters));
  return parseEnsembleConfig([...lines, `version=${version.toString(16)}`].join('\n'));
}

export const memberLine = (sid: number, isVoter = true): string =>
  `server.${sid}=h${sid}:${2000 + sid}:${3000 + sid}:${isVoter ? 'participant' : 'observer'}`;

/** State that survives a restart. Undefined zxid: wiped, or never written. */
export interface Disk {
  zxid: number | undefined;
  epoch: number;
}

class Server implements Place {
  readonly sid: number;
  readonly disk: Disk;
  quorums: Quorums;
  mesh!: ElectionMesh;
  election!: Election;
  state: 'down' | 'looking' | 'leading' | 'following' | 'observing' = 'down';
  leader: number | undefined;
  isEstablished = false;
  readonly followers = new Set<number>();
  readonly ends = new Map<number, End>();
  readonly notes: string[] = [];
  dials = 0;
  elections = 0;
  life = 0;
  node = 0;

  get isUp(): boolean {
    return this.state !== 'down';
  }

  constructor(sid: number, disk: Disk, config: EnsembleConfig) {
    this.sid = sid;
    this.disk = disk;
    this.quorums = new Quorums(config);
  }
}

export interface WorldOptions {
  readonly config: EnsembleConfig;
  readonly seed?: number;
  readonly delayMs?: number;
  readonly maxMs?: number;
  readonly reconfigEnabled?: boolean;
}

const initLimitMs = 2000;

export class ElectionWorld implements Surroundings {
  now = 0;
  /** Number of election notifications delivered so far. */
  messages = 0;
  readonly servers = new Map<number, Server>();
  readonly random: (below: number) => number;
  readonly #options: WorldOptions;
  readonly #events: { at: number; run: () => void }[] = [];
  readonly network: ElectionNetwork;

  constructor(options: WorldOptions) {
    this.#options = options;
    this.random = randomOf(options.seed ?? 1);
    this.network = new ElectionNetwork(this, this.servers);
  }

  // Starts, crashes and faults.

  /** Starts a server with the given disk, or with its previous one. */
  start(sid: number, disk?: Disk, config = this.#options.config): Server {
    const server = this.servers.get(sid) ?? new Server(sid, { zxid: 0, epoch: 0 }, config);
    if (disk !== undefined) Object.assign(server.disk, disk);
    this.servers.set(sid, server);
    server.life++;
    this.#build(server);
    this.#look(server);
    return server;
  }

  kill(sid: number): void {
    const server = this.at(sid);
    server.state = 'down';
    server.node++;
    server.life++;
    for (const end of [...server.ends.values()]) this.network.close(end);
    server.ends.clear();
    this.#roleLost(sid);
    server.followers.clear();
  }

  cut(a: number, b: number): void {
    this.network.cut(a, b);
    this.#roleLost(a, b);
    this.#roleLost(b, a);
  }

  // Accessors for test assertions.

  at(sid: number): Server {
    return this.servers.get(sid)!;
  }

  /** A summary of the servers' roles, such as `1 follows 3, 2 follows 3, 3 leads`. */
  get story(): string {
    const verbs = { following: 'follows', observing: 'observes', leading: 'leads', looking: 'looks', down: 'is down' };
    return [...this.servers.values()]
      .sort((a, b) => a.sid - b.sid)
      .map(({ sid, state, leader, isEstablished }) => {
        const role = state === 'looking' || state === 'down' || isEstablished ? verbs[state] : `hopes`;
        return role === 'follows' || role === 'observes' ? `${sid} ${role} ${leader}` : `${sid} ${role}`;
      })
      .join(', ');
  }

  /** True if all running servers have the same established leader. */
  get isSettled(): boolean {
    const up = [...this.servers.values()].filter(({ state }) => state !== 'down');
    const leader = this.servers.get(up[0].leader ?? -1);
    return leader?.state === 'leading' && up.every((server) => server.isEstablished && server.leader === leader.sid);
  }

  /** Runs until the condition holds, and returns the elapsed time. */
  until(isTrue: () => boolean, limitMs = 10_000): number {
    const start = this.now;
    while (!isTrue()) {
      if (this.now - start > limitMs || !this.#step())
        throw new Error(`the election did not reach the expected state after ${this.now - start} ms: ${this.story}`);
    }
    return this.now - start;
  }

  run(ms: number): void {
    const end = this.now + ms;
    while (this.#events.length > 0 && this.#events[0].at <= end) this.#step();
    this.now = end;
  }

  /** Opens a connection from a non-member, which can send arbitrary bytes. */
  outsider(to: number): { send(bytes: Uint8Array): void; isOpen(): boolean } {
    return this.network.outsider(this.at(to));
  }

  // The simulated clock and timers.

  after(ms: number, run: () => void): void {
    const at = this.now + ms;
    let index = this.#events.length;
    while (index > 0 && this.#events[index - 1].at > at) index--;
    this.#events.splice(index, 0, { at, run });
  }

  #step(): boolean {
    const event = this.#events.shift();
    if (event === undefined) return false;
    this.now = event.at;
    event.run();
    return true;
  }

  readonly delay = (): number => (this.#options.delayMs ?? 1) * (0.5 + this.random(100) / 100);

  reached(sid: number): void {
    this.#arm(this.at(sid));
  }

  #arm(server: Server): void {
    const at = Math.min(server.election.deadline, server.mesh.deadline);
    const { life } = server;
    if (at === Infinity) return;
    this.after(Math.max(0, at - this.now), () => {
      if (server.life !== life) return;
      if (Math.min(server.election.deadline, server.mesh.deadline) > this.now) return;
      server.election.tick(this.now);
      server.mesh.tick(this.now);
      this.#arm(server);
    });
  }

  // Building and running the simulated servers.

  #build(server: Server): void {
    const { sid } = server;
    const note = (_: string, message: string): void => void server.notes.push(message);
    server.mesh = new ElectionMesh({
      sid,
      quorums: () => server.quorums,
      nextDial: () => ++server.dials,
      dial: (dial, addresses) => this.network.dial(server, dial, addresses),
      message: (from, notification) => {
        this.messages++;
        server.election.receive(from, notification, this.now);
      },
      isLooking: () => server.election.isLooking,
      connected: (other, now) => server.election.connected(other, now),
      random: () => this.random(1000) / 1000,
      note,
    });
    server.election = new Election({
      sid,
      peerType: 'participant',
      minMs: 200,
      maxMs: this.#options.maxMs ?? 60_000,
      finalizeMs: 200,
      quorums: () => server.quorums,
      ownVote: () =>
        server.disk.zxid === undefined ? undefined : { zxid: server.disk.zxid as Zxid, peerEpoch: server.disk.epoch },
      send: (to, notification) => server.mesh.send(to, notification, this.now),
      isConnected: (other) => server.mesh.isConnected(other),
      decided: (vote) => this.#decided(server, vote),
      proof: (other) => server.mesh.proofOf(other),
      newerConfig: (config) => {
        if (this.#options.reconfigEnabled !== true) return false;
        server.quorums = new Quorums(config);
        server.mesh.configured(this.now);
        return true;
      },
      newEnsemble: () => (server.disk.zxid = 0),
      note,
    });
  }

  #look(server: Server): void {
    server.node++;
    const followers = [...server.followers];
    server.state = 'looking';
    server.leader = undefined;
    server.isEstablished = false;
    server.elections++;
    server.mesh.configured(this.now);
    server.election.look(this.now);
    this.#arm(server);
    for (const sid of followers) this.#roleLost(server.sid, sid);
    server.followers.clear();
  }

  #decided(server: Server, { leader }: Vote): void {
    const { sid, quorums } = server;
    server.node++;
    server.leader = leader;
    server.state = leader === sid ? 'leading' : quorums.isVoter(sid) ? 'following' : 'observing';
    server.election.settled(server.state, leader);
    const { node } = server;
    this.after(initLimitMs, () => {
      if (server.node !== node || server.isEstablished) return;
      if (leader !== sid) server.election.didNotLead(leader, true);
      this.#look(server);
    });
    if (leader === sid) this.#establish(server);
    else this.after(this.delay(), () => this.#join(server, node, 0));
  }

  #join(server: Server, node: number, tries: number): void {
    if (server.node !== node) return;
    const leader = this.servers.get(server.leader!);
    const isReachable = leader !== undefined && leader.state !== 'down' && !this.network.isCut(server.sid, leader.sid);
    if (isReachable && leader.state === 'leading') {
      leader.followers.add(server.sid);
      this.#watch(server, leader);
      return this.#establish(leader);
    }
    if (tries < 5) return this.after(20, () => this.#join(server, node, tries + 1));
    server.election.didNotLead(server.leader!, isReachable);
    server.election.left();
    this.after(1, () => {
      if (server.node === node) this.#look(server);
    });
  }

  #establish(leader: Server): void {
    const followers = [...leader.followers].map((sid) => this.at(sid));
    if (!leader.isEstablished) {
      if (!leader.quorums.isQuorum((sid) => sid === leader.sid || leader.followers.has(sid))) return;
      leader.disk.epoch = Math.max(leader.disk.epoch, ...followers.map(({ disk }) => disk.epoch)) + 1;
      leader.isEstablished = true;
      leader.election.established(leader.disk.epoch);
    }
    for (const follower of followers) {
      if (follower.isEstablished) continue;
      const { node } = follower;
      this.after(this.delay(), () => {
        if (follower.node !== node || !leader.isEstablished) return;
        follower.disk.epoch = leader.disk.epoch;
        follower.disk.zxid = leader.disk.zxid;
        follower.isEstablished = true;
        follower.election.established(leader.disk.epoch);
      });
    }
  }

  /** Models the timeout by which a follower detects a lost leader without a closed connection. */
  #watch(follower: Server, leader: Server): void {
    const { node } = follower;
    const leaderTerm = leader.node;
    this.after(50, () => {
      if (follower.node !== node) return void (leader.node === leaderTerm && this.#roleLost(follower.sid, leader.sid));
      if (leader.node === leaderTerm && !this.network.isCut(follower.sid, leader.sid)) this.#watch(follower, leader);
      else this.#look(follower);
    });
  }

  /**
   * Ends the roles of servers that needed server `gone` as their leader or for their quorum; `only` limits this to one
   * server.
   */
  #roleLost(gone: number, only?: number): void {
    for (const server of this.servers.values()) {
      if (server.sid === gone || (only !== undefined && server.sid !== only) || server.state === 'down') continue;
      const { node } = server;
      const hasLostLeader = server.leader === gone && this.at(gone).followers.has(server.sid);
      const hasLostFollower = server.state === 'leading' && server.followers.delete(gone);
      const isOver =
        hasLostLeader ||
        (hasLostFollower && !server.quorums.isQuorum((sid) => sid === server.sid || server.followers.has(sid)));
      if (!isOver) continue;
      server.election.left();
      this.after(this.delay(), () => {
        if (server.node === node) this.#look(server);
      });
      if (hasLostFollower) for (const sid of [...server.followers]) this.#roleLost(server.sid, sid);
    }
  }
}
