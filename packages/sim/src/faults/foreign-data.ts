// Gives a server the data of another ensemble, as if it had been offline while all others were reinitialized.

import { decodeText } from '@corral/protocol';
import { SimClient } from '../clients/clients.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { dataDir } from '../base/addresses.ts';

const waitMsMax = 30_000;

/** Another ensemble's data can be detected only once every member has the final history id on disk. */
export const hasFinalHistoryId = ({ members }: Cluster): boolean =>
  members.every(({ disk }) => {
    const file = disk.durableNames.get(`${dataDir}/historyId`);
    return file !== undefined && Number(decodeText(file.durable, 0, file.safeSize)) > 0;
  });

/** Runs a separate ensemble of the same size, and gives `node` the disk of the server with the same id. */
export function installForeignData({ kind, knobs, seed, auditor }: Cluster, node: SimNode, writes: number): void {
  const old = new Cluster({ kind, knobs, seed: seed + 1000 });
  old.startAll();
  const client = new SimClient(old, 1, [node.sid], 100 * knobs.tickMs);
  client.start();
  for (let i = 1; i <= writes; i++) client.submit({ kind: 'create', path: `/old${i}`, value: 'old' });
  if (!old.runUntil(() => client.isIdle && old.isConverged && hasFinalHistoryId(old), waitMsMax))
    throw new Error('the temporary ensemble that generates foreign data did not converge');
  old.node(node.sid).power();
  auditor.foreign(node.sid, () => node.disk.takeOver(old.node(node.sid).disk));
}
