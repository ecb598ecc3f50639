// Finds deleted nodes. Clients delete a subtree node by node, so a recursive delete is recognized by its shape: one
// session deletes the children and then their parent, without a long pause or another write in between.

import { parentPath } from '@corral/protocol';
import type { Archive } from './archive.ts';
import type { Revision, TxnInfo } from './nodes.ts';
import type { Listener } from './past-tree.ts';
import { replay, startsBackward } from './replay.ts';
import type { Gap } from './replay.ts';
import { subtreeScope } from './scope.ts';

interface Deletion {
  readonly path: string;
  /** The transaction that deleted `path` itself. */
  readonly txn: TxnInfo;
  /** The zxid before the first of the nodes was deleted. */
  readonly previous: number;
  readonly nodes: number;
}

interface Search extends Pick<Listener, 'shows'> {
  readonly path: string;
  /** Finds only the last deletion of `path` itself, even if the node exists again. */
  readonly exact?: boolean;
  readonly after?: number | undefined;
  readonly limit: number;
  /** Once it returns true, the search settles for the deletions that it has found, if there are any. */
  readonly isLate?: () => boolean;
}

/** The longest pause within a recursive delete. */
const pauseMs = 10_000;
/** Memory limit of the listed deletions: the characters of their paths, plus `entryWeight` each. */
const weightMax = 32 << 20;
const entryWeight = 300;

/** Deleted children of one parent node, all deleted by the same session. */
interface Siblings {
  previous: number;
  nodes: number;
  /** True once the parent is deleted too: its deletion is then listed instead of its children's. */
  isCovered: boolean;
}

/** Consecutive deletes of one session below one top-level node. */
interface Run {
  readonly began: number;
  time: number;
  readonly byParent: Map<string, Siblings>;
}

interface Entry extends Deletion {
  readonly siblings: Siblings;
  readonly runBegan: number;
}

class DeletionFinder {
  readonly #search: Search;
  readonly #runs = new Map<string, Run>();
  /** The deletions found so far, by path, oldest first. */
  readonly #entries = new Map<string, Entry>();
  #weight = 0;
  #sweptAt = 0;
  #deletedAt = -Infinity;
  hasDropped = false;

  constructor(search: Search) {
    this.#search = search;
  }

  get newestFirst(): Entry[] {
    return [...this.#entries.values()].filter(({ siblings }) => !siblings.isCovered).reverse();
  }

  /** A setData needs replaying only shortly after a delete, where it shows that a recursive delete has ended. */
  readonly wantsSetData = (time: number): boolean => time - this.#deletedAt <= pauseMs;

  add({ txn, op, path, before, after }: Revision): void {
    const { exact = false, path: top } = this.#search;
    if (op === 'create' && !exact) this.#forget(path);
    if (op === 'setAcl' || (before ?? after)?.kind === 'ephemeral') return;
    const key = `${txn.session}/${path.split('/', 2)[1]}`;
    if (op !== 'delete') return void this.#runs.delete(key);
    const { byParent, began } = this.#runOf(key, txn.time);
    const children = byParent.get(path) ?? { previous: txn.previous, nodes: 0, isCovered: false };
    const siblings = byParent.get(parentPath(path)) ?? { previous: txn.previous, nodes: 0, isCovered: false };
    const [previous, nodes] = [children.previous, children.nodes + 1];
    children.isCovered = true;
    siblings.previous = Math.min(siblings.previous, previous);
    siblings.nodes += nodes;
    byParent.set(parentPath(path), siblings).delete(path);
    if (!exact || path === top) this.#remember({ path, txn, previous, nodes, siblings, runBegan: began });
  }

  #runOf(key: string, time: number): Run {
    if (time - this.#sweptAt > pauseMs) {
      for (const [other, run] of this.#runs) if (time - run.time > pauseMs) this.#runs.delete(other);
      this.#sweptAt = time;
    }
    let run = this.#runs.get(key);
    if (run === undefined || time - run.time > pauseMs)
      this.#runs.set(key, (run = { began: time, time, byParent: new Map() }));
    run.time = this.#deletedAt = time;
    return run;
  }

  #remember(entry: Entry): void {
    this.#forget(entry.path);
    this.#entries.set(entry.path, entry);
    this.#weight += entryWeight + entry.path.length;
    if (this.#weight <= weightMax) return;
    this.hasDropped = true;
    for (const path of this.#entries.keys()) {
      if (this.#weight < 0.9 * weightMax) break;
      this.#forget(path);
    }
  }

  #forget(path: string): void {
    if (this.#entries.delete(path)) this.#weight -= entryWeight + path.length;
  }
}

interface Deletions {
  readonly deletions: readonly Deletion[];
  /** True if there may be older deletions than those listed. */
  readonly truncated: boolean;
  readonly gaps: readonly Gap[];
}

/** The deletions at or below a path, newest first, except of ephemeral nodes and of nodes that exist again. */
export async function findDeletions(archive: Archive, search: Search): Promise<Deletions> {
  const { path, limit, shows, after: since = -1 } = search;
  const [scope, upTo] = [{ ...subtreeScope(path, Infinity), omitsData: true }, archive.lastZxid];
  let result: Deletions = { deletions: [], truncated: false, gaps: [] };
  for (const after of startsBackward(archive, { after: undefined, upTo })) {
    const finder = new DeletionFinder(search);
    const listener: Listener = { shows, wantsSetData: finder.wantsSetData, changed: (one) => finder.add(one) };
    const gaps = await replay(archive, scope, { after, upTo }, listener);
    const found = finder.newestFirst.filter(({ txn }) => txn.zxid > since);
    const [deletions, isAll] = [found.slice(0, limit), (after ?? -1) <= since];
    const truncated = !isAll || found.length > limit || finder.hasDropped;
    result = { deletions, truncated, gaps: gaps.filter((gap) => gap.upTo > since) };
    // A recursive delete that was first seen right after the snapshot may have begun before it.
    const startTime = archive.snapshots.find(({ zxid }) => zxid === after)?.time ?? -Infinity;
    if (deletions.some(({ runBegan }) => runBegan <= startTime + pauseMs)) continue;
    if (isAll || found.length >= limit || (found.length > 0 && search.isLate?.() === true)) break;
  }
  return result;
}
