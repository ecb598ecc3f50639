// Finds the ephemeral nodes that were deleted by another session than their owner's.

import { opcodes } from '@corral/protocol';
import { GapError } from './archive.ts';
import type { Archive } from './archive.ts';
import { LogWalk } from './log-walk.ts';
import { replay } from './replay.ts';
import { subtreeScope } from './scope.ts';

export interface LostEphemerals {
  /** For each session that is open at the end of the history: the paths that it still lacks, with their czxids. */
  readonly owners: ReadonlyMap<bigint, ReadonlyMap<string, number>>;
  /** The time of the first delete of any node in the subtree; Infinity if there is none. */
  readonly firstDeleteTime: number;
  /** False if a gap hides some transactions. */
  readonly isComplete: boolean;
}

export async function findLostEphemerals(archive: Archive, top: string, after: number): Promise<LostEphemerals> {
  const owners = new Map<bigint, Map<string, number>>();
  const ownerBefore = new Map<string, bigint>();
  let firstDeleteTime = Infinity;
  const [scope, range] = [
    { ...subtreeScope(top, Infinity), omitsData: true },
    { after, upTo: archive.lastZxid },
  ];
  const gaps = await replay(archive, scope, range, {
    shows(path, { tree }) {
      const node = tree.find(path);
      if (node >= 0 && tree.kind(node) === 'ephemeral') ownerBefore.set(path, tree.owner(node));
      return true;
    },
    changed({ txn, op, path, before }) {
      const owner = ownerBefore.get(path);
      ownerBefore.delete(path);
      if (op === 'create') owners.get(txn.session)?.delete(path);
      if (before === undefined || (op !== 'delete' && op !== 'create')) return;
      firstDeleteTime = Math.min(firstDeleteTime, txn.time);
      if (owner !== undefined && owner !== txn.session)
        owners.set(owner, (owners.get(owner) ?? new Map<string, number>()).set(path, before.czxid));
    },
  });
  for (const [owner, nodes] of owners) if (nodes.size === 0) owners.delete(owner);
  const isComplete = (await dropClosed(archive, after, owners)) && gaps.length === 0;
  return { owners, firstDeleteTime, isComplete };
}

/** Removes the sessions that have ended. Returns false if it stopped at a gap. */
async function dropClosed(archive: Archive, after: number, sessions: Map<bigint, unknown>): Promise<boolean> {
  try {
    await new LogWalk(archive, after, archive.lastZxid).run(({ type, view, start }) => {
      if (type === opcodes.closeSession) sessions.delete(view.getBigInt64(start));
      return sessions.size > 0;
    });
    return true;
  } catch (error) {
    if (error instanceof GapError) return false;
    throw error;
  }
}
