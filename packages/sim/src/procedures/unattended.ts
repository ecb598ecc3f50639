// The operator does nothing, while clients keep rewriting one node and a disk or a link is slow or hangs. Many times
// the limits of memory and disk are written, so whatever is unbounded breaks a rule of ../run/bounds.ts.

import { SimClient } from '../clients/clients.ts';
import type { SimNode } from '../cluster/node.ts';
import { usageOf } from '../cluster/storage.ts';
import type { Operator } from './operator.ts';

type Trouble = (operator: Operator, leader: SimNode, learner: SimNode) => void;

const firstId = 210;
const clientCount = 3;
const path = '/load';
const valueBytes = 1500;
/** A log record of such a value is smaller than this. */
const recordBytes = valueBytes + 200;

export function leaveUnattended(operator: Operator): void {
  endure(operator, [hangDisk, hangDisk, slowDownDisks, slowDownLink, slowDownLink, fillDisks]);
}

/** Runs with the usual byte limits, so that no full queue disconnects a learner before it is stale. */
export function leaveBehind(operator: Operator): void {
  endure(operator, [(_operator, _leader, learner) => hangUnderLoad(operator, learner), delayCommits]);
}

function endure(operator: Operator, troubles: readonly Trouble[]): void {
  const { random, servers } = operator;
  operator.write(2);
  const { leader } = operator;
  if (leader === undefined) return;
  // The last server observes. No ACK timeout covers it.
  const learner = random.pick(random.chance(40) ? servers.slice(-1) : servers.filter((node) => node !== leader));
  random.pick(troubles)(operator, leader, learner);
  operator.write(1);
}

/** Writes through `servers`: each client once per round, unless it still waits for a reply. */
function load({ cluster }: Operator, servers: readonly SimNode[], rounds: number, roundMs: number): void {
  const sids = servers.map(({ sid }) => sid);
  const clients = Array.from(
    { length: clientCount },
    (_, index) => new SimClient(cluster, firstId + index, sids, 100 * cluster.knobs.tickMs),
  );
  for (const client of clients) client.start();
  clients[0].submit({ kind: 'create', path, value: '' });
  for (let round = 0; round < rounds; round++) {
    const value = `${round}`.padStart(valueBytes, '.');
    for (const client of clients) if (client.isIdle) client.submit({ kind: 'set', path, value });
    cluster.run(Math.ceil(roundMs));
  }
  for (const client of clients) client.stop();
}

/** Hangs the disk of `node` for longer than it may go on serving. */
export function hangUnderLoad(operator: Operator, node: SimNode): void {
  const { cluster, random, servers } = operator;
  const { syncLimitMs } = cluster.knobs;
  const others = servers.length === 1 ? servers : servers.filter((other) => other !== node);
  cluster.note(`* the disk of ${node.name} hangs`);
  cluster.auditor.ghost.markIfKnown(
    `a disk hangs while ${node.isStandalone ? 'standalone' : node.process?.machine?.role}`,
  );
  node.process?.holdDisk();
  // A burst shows what piles up before the server notices the hang.
  if (random.chance(40)) load(operator, others, 16, syncLimitMs / 20);
  else load(operator, others, 4, syncLimitMs / 2);
  cluster.run(random.pick([0, 4, 4]) * syncLimitMs);
}

const hangDisk: Trouble = (operator, leader, learner) =>
  hangUnderLoad(operator, operator.random.pick([leader, learner]));

/** Invariant 68: disks that are slow, but make progress, cause no election. */
const slowDownDisks: Trouble = (operator, leader) => {
  const { cluster, random, servers } = operator;
  const { syncLimitMs } = cluster.knobs;
  const { ghost } = cluster.auditor;
  const delayMs = Math.floor((syncLimitMs * random.between(5, 40)) / 100);
  const slow = random.pick([servers, servers, [leader], servers.filter((node) => node !== leader)]);
  const { leads } = ghost.server(leader.sid);
  const what = `each disk operation of ${slow.map(({ name }) => name).join(', ')} takes ${delayMs} ms`;
  cluster.note(`* ${what}`);
  for (const node of slow) node.diskDelayMs = delayMs;
  load(operator, servers, 12, syncLimitMs / 2);
  if (ghost.server(leader.sid).leads !== leads)
    ghost.fail(
      68,
      'no election storm',
      `leader ${leader.sid} lost its role while ${what}; syncLimit is ${syncLimitMs} ms`,
    );
};

/** A learner's link is slower than the writes: while it serves, or from before its synchronization. */
const slowDownLink: Trouble = (operator, leader, learner) => {
  const { cluster, random } = operator;
  const { syncLimitMs } = cluster.knobs;
  const isJoining = random.chance(60);
  if (isJoining) {
    learner.kill();
    load(operator, [leader], 3, 20);
  }
  const deliveryMs = Math.ceil(syncLimitMs / 20);
  const bytes = random.pick([150, 400, 1000]);
  cluster.note(`* the link from ${leader.name} to ${learner.name} delivers ${bytes} bytes in ${deliveryMs} ms`);
  cluster.network.narrow(leader.sid, learner.sid, bytes, deliveryMs);
  learner.start();
  if (isJoining) operator.awaitPacket(({ name }) => name === 'ackEpoch', syncLimitMs);
  load(operator, [leader], 20, deliveryMs * (isJoining ? random.between(1, 2) : random.between(4, 12)));
};

/** Invariant 69: snapshots and logs stay within the budget, or within what the retained snapshots need. */
const fillDisks: Trouble = (operator) => {
  const { cluster, random, servers } = operator;
  const { diskBudgetBytes, keepSnapshots } = cluster.knobs;
  for (let left = 2; left > 0; left--) {
    const node = random.pick(servers);
    if (random.chance(30)) node.kill();
    operator.expectService('a restart');
    load(operator, servers, 12, 30);
  }
  operator.expectService('many writes');
  for (const { sid, disk } of servers) {
    const { snapshots, logs } = usageOf(disk);
    const used = [...snapshots, ...logs].reduce((sum, { bytes }) => sum + bytes, 0);
    const intervals = keepSnapshots + 2;
    const retained = intervals * 2 * Math.max(...snapshots.map(({ bytes }) => bytes));
    // Each interval between snapshots may overshoot by three batches.
    const limit = Math.max(diskBudgetBytes, retained) + intervals * 3 * clientCount * recordBytes;
    if (used > limit)
      cluster.auditor.ghost.fail(69, 'bounded disk', `server ${sid} stores ${used} bytes; the limit is ${limit}`);
  }
};

/** A serving learner receives packets often enough to stay connected, but ever later. */
const delayCommits: Trouble = (operator, leader, learner) => {
  const { cluster, random } = operator;
  const deliveryMs = Math.ceil(cluster.knobs.syncLimitMs / random.between(2, 4));
  cluster.note(`* the link from ${leader.name} to ${learner.name} delivers one write in ${deliveryMs} ms`);
  cluster.network.narrow(leader.sid, learner.sid, recordBytes, deliveryMs);
  load(operator, [leader], 16, deliveryMs);
  cluster.run(random.below(16) * deliveryMs);
};
