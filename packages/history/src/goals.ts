// Reads from the history what an undo or a restore has to achieve. plan.ts compares that with the live tree.

import type { Txn } from '@corral/core';
import { timeShare } from '@corral/platform';
import { formatZxid, systemPaths } from '@corral/protocol';
import { HistoryError } from './archive.ts';
import type { Archive } from './archive.ts';
import { raiseCounters } from './counters.ts';
import type { CounterSearch } from './counters.ts';
import { LogWalk } from './log-walk.ts';
import { causeOf, nodeAt, pathsFrom, writesOf } from './nodes.ts';
import type { NodeState, Revision } from './nodes.ts';
import type { PastTree } from './past-tree.ts';
import { replay, treeAt, zxidAt } from './replay.ts';
import { ancestorsOf, isWithin, nodesScope, subtreeScope } from './scope.ts';
import { nodesPerTurn } from './writer/goal.ts';
import type { Goal, Target } from './writer/goal.ts';
import { opsFor } from './writer/plan.ts';

interface Restore {
  readonly path: string;
  readonly at: number;
  readonly extent: 'node' | 'subtree';
  /** Called for each node that is read. Throws to refuse the restore. */
  readonly check?: (path: string, past: PastTree) => void;
}

type PastGoal = Goal & { readonly counters: CounterSearch };

export const isSystemPath = (path: string): boolean => isWithin(path, systemPaths.zookeeper);

export function refuseSystemPath(path: string): void {
  if (isSystemPath(path))
    throw new HistoryError(
      'conflict',
      `${path} belongs to the server and is not restored; use corral quota, corral access or corral cluster reconfig`,
      ['cluster reconfig'],
    );
}

export async function restoreGoal(archive: Archive, { path: top, at, extent, check }: Restore): Promise<PastGoal> {
  refuseSystemPath(top);
  const past = await treeAt(archive, subtreeScope(top, extent === 'node' ? 0 : Infinity), at);
  const targets = new Map<string, Target>();
  for (const path of ancestorsOf(top)) {
    check?.(path, past);
    targets.set(path, { node: nodeAt(past.tree, path), only: 'existence' });
  }
  for (const path of pathsFrom(past.tree, top)) {
    if (isSystemPath(path)) continue;
    check?.(path, past);
    targets.set(path, { node: nodeAt(past.tree, path) });
    if (targets.size % nodesPerTurn === 0) await timeShare.slice('scans');
  }
  // Refuse a zxid or time at which the node did not exist: restoring that state would delete the whole subtree.
  if (!targets.has(top))
    throw new HistoryError('notFound', `${top} did not exist at ${formatZxid(at)}, so there is nothing to restore`);
  const prunes = extent === 'subtree' ? top : undefined;
  return { at, top, targets, prunes, counters: await raiseCounters(archive, targets, at, prunes) };
}

const undone = { setData: 'data', setAcl: 'acl', create: undefined, delete: undefined } as const;

/** The inverse of one transaction, which expects its nodes as the transaction left them. */
export async function undoGoal(archive: Archive, zxid: number): Promise<PastGoal & { readonly revisions: Revision[] }> {
  const { txn, previous } = await txnAt(archive, zxid);
  const refusal = (why: string, ...commands: string[]): Error =>
    new HistoryError('conflict', `cannot undo ${formatZxid(zxid)}: ${why}`, commands);
  if (causeOf(txn) === 'sessionEnd') throw refusal('it ended a session, and ephemeral nodes cannot come back');
  if (causeOf(txn) === 'restore')
    throw refusal(
      `it is itself an undo or restore; corral restore PATH --at ${formatZxid(previous)} returns to the state before it`,
      'restore',
    );
  const paths = new Set(writesOf(txn).map(({ path }) => path));
  paths.forEach(refuseSystemPath);
  const past = await treeAt(archive, nodesScope(paths), previous);
  const targets = new Map<string, Target>();
  for (const path of new Set([...paths].flatMap(ancestorsOf)))
    targets.set(path, { node: nodeAt(past.tree, path), only: 'nothing' });
  const revisions: Revision[] = [];
  await past.advance(zxid, { changed: (revision) => void revisions.push(revision) });
  if (revisions.length === 0) throw refusal('it changed no node');
  const reverted = await revertedSince(archive, revisions);
  for (const { path, op, before, after } of revisions)
    targets.set(path, { node: before, only: undone[op], expected: reverted.get(path) ?? after ?? null });
  return { at: previous, targets, revisions, counters: await raiseCounters(archive, targets, previous) };
}

/** The nodes whose later changes have all been undone, so that they are as the transaction left them. */
async function revertedSince(archive: Archive, revisions: readonly Revision[]): Promise<Map<string, NodeState>> {
  const own = new Map(revisions.map((revision) => [revision.path, revision]));
  const [reverted, overwritten] = [new Map<string, NodeState>(), new Set<string>()];
  const range = { after: revisions[0].txn.zxid, upTo: archive.lastZxid };
  await replay(archive, { ...nodesScope(new Set(own.keys())), omitsAncestorData: true }, range, {
    changed({ txn, op, path, after }) {
      const { op: ownOp, after: left } = own.get(path)!;
      // A setAcl cannot be in a multi, so it has no mark, and only its value counts.
      if (txn.cause === 'restore') overwritten.delete(path);
      else if (op !== 'setAcl' && (op !== 'setData' || ownOp !== 'setAcl')) overwritten.add(path);
      if (after && !overwritten.has(path) && opsFor({ node: left, only: undone[ownOp] }, after).length === 0)
        reverted.set(path, after);
      else reverted.delete(path);
    },
  });
  return reverted;
}

async function txnAt(archive: Archive, zxid: number): Promise<{ txn: Txn; previous: number }> {
  await zxidAt(archive, { zxid });
  const base = archive.snapshots.findLast((snapshot) => snapshot.zxid < zxid);
  const noTxn = new HistoryError('notFound', `${formatZxid(zxid)} is the start of an epoch, not a transaction`);
  if (zxid === 0) throw noTxn;
  if (base === undefined)
    throw new HistoryError('notFound', `the state before ${formatZxid(zxid)} is before the retained history`);
  const walk = new LogWalk(archive, base.zxid, zxid);
  await walk.run(() => true);
  if (walk.zxid !== zxid) throw noTxn;
  return { txn: walk.decode().txn, previous: walk.previous };
}
