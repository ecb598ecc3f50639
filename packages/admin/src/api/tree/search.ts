// Builds one page of znode search results. The cursor is a node index, so the server keeps no state between pages.

import { randomUUID } from 'node:crypto';
import { ProblemError } from '@corral/api';
import type { Match, RouteOutput, RouteRequest, ScanProgress } from '@corral/api';
import type { Pace, Steps } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import { placeOf, relativePath } from '../common/chroot.ts';
import { cursorOf, partsOfCursor } from '../common/values.ts';
import { pageCharactersMax } from './children.ts';
import { dataMatcher, pathMatcher } from './matching.ts';
import type { Tree, TreeReader } from './reader.ts';

type Query = RouteRequest<'GET /search'>['query'];
type Page = RouteOutput<'GET /search'>;

/** Limits the nodes scanned per page, so that the caller sees progress. */
const nodesPerPage = 50_000;

/** Ties a cursor to one tree instance, because node indexes differ between servers and after loading a snapshot. */
const treeNames = new WeakMap<Tree, string>();

function nameOf(tree: Tree): string {
  if (!treeNames.has(tree)) treeNames.set(tree, randomUUID());
  return treeNames.get(tree)!;
}

/** Where a page begins: the node index, and the progress so far. */
function startOf(tree: Tree, cursor: string | undefined): ScanProgress & { readonly index: number } {
  if (cursor === undefined) return { index: 0, scanned: 0 };
  const [scan, index] = partsOfCursor<[string, number]>(cursor, ['', 0]);
  const [, name, scanned, total] = /^(\S+) (\d+) (\d+)$/.exec(scan) ?? [];
  if (name === nameOf(tree)) return { index, scanned: Number(scanned), total: Number(total) };
  throw new ProblemError(
    'Conflict',
    'the search cursor is from another server, or from before a restart; search again',
  );
}

interface StatFields<N> {
  kind(node: N): string;
  owner(node: N): bigint;
  dataLength(node: N): number;
  mtime(node: N): number;
}

/** One predicate for each Stat filter in the query. */
export function conditionsOf<N>(query: Query, tree: StatFields<N>): ((node: N) => boolean)[] {
  const { kind, minBytes, modifiedAfter, modifiedBefore } = query;
  const owner = query.owner === undefined ? undefined : BigInt.asIntN(64, BigInt(query.owner));
  return [
    owner !== undefined && ((node: N) => tree.kind(node) === 'ephemeral' && tree.owner(node) === owner),
    kind !== undefined && ((node: N) => tree.kind(node) === kind),
    minBytes !== undefined && ((node: N) => Math.max(0, tree.dataLength(node)) >= minBytes),
    modifiedAfter !== undefined && ((node: N) => tree.mtime(node) > modifiedAfter),
    modifiedBefore !== undefined && ((node: N) => tree.mtime(node) < modifiedBefore),
  ].filter((condition) => condition !== false);
}

function* sizeOf(reader: TreeReader, path: string, pace: Pace): Steps<number> {
  if (path === '/') return reader.tree.count;
  let nodes = 0;
  yield* reader.walk(reader.open(path), 0, pace, () => {
    nodes++;
    return 0;
  });
  return nodes;
}

/** Compiles the query. Throws ProblemError. */
export function searchOf(query: Query, hasMask: boolean): (reader: TreeReader, pace: Pace) => Steps<Page> {
  const { contains, limit } = query;
  const { chroot, top } = placeOf(query);
  let work = 0;
  const onWork = (steps: number): void => void (work += steps);
  const matchesPath = pathMatcher(query, onWork);
  const excerptOf = contains === undefined ? undefined : dataMatcher(contains, query.ignoreCase, onWork);
  return function* search(reader, pace) {
    const { tree } = reader;
    const conditions = conditionsOf(query, tree);
    const matches: Match[] = [];
    let [visited, closed, masked, tooLong, characters] = [0, 0, 0, 0, 0];
    const matchOf = (node: number, mayRead: boolean): Match | undefined => {
      if (!mayRead && (conditions.length > 0 || excerptOf !== undefined)) return undefined;
      if (!conditions.every((holds) => holds(node))) return undefined;
      const stored = tree.path(node);
      const path = relativePath(chroot, stored);
      const isMatch = matchesPath(path);
      if (isMatch === 'tooLong') return void tooLong++;
      if (!isMatch) return undefined;
      if (excerptOf === undefined) return { path, ...(mayRead && { stat: reader.stat(node) }) };
      if (reader.isMasked(stored)) return void masked++;
      const excerpt = excerptOf(reader.data(node));
      return excerpt === undefined ? undefined : { path, stat: reader.stat(node), excerpt };
    };
    const [root, start] = [reader.open(top), startOf(tree, query.cursor)];
    const end = yield* reader.walk(root, start.index, pace, (node, _, mayRead) => {
      if (visited === nodesPerPage || matches.length === limit || characters > pageCharactersMax) return 'stop';
      visited++;
      if (!mayRead) closed++;
      work = (excerptOf === undefined ? 50 : 100) + (tree.pathLength(node) >> 4);
      const match = matchOf(node, mayRead);
      if (match !== undefined) matches.push(match);
      characters += match?.path.length ?? 0;
      return work;
    });
    const done = start.scanned + visited;
    const size = end === undefined ? done : Math.max(done + 1, start.total ?? (yield* sizeOf(reader, top, pace)));
    return {
      matches,
      scanned: end === undefined ? tree.count : Math.floor((tree.count * end) / tree.indexEnd),
      total: tree.count,
      progress: { scanned: done, total: size },
      closed,
      ...(hasMask && excerptOf !== undefined && { masked }),
      tooLong,
      next: end === undefined ? null : cursorOf([`${nameOf(tree)} ${done} ${size}`, end]),
      zxid: formatZxid(tree.lastZxid),
    };
  };
}
