// Finds the ephemeral nodes that were deleted by another session than their owner's.

import { opcodes } from '@corral/protocol';
import { GapError } from './archive.ts';
import type { Archive } from './archive.ts';
import { LogWalk } from './log-walk.ts';
import type { Revision, Tree } from './nodes.ts';
import { replay } from './replay.ts';
import type { Gap } from './replay.ts';
import { subtreeScope } from './scope.ts';

export interface LostEphemerals {
  /** For each session that is open at the end of the history: the paths that it still lacks, with their czxids. */
  readonly owners: ReadonlyMap<bigint, ReadonlyMap<string, number>>;
  /** The time of the first delete of any node in the subtree; Infinity if there is none. */
  readonly firstDeleteTime: number;
  /** False if a gap hides some transactions. */
  readonly isComplete: boolean;
}

/** Listens to a replay. */
export class EphemeralLog {
  readonly #owners = new Map<bigint, Map<string, number>>();
  readonly #ownerBefore = new Map<string, bigint>();
  #firstDeleteTime = Infinity;

  /** Call it before a node changes. */
  noteOwner(path: string, tree: Tree): void {
    const node = tree.ephemeralCount > 0 ? tree.find(path) : -1;
    if (node >= 0 && tree.kind(node) === 'ephemeral') this.#ownerBefore.set(path, tree.owner(node));
  }

  add({ txn, op, path, before }: Revision): void {
    const [owners, owner] = [this.#owners, this.#ownerBefore.get(path)];
    this.skip(path);
    if (op === 'create') owners.get(txn.session)?.delete(path);
    if (before === undefined || (op !== 'delete' && op !== 'create')) return;
    this.#firstDeleteTime = Math.min(this.#firstDeleteTime, txn.time);
    if (owner !== undefined && owner !== txn.session)
      owners.set(owner, (owners.get(owner) ?? new Map<string, number>()).set(path, before.czxid));
  }

  /** For a change outside the subtree or the range in question. */
  skip(path: string): void {
    this.#ownerBefore.delete(path);
  }

  /** Call it once all changes after the zxid `after` are added. `gaps` are those of the replay. */
  async result(archive: Archive, after: number, gaps: readonly Gap[]): Promise<LostEphemerals> {
    const owners = new Map([...this.#owners].filter(([, nodes]) => nodes.size > 0));
    const isComplete = (await dropClosed(archive, after, owners)) && gaps.every(({ upTo }) => upTo <= after);
    return { owners, firstDeleteTime: this.#firstDeleteTime, isComplete };
  }
}

export async function findLostEphemerals(archive: Archive, top: string, after: number): Promise<LostEphemerals> {
  const log = new EphemeralLog();
  const [scope, range] = [
    { ...subtreeScope(top, Infinity), omitsData: true },
    { after, upTo: archive.lastZxid },
  ];
  const gaps = await replay(archive, scope, range, {
    shows(path, { tree }) {
      log.noteOwner(path, tree);
      return true;
    },
    changed: (revision) => log.add(revision),
  });
  return log.result(archive, after, gaps);
}

/** Removes the sessions that have ended. Returns false if it stopped at a gap. */
async function dropClosed(archive: Archive, after: number, sessions: Map<bigint, unknown>): Promise<boolean> {
  if (sessions.size === 0) return true;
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
