// Power fails during a group commit of several sectors. The batches of the usual workloads are too small to leave a hole.

import type { Random } from '../base/random.ts';
import { SimClient } from '../clients/clients.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { sectorBytes } from '../disk/sim-file.ts';

const firstId = 2 ** 30;
const writers = 8;

export function tearBatch(cluster: Cluster, node: SimNode, random: Random): string | undefined {
  const { queue, knobs } = cluster;
  if (node.process?.machine?.isServing !== true) return undefined;
  const victims = random.chance(50) ? [node] : cluster.members;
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
  cluster.runUntil(() => connecting.size === 0, knobs.tickMs);
  // While a disk is held, the writes gather in one batch.
  for (const { process, disk } of victims) {
    process?.holdDisk();
    queue.after(6 * knobs.delayMaxMs, () => process?.releaseDisk());
    disk.crashInWrite(3 * sectorBytes);
  }
  for (const client of clients)
    client.submit({ kind: 'create', path: `/torn${client.id}`, value: 'x'.repeat(random.below(sectorBytes)) });
  queue.after(12 * knobs.delayMaxMs, () => clients.forEach((client) => client.stop()));
  return `${victims.map(({ name }) => name).join(', ')} will lose power inside a long write`;
}
