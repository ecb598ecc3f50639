// Scans the tree for oversized nodes and for world-writable nodes.

import type { RouteOutput } from '@corral/api';
import { treeLimits } from '@corral/doctor';
import type { TreeFacts } from '@corral/doctor';
import type { Pace, Steps } from '@corral/member';
import { permText, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { Column } from '../tree/column.ts';
import type { TreeReader } from '../tree/reader.ts';
import { Ranking } from './ranking.ts';
import type { Paging } from './ranking.ts';
import { shownPath } from './shown-paths.ts';

type OpenNodes = Omit<RouteOutput<'GET /access/open-nodes'>, 'rulesEnabled'>;

const root = 0;

const worldPermsOf = (acl: readonly Acl[]): number =>
  acl.reduce((bits, entry) => (entry.id.scheme === 'world' ? bits | entry.perms : bits), 0);

/** The facts that `corral doctor` finds by walking the tree as a client. */
export function* treeFacts(reader: TreeReader, pace: Pace): Steps<TreeFacts> {
  const { tree } = reader;
  const crowded: { path: string; children: number }[] = [];
  const heavy: { path: string; bytes: number }[] = [];
  let [nodes, denied] = [0, 0];
  const stoppedAt = yield* reader.walk(root, 0, pace, (node, _, mayRead) => {
    if (nodes + denied >= treeLimits.nodes) return 'stop';
    if (!mayRead) return Math.sign(++denied);
    const [children, bytes] = [tree.childCount(node), tree.dataLength(node)];
    if (children >= treeLimits.children) crowded.push({ path: shownPath(tree.path(node)), children });
    if (bytes >= treeLimits.bytes) heavy.push({ path: shownPath(tree.path(node)), bytes });
    return Math.sign(++nodes);
  });
  return { nodes, complete: stoppedAt === undefined && denied === 0, crowded, heavy };
}

/** Undefined if the caller may not read the root. */
export const isRootOpen = (reader: TreeReader): boolean | undefined =>
  reader.mayRead(root) ? (worldPermsOf(reader.tree.acl(root)) & perms.create) !== 0 : undefined;

/** The roots of subtrees that grant world the same permissions beyond READ, largest first. */
export function* openNodes(reader: TreeReader, paging: Paging, pace: Pace): Steps<OpenNodes> {
  const { tree } = reader;
  const ranking = new Ranking<OpenNodes['items'][number]>(paging);
  const { indexEnd, lastZxid } = tree;
  const known = new WeakMap<readonly Acl[], number>();
  const permsAt = (node: number): number => {
    if (tree.isOpen(node)) return perms.all;
    const acl = tree.acl(node);
    if (!known.has(acl)) known.set(acl, worldPermsOf(acl));
    return known.get(acl)!;
  };
  /** Node count by subtree root. */
  const sizes = new Column();
  let open = 0;
  yield* reader.walk(root, 0, pace, (node, _, mayRead) => {
    const bits = permsAt(node);
    if (!mayRead || (bits & ~perms.read) === 0) return 1;
    let [top, depth] = [node, 1];
    for (; top !== root && permsAt(tree.parent(top)) === bits; depth++) top = tree.parent(top);
    sizes.add(top, 1);
    open++;
    return depth;
  });
  for (let top = 0; top < indexEnd; top++) {
    const size = sizes.get(top);
    if (pace.isDue(size === 0 ? 1 : 30 + tree.pathLength(top))) yield;
    // Skip a subtree root deleted during the scan: its index may now belong to a node that the caller may not see.
    if (size === 0 || !tree.isLive(top) || tree.czxid(top) > lastZxid) continue;
    const path = shownPath(tree.path(top));
    ranking.offer(size, path, { path, perms: permText(permsAt(top)), below: size - 1 });
  }
  return { ...ranking.page(), open };
}
