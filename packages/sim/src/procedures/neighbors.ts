// The operator does nothing, while one or eight clients of each kind overload the limits that all clients share.
// Nothing fails meanwhile, so every member has a bystander that may lose nothing.

import type { Budgets } from '@corral/core';
import { errorCodes } from '@corral/protocol';
import type { SimNode } from '../cluster/node.ts';
import { rules } from '../ghost/rules.ts';
import type { ModelRequest, Read } from '../model/requests.ts';
import type { Connection } from '../network/pipe.ts';
import { withBystanders } from './bystander.ts';
import type { Operator } from './operator.ts';

/** Connects one offender to `node`. The result is called every `stepMs`, and keeps it busy. */
type Neighbor = (operator: Operator, node: SimNode) => () => void;

const stepMs = 50;
/** A bystander's first round begins within a second, and it waits for two. */
const overloadMs = 3200;
/** The links between members carry about 100 writes a second, so those that may be in flight take a fraction of one. */
const link = { bytes: 1000, ms: 10 };
/** One client exceeds the total of watches, and eight that of replies. A bystander may use 1/128 of the former. */
const totals = { watchTotalBytesMax: 64_000, outputTotalBytesMax: 8000 };
/** A bystander needs less than half of each. */
const budgets: readonly Budgets[] = [
  { mode: 'delay', perAddress: 10, perIdentity: 0 },
  { mode: 'delay', perAddress: 0, perIdentity: 10, bytesPerIdentity: 2000 },
];
/** Above the size from which replies share a value. */
const value = '.'.repeat(600);
const writerSessionMs = 8000;
const [bulk, wide] = ['/bulk', '/wide'];
const names = Array.from({ length: 12 }, (_, index) => `${wide}/child-${index}`);

const create = (path: string, text = ''): ModelRequest => ({ kind: 'create', path, value: text, mode: 'persistent' });
const set = (path: string, text: string): ModelRequest => ({ kind: 'set', path, value: text, version: -1 });
const get = (path: string): Read => ({ kind: 'get', path, watch: false });
const list = (path: string): Read => ({ kind: 'children', path, watch: false });

export function admitNeighbors(operator: Operator): void {
  const { cluster, random, servers } = operator;
  operator.expectService('the first start');
  const { leader } = operator;
  if (leader === undefined) return;
  operator.connect().ask(create(bulk, value), create(wide), ...names.map((name) => create(name)));
  operator.settle();
  const learners = servers.filter((node) => node !== leader);
  operator.tune({ ...totals, outstandingMax: random.pick([2, 4, 16]) });
  if (random.chance(30)) operator.tune({ throttle: { budgets: random.pick(budgets) } });
  withBystanders(operator, servers, () => {
    // A learner on a slower link than the quorum's would fall behind without limit, and its clients with it. An
    // observer on a faster one replaces each committed write at once, so the leader always has many in flight.
    const far = random.chance(70) ? learners.filter(({ sid }) => cluster.voters.includes(sid)) : learners;
    for (const { sid } of far) {
      cluster.network.narrow(leader.sid, sid, link.bytes, link.ms);
      cluster.network.narrow(sid, leader.sid, link.bytes, link.ms);
    }
    const places = (): SimNode[] => random.pick([[leader], learners, servers, [random.pick(learners)]]);
    const steps = random
      .shuffle(Object.entries(neighbors))
      .slice(0, random.between(1, 3))
      .flatMap(([kind, neighbor]) => {
        const [nodes, count] = [places(), random.pick([1, 8, 8])];
        cluster.note(`* neighbors: ${count} that ${kind}, on ${nodes.map(({ name }) => name).join(', ')}`);
        cluster.auditor.ghost.markIfKnown(`neighbors ${kind}`);
        return Array.from({ length: count }, (_, index) => neighbor(operator, nodes[index % nodes.length]));
      });
    for (let ms = 0; ms < overloadMs; ms += stepMs) {
      for (const step of steps) step();
      cluster.run(stepMs);
    }
  });
  operator.finish();
  operator.stopAll();
  operator.write(1);
}

const writeInBulk: Neighbor = (operator, node) => {
  const client = operator.connect(node, writerSessionMs);
  const since = operator.cluster.queue.now;
  return () => {
    const { auditor, queue } = operator.cluster;
    while (!client.isBusy) client.ask(set(bulk, `${operator.random.below(1000)}${value}`));
    // Writes only ever wait, be it for room or for a budget.
    const { at = since, error = 0 } = client.answers.at(-1) ?? {};
    if (error !== 0 || client.isStopped || queue.now - at > writerSessionMs / 2)
      auditor.ghost.fail(rules.noRequestIsDropped, `${client.user} had its last reply at ${at} ms, with code ${error}`);
  };
};

const leakWatches: Neighbor = (operator, node) => {
  const client = operator.connect(node);
  client.isAudited = false; // the model knows no limit on watches
  let leaked = 0;
  const leak = (): Read => ({ kind: 'exists', path: `/${client.id}-${leaked++}`.padEnd(1000, '-'), watch: true });
  return () => {
    // Once it is refused, it only takes the room that the bystander's events set free.
    const isRefused = client.answers.at(-1)?.error === errorCodes.BadArguments;
    operator.cluster.auditor.ghost.mark('a leak of watches is refused', isRefused);
    if (client.isIdle && (!isRefused || operator.random.chance(10)))
      client.ask(...Array.from({ length: isRefused ? 1 : 8 }, leak));
  };
};

const neverRead: Neighbor = (operator, node) => {
  const { cluster, random } = operator;
  const client = operator.connect(node);
  const many: ModelRequest = { kind: 'multiRead', form: 'zookeeper', parts: Array<Read>(8).fill(get(bulk)) };
  client.connected = () => {
    cluster.network.stall(node.sid, -client.id);
    for (let i = 0; i < 8; i++) client.ask(random.chance(20) ? many : get(bulk));
  };
  // The client itself would learn of it only by reading.
  const isCutOff = ({ dialer, toDialer }: Connection): boolean => dialer === -client.id && toDialer.isEnding;
  return () =>
    cluster.auditor.ghost.mark(
      'a client that does not read is disconnected',
      [...cluster.network.connections.values()].some(isCutOff),
    );
};

/** Lists a wide node over a slow link, and replaces its children. */
const listInALoop: Neighbor = (operator, node) => {
  const { cluster, random } = operator;
  const client = operator.connect(node);
  const both = [get(bulk), { ...list(wide), omitsStat: true }, get(wide)];
  cluster.network.narrow(node.sid, -client.id, 200, stepMs);
  return () => {
    if (!client.isIdle) return;
    const path = random.pick(names);
    const read = random.pick<ModelRequest>([list(wide), { kind: 'multiRead', form: 'zookeeper', parts: both }]);
    client.ask(read, { kind: 'delete', path, version: -1 }, read, create(path), read);
  };
};

/** Queues reads of a short value behind writes that make it long. */
const readGrowingValues: Neighbor = (operator, node) => {
  const { cluster, random } = operator;
  const client = operator.connect(node);
  const path = `/grows${client.id}`;
  const grow = (): ModelRequest => set(path, `${random.below(1000)}${value}`);
  const read = get(path);
  client.ask(create(path));
  cluster.network.narrow(node.sid, -client.id, 500, stepMs);
  return () => {
    if (client.isIdle) client.ask(grow(), read, read, read, grow(), read, set(path, ''));
  };
};

const neighbors: Readonly<Record<string, Neighbor>> = {
  'write in bulk': writeInBulk,
  'leak watches': leakWatches,
  'never read': neverRead,
  'list in a loop': listInALoop,
  'read growing values': readGrowingValues,
};
