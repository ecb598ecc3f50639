// Lock holders with short timeouts, while members are cut off, pause, lag, restart or die. The rules about sessions
// (../sessions) watch every run; this drill leads to the moments at which they can break.

import { knowsLeases } from '../apache/dialects.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import type { Random } from '../base/random.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { outlast, separate } from '../sessions/cut-off.ts';
import { Holders } from '../sessions/holders.ts';
import { Life, answersMsMax, leaseMsMax } from '../sessions/life.ts';
import type { Drill } from './drill.ts';

/** The slack of a deadline: the delays of fast networks and disks, and a late timer on the learner and the leader. */
const slackMs = 160;

const episodes = [
  ...(['cutOff', 'cutOff', 'cutOff', 'depose', 'depose', 'freeze', 'muteClient', 'moveLate'] as const),
  ...(['answerLate', 'loseReport', 'die', 'die', 'electRepeatedly'] as const),
];

export function loseMembers(drill: Drill): void {
  for (let i = 0; i < 2 && drill.leader !== undefined && drill.members.length > 1; i++) {
    const name = drill.random.pick(episodes);
    const episode = new Episode(drill, drill.leader);
    episode[name]();
    episode.holders.stop();
    drill.cluster.auditor.ghost.markIfKnown(`holders: ${name}`);
    drill.heal();
  }
}

class Episode {
  readonly holders: Holders;
  readonly #drill: Drill;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #leader: SimNode;
  /** In random order. */
  readonly #learners: readonly SimNode[];

  constructor(drill: Drill, leader: SimNode) {
    this.#drill = drill;
    this.#cluster = drill.cluster;
    this.#random = drill.random;
    this.#leader = leader;
    this.#learners = drill.random.shuffle(drill.members.filter((node) => node !== leader));
    this.holders = new Holders(drill.cluster, drill.random);
  }

  /** Any member, or a minority that may include the leader. */
  cutOff(): void {
    const { members } = this.#drill;
    const count = members.length >= 5 && this.#random.chance(50) ? 2 : 1;
    const nodes = this.#random.shuffle(members).slice(0, count);
    this.#populate(nodes);
    if (this.#random.chance(30)) this.#handOver();
    this.#note(separate(this.#cluster, this.#random, nodes));
    outlast(this.#cluster, this.holders);
  }

  /** The others elect a leader at once, while the old one and its observers notice nothing. New sessions try them all. */
  depose(): void {
    const { network, auditor, knobs, voters } = this.#cluster;
    const loyal = this.#learners.filter(({ sid }, i) => !voters.includes(sid) || (i === 0 && voters.length >= 5));
    const rebels = this.#learners.filter((node) => !loyal.includes(node));
    this.#populate([this.#leader, ...loyal]);
    for (const { sid } of [this.#leader, ...loyal])
      for (const rebel of rebels) {
        network.cut(sid, rebel.sid);
        network.cut(rebel.sid, sid);
      }
    this.#note(`${this.#leader.name} is cut off, and only the other voters notice`);
    if (this.#random.chance(40)) {
      for (const node of rebels) node.kill();
      for (const node of rebels) node.start();
      for (const { sid } of loyal) if (!knowsLeases(knobs, sid)) network.isolate(sid, 'later');
    } else for (const node of rebels) this.#resetOwnEnd(node);
    const before = auditor.ghost.established.size;
    this.#cluster.runUntil(() => auditor.ghost.established.size > before, knobs.syncLimitMs);
    for (const node of rebels) {
      const newcomer = this.holders.add(node, 'idle');
      this.#cluster.runUntil(() => newcomer.isConnected, knobs.tickMs);
      newcomer.moveTo(this.#random.pick([this.#leader, ...loyal]).sid);
    }
    this.holders.release();
    outlast(this.#cluster, this.holders);
  }

  /** A process wakes with its clients' pings and its leader's last packets in its sockets. */
  freeze(): void {
    const node = this.#random.pick(this.#drill.members);
    this.holders.add(node, 'waits', 2 * this.#cluster.knobs.tickMs);
    this.#populate([node]);
    // With a grant on its way, and with the close stuck behind a backlog, a new lease can come first.
    this.#drill.awaitPacket(
      ({ name, learner }) => name === 'lease' && learner.sid === node.sid,
      this.#cluster.knobs.tickMs,
    );
    if (this.#random.chance(50))
      for (const name of ['proposal', 'inform'] as const) this.#cluster.network.hold(this.#leader.sid, node.sid, name);
    this.#note(`${node.name} pauses`);
    node.pause();
    if (this.#random.chance(30)) outlast(this.#cluster, this.holders);
    else this.#awaitExpiry();
    node.resume();
    this.#cluster.run(this.#cluster.knobs.tickMs);
  }

  /** A client is not heard, but gets events. It is heard again once it has expired, and its member may not know. */
  muteClient(): void {
    const { network, knobs } = this.#cluster;
    const node = this.#random.pick([this.#leader, this.#learners[0]]);
    const mute = this.holders.add(node, this.#random.pick(['watches', 'watches', 'waits'] as const));
    this.holders.add(this.#leader, 'writes', mute.timeoutMs);
    this.holders.settle();
    this.#cluster.run(knobs.tickMs);
    this.#note(`${node.name} does not hear client ${mute.id}`);
    network.cut(-mute.id, node.sid);
    this.#cluster.run(mute.timeoutMs - knobs.tickMs);
    if (node !== this.#leader) node.process?.holdDisk();
    this.#awaitExpiry();
    network.heal();
    this.#cluster.run(knobs.tickMs);
  }

  /** A handshake that its client has abandoned reaches the leader last. Then the client's real member is cut off. */
  moveLate(): void {
    const { network, knobs } = this.#cluster;
    const [abandoned] = this.#learners;
    const home = this.#random.pick([this.#leader, ...this.#learners.slice(1), ...this.#learners.slice(1)]);
    const holder = this.holders.add(home, 'idle');
    this.holders.settle();
    network.hold(abandoned.sid, this.#leader.sid, 'revalidate');
    holder.moveTo(abandoned.sid);
    this.#cluster.run(20);
    holder.moveTo(home.sid);
    this.#cluster.runUntil(() => holder.isConnected, knobs.tickMs);
    this.#note(`${separate(this.#cluster, this.#random, [home])}, and ${abandoned.name} claims its session`);
    network.release();
    outlast(this.#cluster, this.holders);
  }

  /** The leader's consent to a move is delayed, with all that follows on that connection. */
  answerLate(): void {
    const { network, knobs } = this.#cluster;
    const [node] = this.#learners;
    const timeoutMs = 2 * knobs.tickMs;
    const holder = this.holders.add(this.#leader, 'waits', timeoutMs);
    this.holders.settle();
    this.#note(`the handshake of client ${holder.id} at ${node.name} is answered late`);
    network.hold(this.#leader.sid, node.sid, 'revalidate');
    holder.moveTo(node.sid);
    this.#awaitExpiry();
    network.release();
    this.#cluster.run(knobs.tickMs);
  }

  /** A member answers a ping, and loses its link or restarts before it has reported that. The client stays away. */
  loseReport(): void {
    const { network } = this.#cluster;
    const [node] = this.#learners;
    const holder = this.holders.add(node, 'idle', 20 * this.#cluster.knobs.tickMs);
    this.holders.settle();
    this.#cluster.run(Math.floor(holder.timeoutMs / 3) - 50);
    network.cut(node.sid, this.#leader.sid);
    holder.ping();
    this.#cluster.run(20);
    holder.stop();
    this.#note(`a report of ${node.name} is lost`);
    if (this.#random.chance(50)) node.kill();
    this.#drill.disconnect(node);
    this.#drill.heal();
    this.#cluster.run(holder.timeoutMs);
  }

  /** Clients die with their member, right after its report. Others die beside healthy members. */
  die(): void {
    const { knobs, queue, auditor } = this.#cluster;
    const [node] = this.#learners;
    // An election would restart the timeouts.
    if (knobs.counterMax !== plainKnobs.counterMax || !auditor.ghost.hasQuorum(({ sid }) => sid !== node.sid)) return;
    for (const at of [node, ...this.#drill.members]) this.holders.add(at, 'idle');
    if (!this.holders.settle()) return;
    this.#cluster.run(this.#random.below(2 * knobs.tickMs));
    for (const holder of this.holders.all) holder.ping();
    this.#cluster.run(10);
    const life = new Life(this.#cluster, slackMs);
    const { ghost } = auditor;
    const pingedAt = queue.now;
    this.holders.stop();
    this.#drill.awaitPacket(
      (sent) => sent.name === 'ping' && !sent.isFromLeader && sent.learner === ghost.server(node.sid),
      knobs.tickMs,
    );
    this.#note(`${node.name} dies, and so do all lock holders`);
    node[this.#random.pick(['kill', 'power'] as const)]();
    for (const { session, server, timeoutMs } of this.holders.all) {
      // A healthy member reports twice a tick, and deadlines are rounded up to a tick.
      if (server !== node.sid) life.died(session, { since: pingedAt, withinMs: timeoutMs + 1.5 * knobs.tickMs });
      else life.died(session, { since: queue.now, withinMs: timeoutMs + answersMsMax(knobs, server) + knobs.tickMs });
    }
    life.awaitExpiries(2 * this.holders.timeoutMsMax + 4 * knobs.syncLimitMs);
  }

  /** Each new leader restarts the timeouts of dead sessions. One that lasts must expire them. */
  electRepeatedly(): void {
    const { knobs } = this.#cluster;
    this.#populate([]);
    this.holders.stop();
    const life = new Life(this.#cluster, slackMs);
    life.allDied();
    for (let left = 3; left > 0; left--) {
      if (life.awaitExpiries(this.#random.below(this.holders.timeoutMsMax + leaseMsMax(knobs)))) return;
      const { leader } = this.#drill;
      if (leader === undefined) continue;
      this.#note(`${leader.name} stops leading`);
      if (this.#random.chance(50)) leader.process?.handOver(0);
      else this.#drill.disconnect(leader);
    }
    life.awaitExpiries(2 * this.holders.timeoutMsMax + 4 * knobs.syncLimitMs);
  }

  /**
   * Gives each of `nodes` a holder with the shortest timeout and one that has moved there, and the ensemble two more. They
   * may go anywhere once they lose their server.
   */
  #populate(nodes: readonly SimNode[]): void {
    const { holders } = this;
    for (const node of nodes) holders.add(node, undefined, 2 * this.#cluster.knobs.tickMs);
    for (const node of [this.#learners[0], this.#leader]) holders.add(node);
    const movers = nodes.map(() => holders.add(this.#leader));
    holders.settle();
    for (const [i, mover] of movers.entries()) mover.moveTo(nodes[i].sid);
    holders.settle();
    this.holders.release();
    this.#cluster.run(this.#random.below(2 * this.#cluster.knobs.tickMs));
  }

  /** A firewall resets the learner's end of its link to the leader. */
  #resetOwnEnd({ sid }: SimNode): void {
    const { network } = this.#cluster;
    for (const { port, dialer, toDialer } of network.connections.values()) {
      if (port !== 'quorum' || dialer !== sid) continue;
      toDialer.drop();
      toDialer.isEnding = toDialer.isBroken = true;
    }
    network.pumpAll();
  }

  /** The connections survive it. Afterwards, the new leader no longer waits for the leases of the old one. */
  #handOver(): void {
    this.#leader.process?.handOver(0);
    this.#cluster.run(leaseMsMax(this.#cluster.knobs) + this.holders.timeoutMsMax);
  }

  /** Runs until just after the close of the first holder's session is committed. */
  #awaitExpiry(): void {
    const { knobs, queue } = this.#cluster;
    const [{ session, timeoutMs }] = this.holders.all;
    const life = new Life(this.#cluster, Infinity);
    life.died(session, { since: queue.now, withinMs: 0 });
    life.awaitExpiries(timeoutMs + knobs.syncLimitMs + leaseMsMax(knobs) + 2 * knobs.tickMs);
  }

  #note(what: string): void {
    this.#cluster.note(`* ${what}`);
  }
}
