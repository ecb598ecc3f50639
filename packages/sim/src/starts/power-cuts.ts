// Cuts the power of servers that run with forceSync=no. They lose acknowledged writes, which most rules forbid, so they
// are an ensemble of their own. Invariant 88: they serve again without an operator, and lose only the latest writes.

import { logFilesIn } from '@corral/core';
import { dataDir } from '../base/addresses.ts';
import type { Random } from '../base/random.ts';
import { SimClient } from '../clients/clients.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { rules } from '../ghost/rules.ts';
import type { Violation } from '../ghost/violation.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { uncheckedCluster } from './disk-states.ts';

const waitMsMax = 60_000;
const writesMax = 12;

/** Returns the first violation. */
export function cutPower(cuts: number, random: Random, note?: (line: string) => void): Violation | undefined {
  const cluster = uncheckedCluster(random.below(2 ** 30), note, {
    ...plainKnobs,
    voters: random.pick([1, 3]),
    snapCount: random.pick([2, 4, 12, 1000]),
    newLogFile: random.pick([0, 0, 10, 30]),
    commitLogCount: random.pick([3, 500, 500]),
  });
  const run = new PowerCuts(cluster, random);
  for (let cut = 1; cut <= cuts && cluster.violation === undefined; cut++) run.round(cut);
  return cluster.violation;
}

const isServing = ({ process }: SimNode): boolean => process?.machine?.isServing === true;
const logsOf = ({ disk }: SimNode): string[] => logFilesIn(disk.list(dataDir)).map(({ name }) => name);

class PowerCuts {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #nodes: readonly SimNode[];
  readonly #written: string[] = [];
  /** The nodes that the last new leader, or a restarted standalone server, has served. */
  #settled: readonly string[] = [];

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#nodes = cluster.members;
    for (const node of this.#nodes) {
      node.forceSync = false;
      node.isStandalone = this.#nodes.length === 1;
    }
    this.#restart();
  }

  round(id: number): void {
    const [random, nodes] = [this.#random, this.#nodes];
    const first = random.pick([...nodes, ...this.#cluster.leaders]);
    // A truncation is the last step before a log is closed.
    if (random.chance(25)) first.disk.crashAfter(random.between(1, 4), 'truncate');
    else if (random.chance(50)) first.disk.crashAfter(random.between(1, 3 * writesMax));
    this.#writeUntil(id, () => first.state === 'off');
    if (random.chance(50)) this.#cluster.runUntil(() => first.process?.isDiskIdle !== false, waitMsMax);
    // The open log may have no durable record yet.
    const finished = logsOf(first).slice(0, -1);
    for (const node of random.chance(60) ? nodes : [first]) node.power();
    this.#restart();
    // A member replaces its logs in a SNAP.
    const lost = first.isStandalone ? finished.find((log) => !logsOf(first).includes(log)) : undefined;
    if (lost !== undefined) this.#fail(`the start after a power cut has removed ${lost}`);
  }

  #writeUntil(id: number, isOver: () => boolean): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const client = new SimClient(cluster, id, [random.pick(this.#nodes).sid], waitMsMax);
    client.start();
    for (let left = random.below(writesMax); left > 0 && !isOver(); left--) {
      const path = `/n${this.#written.length}`;
      this.#written.push(path);
      client.submit({ kind: 'create', path, value: 'x'.repeat(random.pick([1, 1, 300, 1500]) + random.below(100)) });
      cluster.runUntil(() => client.isIdle || isOver(), waitMsMax);
      if (random.chance(10)) this.#writeBack(random.pick(this.#nodes));
    }
    client.stop();
  }

  /** The kernel writes pages back by itself, so a sector may also keep a state between its first and its last. */
  #writeBack(node: SimNode): void {
    node.disk.names.get(`${dataDir}/${logsOf(node).at(-1)}`)?.sync();
  }

  /** A bare quorum comes first, since the member with the longest log could hide what the others have lost. */
  #restart(): void {
    const [cluster, nodes] = [this.#cluster, this.#random.shuffle([...this.#nodes])];
    const hasLeader = cluster.leaders.length > 0;
    for (const started of [nodes.slice(0, 2), nodes]) {
      for (const node of started) {
        node.disk.heal();
        node.start();
      }
      if (!cluster.runUntil(() => started.every(isServing), waitMsMax))
        return this.#fail(`not all of the servers ${started.map(({ sid }) => sid).join(', ')} serve`);
      for (const node of started) this.#checkSettled(node);
    }
    const machine = nodes[0].process?.machine;
    if (!hasLeader) this.#settled = this.#written.filter((path) => machine?.read(path) !== undefined);
  }

  #checkSettled({ sid, process }: SimNode): void {
    const lost = this.#settled.find((path) => process?.machine?.read(path) === undefined);
    if (lost !== undefined) this.#fail(`server ${sid} lacks ${lost}, which had survived an earlier power cut`);
  }

  #fail(facts: string): void {
    this.#cluster.auditor.ghost.fail(rules.powerCut, facts);
  }
}
