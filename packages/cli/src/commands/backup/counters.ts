// A restore to an earlier point keeps the latest sequence counters, so that no number is issued twice.

import type { RestoredState } from '@corral/core';
import { describeGap, isGap, readForward, readSnapshot, writesOf } from '@corral/history';
import type { Archive } from '@corral/history';
import { decodeText, parentPath } from '@corral/protocol';
import { recordsOf } from '@corral/storage';
import type { IdCounters } from './ids.ts';
import { txnOf } from './source.ts';

/** Raises each counter to the highest that its path has in the rest of the backup. Returns the sum of the increases. */
export async function raiseCounters(
  { tree }: RestoredState,
  archive: Archive,
  ids: IdCounters,
  notify: (text: string) => void,
): Promise<number> {
  let sum = 0;
  const raise = (path: string, counter: number): void => {
    const node = tree.find(path);
    if (node < 0 || counter <= tree.cversion(node)) return;
    sum += counter - tree.cversion(node);
    tree.setCreates(node, counter, tree.pzxid(node));
  };
  for await (const item of readForward(archive, { after: tree.lastZxid, upTo: archive.lastZxid })) {
    if (!isGap(item)) {
      for (const record of recordsOf(item)) {
        const writes = writesOf(txnOf(record).txn);
        for (const write of writes) if (write.kind === 'create') raise(parentPath(write.path), write.parentCversion);
        ids.sawLater(writes);
      }
      continue;
    }
    notify(`warning: the backup has ${describeGap(item)}; sequence numbers from there may be issued again`);
    const next = archive.snapshots.find(({ zxid }) => zxid >= item.upTo);
    if (next === undefined) continue;
    await readSnapshot(next, {
      session: () => undefined,
      acl: () => undefined,
      node: ({ bytes, pathStart, pathEnd, cversion }) => raise(decodeText(bytes, pathStart, pathEnd) || '/', cversion),
    });
  }
  return sum;
}
