// Sums the usage of each subtree below a node, and returns the largest.

import type { RouteOutput, RouteRequest } from '@corral/api';
import type { Pace, Steps } from '@corral/member';
import { baseName, formatZxid } from '@corral/protocol';
import { placeOf } from '../common/chroot.ts';
import { pageCharactersMax } from './children.ts';
import { Column } from './column.ts';
import type { TreeReader } from './reader.ts';

type Space = RouteOutput<'GET /space'>;
type Usage = Space['total'];

const measures = ['nodes', 'bytes', 'watches'] as const;

/** Sums nodes, bytes and watches per subtree. `watches` has one entry per watch; those on missing nodes are ignored. */
export function* space(
  reader: TreeReader,
  watches: Iterable<{ readonly path: string }>,
  query: RouteRequest<'GET /space'>['query'],
  pace: Pace,
): Steps<Space> {
  const { path, by, limit } = query;
  const { chroot, top } = placeOf(query);
  const chrootBytes = Buffer.byteLength(chroot);
  const { tree } = reader;
  const { lastZxid, indexEnd } = tree;
  const watchesOn = new Column();
  for (const watch of watches) {
    const node = tree.find(watch.path);
    if (node >= 0 && node < indexEnd) watchesOn.add(node, 1);
    if (pace.isDue(20 + (watch.path.length >> 2))) yield;
  }
  // Subtree totals, by the node index of each direct child.
  const sums = { nodes: new Column(), bytes: new Column(Float64Array), watches: new Column() };
  const total: Usage = { nodes: 0, bytes: 0, watches: 0 };
  const root = reader.open(top);
  let closed = 0;
  yield* reader.walk(root, 0, pace, (node, branch, mayRead) => {
    if (tree.czxid(node) > lastZxid) return 0;
    if (!mayRead) closed++;
    sums.nodes.add(branch, 1);
    // The chroot itself has the path /.
    const pathBytes = Math.max(1, tree.pathLength(node) - chrootBytes);
    sums.bytes.add(branch, pathBytes + (mayRead ? Math.max(0, tree.dataLength(node)) : 0));
    sums.watches.add(branch, watchesOn.get(node));
    return 0;
  });
  const others = { children: 0, nodes: 0, bytes: 0, watches: 0 };
  const rankings = (by === 'each' ? measures : [by]).map((measure) => ({
    size: sums[measure],
    largest: [] as number[],
  }));
  for (let node = 0; node < indexEnd; node++) {
    if (pace.isDue(1)) yield;
    if (sums.nodes.get(node) === 0) continue;
    for (const measure of measures) total[measure] += sums[measure].get(node);
    if (node === root) continue;
    others.children++;
    for (const measure of measures) others[measure] += sums[measure].get(node);
    for (const { largest, size } of rankings) if (pace.isDue(10 + rank(largest, node, size, limit))) yield;
  }
  const children: Space['children'] = [];
  let characters = 0;
  // In turns, so that every measure has its largest if long names fill the page.
  for (const node of new Set(rankings[0].largest.flatMap((_, at) => rankings.map(({ largest }) => largest[at])))) {
    if (characters > pageCharactersMax || tree.parent(node) !== root || tree.czxid(node) > lastZxid) continue;
    const name = baseName(tree.path(node));
    children.push({ name, nodes: sums.nodes.get(node), bytes: sums.bytes.get(node), watches: sums.watches.get(node) });
    characters += name.length;
    others.children--;
    for (const measure of measures) others[measure] -= sums[measure].get(node);
  }
  return { path, total, children, others, closed, zxid: formatZxid(lastZxid) };
}

/** Inserts a node into the sorted list of the `limit` largest. Returns how many entries it outranks. */
function rank(largest: number[], node: number, size: Column, limit: number): number {
  const place = largest.findLastIndex((other) => size.get(other) >= size.get(node)) + 1;
  const passed = largest.length - place;
  if (place < limit) largest.splice(place, 0, node);
  if (largest.length > limit) largest.pop();
  return passed;
}
