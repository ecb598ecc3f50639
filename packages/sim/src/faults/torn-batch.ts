// Power fails during a group commit of several sectors. The batches of the usual workloads are too small to leave a hole.

import type { Random } from '../base/random.ts';
import { SimClient } from '../clients/clients.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { sectorBytes } from '../disk/sim-file.ts';

const firstId = 2 ** 30;
const writers = 8;

export function tearBatch(cluster: Cluster, node: SimNode, random: Random): string {
  const { queue, knobs } = cluster;
  const isServing = (): boolean => node.process?.machine?.isServing === true;
  cluster.runUntil(isServing, knobs.initLimitMs);
  if (!isServing()) return `no batch of ${node.name} is torn: it does not serve`;
  const victims = random.chance(30) ? [node] : cluster.members;
  const id = firstId + writers * random.below(2 ** 24);
  const clients = Array.from(
    { length: writers },
    (_, i) => new SimClient(cluster, id + i, [node.sid], 10 * knobs.tickMs),
  );
  const connecting = new Set(clients);
  for (const client of clients) {
    client.connected = () => void connecting.delete(client);
    client.start();
  }
  cluster.runUntil(() => connecting.size === 0, knobs.initLimitMs);
  // While a disk is held, the writes gather in one batch.
  for (const { process, disk } of victims) {
    process?.holdDisk();
    queue.after(6 * knobs.delayMaxMs, () => process?.releaseDisk());
    disk.crashInWrite(3 * sectorBytes);
  }
  for (const client of clients)
    client.submit({ kind: 'create', path: `/torn${client.id}`, value: 'x'.repeat(random.pick([0, 2 * sectorBytes])) });
  cluster.runUntil(() => victims.every(({ state }) => state !== 'up'), 30 * knobs.delayMaxMs);
  for (const client of clients) client.stop();
  return `a power loss is aimed at a long write of ${victims.map(({ name }) => name).join(', ')}`;
}
