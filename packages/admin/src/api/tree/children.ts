// Builds one page of a znode's sorted children for the HTTP API.

import { ProblemError } from '@corral/api';
import type { Child, RouteOutput, RouteRequest } from '@corral/api';
import type { Pace, Steps } from '@corral/member';
import { baseName, formatZxid } from '@corral/protocol';
import { contentJson, cursorOf, partsOfCursor } from '../common/values.ts';
import type { Listing } from './listings.ts';
import { compareNaturally, cursorNameMax } from './natural-order.ts';
import type { TreeReader } from './reader.ts';

type Query = RouteRequest<'GET /tree'>['query'];

/** A page ends early when its names and data are longer than this. */
export const pageCharactersMax = 256 << 10;
const previewBytes = 1024;

export function* childrenPage(
  reader: TreeReader,
  listing: Listing,
  query: Query,
  pace: Pace,
): Steps<RouteOutput<'GET /tree'>> {
  const { path, limit, order, include } = query;
  const { tree, nodes } = listing;
  // The node may have been replaced while the listing was built.
  if (reader.open(path) !== listing.parent)
    throw new ProblemError('NoNode', 'the node was deleted while its children were being listed', { path });
  const stat = reader.stat(listing.parent);
  const offset = startOf(query, listing);
  const children: Child[] = [];
  let [at, characters] = [offset, 0];
  let last: (string | number)[] | undefined;
  while (at < nodes.length && children.length < limit && characters < pageCharactersMax) {
    const node = nodes[at++];
    const child = listing.has(node) ? childOf(reader, node, include) : undefined;
    if (child !== undefined) {
      children.push(child);
      characters += child.name.length + (child.content?.data?.length ?? 0);
      last = [order, node, tree.czxid(node), child.name.slice(0, cursorNameMax)];
    }
    if (pace.isDue(child === undefined ? 2 : 200 + reader.costOf(node) + (tree.dataLength(node) >> 6))) yield;
  }
  const next = at < nodes.length && last !== undefined ? cursorOf(last) : null;
  return { path, stat, children, offset, total: nodes.length, next, zxid: formatZxid(listing.zxid) };
}

function childOf(reader: TreeReader, node: number, include: Query['include']): Child {
  const { tree } = reader;
  const path = tree.path(node);
  const name = baseName(path);
  if (include === 'name' || !reader.mayRead(node)) return { name };
  const child = { name, stat: reader.stat(node), kind: tree.kind(node) };
  return include === 'stat' ? child : { ...child, content: previewOf(tree.data(node), reader.isMasked(path)) };
}

export function previewOf(data: Uint8Array | null, isMasked: boolean): Child['content'] {
  let end = Math.min(previewBytes, data?.length ?? 0);
  // Truncate at a UTF-8 character boundary.
  while (end > previewBytes - 3 && (data![end] & 0xc0) === 0x80) end--;
  const content = contentJson(data?.subarray(0, end) ?? null, isMasked);
  return { ...content, truncated: !content.masked && end < (data?.length ?? 0) };
}

const follows = (name: string, other: string, order: Query['order']): boolean =>
  order === 'natural' ? compareNaturally(name, other) > 0 : name > other;

export function checkStart({ cursor, offset, from, order }: Query): void {
  if ([cursor, offset, from].filter((one) => one !== undefined).length > 1)
    throw new ProblemError('BadRequest', 'query.offset: give at most one of `cursor`, `offset` and `from`');
  if (from !== undefined && order === 'created')
    throw new ProblemError('BadRequest', 'query.from: allowed only with order=name or order=natural');
}

export function partsOfListCursor(cursor: string, order: Query['order']): [index: number, age: number, name: string] {
  const [itsOrder, ...parts] = partsOfCursor<[string, number, number, string]>(cursor, ['', 0, 0, '']);
  if (itsOrder === order) return parts;
  throw new ProblemError('BadRequest', 'query.cursor: the cursor was issued for another sort order');
}

/** The position of the first child of the page. */
function startOf(query: Query, listing: Listing): number {
  const { cursor, offset, from, order } = query;
  checkStart(query);
  if (from !== undefined)
    return firstPosition(listing, (node) => !follows(from, baseName(listing.tree.path(node)), order));
  return cursor === undefined ? Math.min(offset ?? 0, listing.nodes.length) : positionAfter(cursor, listing, order);
}

/** Where the next page starts. The cursor names a child, so it stays valid when children come and go. */
function positionAfter(cursor: string, listing: Listing, order: Query['order']): number {
  const { tree } = listing;
  const [last, czxid, start] = partsOfListCursor(cursor, order);
  const nameOf = (node: number): string => baseName(tree.path(node));
  const isCut = start.length === cursorNameMax && listing.has(last) && nameOf(last).startsWith(start);
  const name = isCut && tree.czxid(last) === czxid ? nameOf(last) : start;
  const isAfter = (node: number): boolean =>
    order === 'created' && tree.czxid(node) !== czxid ? tree.czxid(node) > czxid : follows(nameOf(node), name, order);
  return firstPosition(listing, isAfter);
}

/** Binary search for the first child that satisfies `isAfter`. Skips children deleted since the listing was built. */
function firstPosition(listing: Listing, isAfter: (node: number) => boolean): number {
  const { nodes } = listing;
  let [low, high] = [0, nodes.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    let probe = middle;
    while (probe < high && !listing.has(nodes[probe])) probe++;
    if (probe === high || isAfter(nodes[probe])) high = middle;
    else low = probe + 1;
  }
  return low;
}
