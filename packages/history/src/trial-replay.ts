// The last evidence for a lost end of an epoch, whose writes later ones may have overwritten in every snapshot. A tree
// digest is a sum over the nodes, so the first transaction of the next epoch must change it by as much in a replay of
// only its own nodes as in the log.

import { treeDigestVersion } from '@corral/core/storage';
import type { TxnDigest, TxnRecord } from '@corral/core';
import { parentPath } from '@corral/protocol';
import { HistoryError } from './archive.ts';
import type { Archive } from './archive.ts';
import { writesOf } from './nodes.ts';
import { treeAt } from './replay.ts';
import { familyScope } from './scope.ts';

const memoryMax = 64 << 20;

/** True if `next` cannot directly follow the zxid `last`, whose digest is `before`. False if it can, or if unknown. */
export async function failsTrial(
  archive: Archive,
  last: number,
  before: TxnDigest | undefined,
  next: TxnRecord,
): Promise<boolean> {
  const { txn, digest } = next;
  if (txn.kind === 'closeSession' && txn.paths === null) return false;
  const writes = txn.kind === 'closeSession' ? txn.paths!.map((path) => ({ kind: 'delete', path })) : writesOf(txn);
  const paths = writes.flatMap(({ kind, path }) =>
    kind === 'create' || kind === 'delete' ? [path, parentPath(path)] : [path],
  );
  let change = 0n;
  try {
    if (paths.length > 0) {
      // The archive ends at `last`, or loading a snapshot of ZooKeeper 3.5 would come back to this question.
      const snapshots = archive.snapshots.filter(({ zxid }) => zxid <= last);
      const earlier = { ...archive, snapshots, lastZxid: last, memoryMax: Math.min(memoryMax, archive.memoryMax) };
      const scope = { ...familyScope(new Set(paths)), omitsAcls: true };
      // This proof has the turn, so those of earlier epochs must not wait for one.
      const past = await treeAt({ ...earlier, proofs: undefined }, scope, last);
      const start = past.tree.digest.value;
      if (past.mayBeAhead) return false;
      if (!past.apply(next, last)) return true;
      change = past.tree.digest.value - start;
    }
  } catch (error) {
    if (error instanceof HistoryError) return false;
    throw error;
  }
  if (before?.version !== treeDigestVersion || digest?.version !== treeDigestVersion) return false;
  return BigInt.asUintN(64, before.value + change - digest.value) !== 0n;
}
