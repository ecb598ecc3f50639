// Reads the present holders and waiters of a recipe. A scan can take minutes, so it only finds the paths.

import type { Match } from '@corral/api';
import { childPath } from '@corral/protocol';
import { api } from '../api/client.ts';
import { nullOn } from '../api/nodes.ts';
import { mayExist } from '../api/find.ts';
import { recognize } from './recognize.ts';
import type { Recipe, RecipeKind } from './recognize.ts';

export interface CurrentRecipe extends Recipe {
  /** The text in the participants' nodes, by path. */
  readonly data: ReadonlyMap<string, string>;
  /** The number of children that were not read. */
  readonly unlisted: number;
}

/** Keeps other children from pushing the holder off the first page. */
const nameFilters: Partial<Record<RecipeKind, string>> = { lock: 'lock', rwLock: '__', election: 'latch-' };
/** The members of a group have no such names, so more children are read. */
const groupChildrenMin = 64;

async function parentsOf({ kind, path }: Recipe, signal: AbortSignal): Promise<string[]> {
  if (kind === 'simpleBarrier') return [];
  if (kind === 'queue') return ['taken', 'producers', 'idle'].map((name) => `${path}/${name}`);
  if (kind === 'semaphore') return [path, `${path}/leases`, `${path}/locks`, `${path}-__lock__`];
  if (kind !== 'barrier') return [path];
  const rounds = (await nullOn(api('GET /tree', { query: { path } }, signal), 'NoNode'))?.children ?? [];
  return [path, ...rounds.filter(({ name }) => /^\d+$/.test(name)).map(({ name }) => `${path}/${name}/m`)];
}

/** Reads the first `count` children of each node that has participants. */
export async function readRecipe(recipe: Recipe, count: number, signal: AbortSignal): Promise<CurrentRecipe> {
  const [nodes, data] = [[] as Match[], new Map<string, string>()];
  const wanted = recipe.kind === 'group' ? Math.max(count, groupChildrenMin) : count;
  const listing = {
    filter: nameFilters[recipe.kind],
    order: 'natural',
    include: 'data',
    limit: Math.min(wanted, 1000),
  } as const;
  let unlisted = 0;
  for (const parent of await parentsOf(recipe, signal)) {
    if (parent !== recipe.path && !(await mayExist(parent, signal))) continue;
    let [cursor, listed] = [undefined as string | undefined, 0];
    do {
      const page = await nullOn(api('GET /tree', { query: { ...listing, path: parent, cursor } }, signal), 'NoNode');
      if (page === null) break;
      // A child that the user may not read has no `kind`, but it keeps its place in the queue.
      for (const { name, stat, content, kind = 'ephemeral' } of page.children) {
        if (kind !== 'ephemeral') continue;
        nodes.push({ path: childPath(parent, name), stat });
        if (content?.encoding === 'utf8' && content.data) data.set(childPath(parent, name), content.data);
      }
      [cursor, listed] = [page.next ?? undefined, listed + page.children.length];
      if (listed >= wanted) unlisted += Math.max(0, page.total - listed);
    } while (cursor !== undefined && listed < wanted);
  }
  return { ...recipe, ...recognize(nodes, [], recipe).find(({ path }) => path === recipe.path), data, unlisted };
}
