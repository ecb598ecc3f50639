// The nodes that a replay keeps: those asked for, their ancestors, and the access rules. Paths are compared as bytes,
// so that all other nodes and transactions are skipped without decoding.

import { accessPath } from '@corral/core/storage';
import { decodeText, encodeText, parentPath } from '@corral/protocol';
import { anyPathKey, failureKey, keyOf, keysMax } from '@corral/storage';
import type { Selection } from '@corral/storage';

export interface Scope {
  /** True if a replay keeps the node whose path is bytes[start, end). */
  readonly keeps: (bytes: Uint8Array, start: number, end: number) => boolean;
  /** True if the user asked for this node; false if it is kept only as an ancestor or for the access rules. */
  readonly includes: (path: string) => boolean;
  /** Replays without node data, which saves time and memory if only names and ACLs matter. */
  readonly omitsData?: boolean;
  /** Replays as if all nodes were open, for a question that ACLs do not affect. */
  readonly omitsAcls?: boolean;
  /** Skips the setData of nodes that are not included, so their data may be stale. */
  readonly omitsAncestorData?: boolean;
  /** For the path index: all kept nodes are in `nodes` or below one of `parents`. Undefined to read the whole log. */
  readonly paths?: { readonly nodes: readonly string[]; readonly parents: readonly string[] };
}

const slash = 0x2f;

export const isWithin = (path: string, top: string): boolean =>
  top === '/' || path === top || (path[top.length] === '/' && path.startsWith(top));

export function commonAncestor(a: string, b: string): string {
  let top = a;
  while (!isWithin(b, top)) top = parentPath(top);
  return top;
}

/** The ancestors of a node, root first. */
export function ancestorsOf(path: string): string[] {
  const ancestors: string[] = [];
  for (let at = path; at !== '/'; at = parentPath(at)) ancestors.push(parentPath(at));
  return ancestors.reverse();
}

/** Matches `top`, its ancestors, and its descendants down to `depth` levels. */
function branchMatcher(top: string, depth: number): Scope['keeps'] {
  const wanted = encodeText(top === '/' ? '' : top);
  return (bytes, start, end) => {
    const length = end - start;
    // The root is "" in a snapshot and "/" in a log.
    if (length <= 1) return true;
    // Compare backward, because paths tend to differ at the end.
    for (let at = Math.min(length, wanted.length) - 1; at > 0; at--) if (bytes[start + at] !== wanted[at]) return false;
    if (length <= wanted.length) return length === wanted.length || wanted[length] === slash;
    if (bytes[start + wanted.length] !== slash) return false;
    let levels = 0;
    for (let at = start + wanted.length; at < end; at++) if (bytes[at] === slash) levels++;
    return levels <= depth;
  };
}

/** Matches the node of the access rules and its ancestors. */
export const leadsToRules = branchMatcher(accessPath, 0);

/** A node and its descendants down to `depth` levels. */
export function subtreeScope(top: string, depth: number): Scope {
  const isOnBranch = branchMatcher(top, depth);
  return {
    keeps: (bytes, start, end) => isOnBranch(bytes, start, end) || leadsToRules(bytes, start, end),
    includes: (path) => path === top || (isWithin(path, top) && (depth === Infinity || matches(isOnBranch, path))),
    paths: { nodes: [...ancestorsOf(top), top], parents: depth > 0 ? [top] : [] },
  };
}

/** Like `subtreeScope`, for a list of changes, which a busy ancestor should not slow down. */
export const changesScope = (top: string, depth: number): Scope => ({
  ...subtreeScope(top, depth),
  omitsAncestorData: true,
});

export function nodesScope(paths: ReadonlySet<string>): Scope {
  const kept = new Set([...paths].flatMap((path) => [...ancestorsOf(path), path]));
  const lengths = new Set([...kept].map((path) => Buffer.byteLength(path)));
  return {
    keeps: (bytes, start, end) =>
      leadsToRules(bytes, start, end) || (lengths.has(end - start) && kept.has(decodeText(bytes, start, end))),
    includes: (path) => paths.has(path),
    paths: { nodes: [...kept], parents: [] },
  };
}

/** Like `nodesScope`, but also keeps the children, on which a node's cversion and pzxid depend. */
export function familyScope(paths: ReadonlySet<string>): Scope {
  const own = nodesScope(paths);
  const lengths = new Set([...paths].map((path) => Buffer.byteLength(path)));
  const isChild: Scope['keeps'] = (bytes, start, end) => {
    const cut = Math.max(start + 1, bytes.lastIndexOf(slash, end - 1));
    return lengths.has(cut - start) && paths.has(decodeText(bytes, start, cut));
  };
  return {
    includes: own.includes,
    keeps: (bytes, start, end) => own.keeps(bytes, start, end) || isChild(bytes, start, end),
    paths: { nodes: own.paths!.nodes, parents: [...paths] },
  };
}

/** The log records that a replay of `scope` needs; undefined for all. */
export function selectionOf(scope: Scope, needs: { data: boolean; failures: boolean }): Selection | undefined {
  if (scope.paths === undefined || scope.paths.nodes.length > keysMax) return undefined;
  const keys = new Set([anyPathKey, keyOf(accessPath, 'data'), ...(needs.failures ? [failureKey] : [])]);
  for (const path of [...scope.paths.nodes, ...ancestorsOf(accessPath), accessPath]) {
    keys.add(keyOf(path, 'node'));
    if (needs.data && (scope.omitsAncestorData !== true || scope.includes(path))) keys.add(keyOf(path, 'data'));
  }
  for (const path of scope.paths.parents) {
    keys.add(keyOf(path, 'nodeBelow'));
    if (needs.data) keys.add(keyOf(path, 'dataBelow'));
  }
  return keys.size > keysMax ? undefined : { keys: [...keys] };
}

export function matches(keeps: Scope['keeps'], path: string): boolean {
  const bytes = Buffer.from(path);
  return keeps(bytes, 0, bytes.length);
}
