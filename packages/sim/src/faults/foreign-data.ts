// The data of another ensemble: what a member has that was away while all others were begun anew.

import { decodeText } from '@corral/protocol';
import { SimClient } from '../clients/clients.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { dataDir } from '../base/addresses.ts';

const patienceMs = 30_000;

/** Whether every member has the final number of its history on disk. Before that, it cannot tell its own from another. */
export const knowsItsHistory = ({ members }: Cluster): boolean =>
  members.every(({ disk }) => {
    const file = disk.durableNames.get(`${dataDir}/historyId`);
    return file !== undefined && Number(decodeText(file.durable, 0, file.safeSize)) > 0;
  });

/** Puts the disk of a server of the same number, in an ensemble of the same size that has lived on its own, into a server. */
export function bringOldData({ kind, knobs, seed, auditor }: Cluster, node: SimNode, writes: number): void {
  const old = new Cluster({ kind, knobs, seed: seed + 1000 });
  old.startAll();
  const client = new SimClient(old, 1, [node.sid], 100 * knobs.tickMs);
  client.start();
  for (let i = 1; i <= writes; i++) client.submit({ kind: 'create', path: `/old${i}`, value: 'old' });
  if (!old.runUntil(() => client.isIdle && old.isConverged && knowsItsHistory(old), patienceMs))
    throw new Error('the old ensemble does not work');
  old.node(node.sid).power();
  auditor.foreign(node.sid, () => node.disk.takeOver(old.node(node.sid).disk));
}
