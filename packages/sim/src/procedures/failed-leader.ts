// Leaders are cut off with uncommitted writes, and return after the commit log has moved on. Invariants 78 and 79 check
// the synchronization, in which the power often fails.

import type { SimClient } from '../clients/clients.ts';
import type { SimNode } from '../cluster/node.ts';
import type { Operator } from './operator.ts';

export function failLeaders(operator: Operator): void {
  const { cluster, random, servers } = operator;
  operator.write(3);
  for (let round = random.between(1, 3); round > 0; round--) {
    const clients = servers.map((node) => operator.open([node]));
    // In a new epoch the sessions resume without a transaction, so the others will not know the tail's epoch.
    if (random.chance(50)) operator.leader?.kill();
    operator.expectService('an election');
    cluster.runUntil(() => clients.every(({ isConnected }) => isConnected), cluster.knobs.initLimitMs);
    const { leader } = operator;
    if (leader !== undefined) cutOff(operator, leader, clients[servers.indexOf(leader)]);
    for (const client of clients) client.stop();
    if (leader !== undefined) rejoinLater(operator, leader);
  }
}

function cutOff({ cluster, random }: Operator, leader: SimNode, client: SimClient): void {
  cluster.note(`* ${leader.name} is cut off with an uncommitted write`);
  cluster.network.isolate(leader.sid, 'later');
  client.submit({ kind: 'create', path: `/tail${client.id}`, value: 'tail' });
  cluster.run(cluster.knobs.tickMs);
  if (random.chance(50)) leader.kill();
}

function rejoinLater(operator: Operator, failed: SimNode): void {
  const { cluster, random, servers } = operator;
  const { initLimitMs, commitLogCount } = cluster.knobs;
  const others = servers.filter((node) => node !== failed);
  operator.disconnect(failed);
  cluster.runUntil(() => cluster.leaders.some((node) => node !== failed), initLimitMs);
  for (let epochs = random.pick([0, 1, 1, 2]); epochs > 0; epochs--) {
    const writer = operator.startWriting(random.between(1, commitLogCount + 2), others);
    cluster.runUntil(() => writer.isIdle, 2 * initLimitMs);
    if (epochs > 1) random.pick(others).kill();
    for (const node of others) node.start();
  }
  cluster.heal();
  failed.start();
  operator.awaitPacket(({ name, learner }) => learner.sid === failed.sid && name === 'ackEpoch', initLimitMs);
  if (random.chance(50)) failed.disk.crashAfter(random.between(1, 60));
  cluster.runUntil(() => failed.state !== 'up' || operator.leader !== undefined, initLimitMs);
  operator.expectService('the return of a failed leader');
}
