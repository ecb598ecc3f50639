// The nodes that a replay keeps: those asked for, their ancestors, and the access rules. Paths are compared as bytes,
// so that all other nodes and transactions are skipped without decoding.

import { accessPath } from '@corral/core';
import { decodeText, encodeText, parentPath } from '@corral/protocol';

export interface Scope {
  /** True if a replay keeps the node whose path is bytes[start, end). */
  readonly keeps: (bytes: Uint8Array, start: number, end: number) => boolean;
  /** True if the user asked for this node; false if it is kept only as an ancestor or for the access rules. */
  readonly includes: (path: string) => boolean;
  /** Replays without node data, which saves time and memory if only names and ACLs matter. */
  readonly omitsData?: boolean;
}

const slash = 0x2f;

export const isWithin = (path: string, top: string): boolean =>
  top === '/' || path === top || (path[top.length] === '/' && path.startsWith(top));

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
    includes: (path) => isWithin(path, top) && (depth === Infinity || matches(isOnBranch, path)),
  };
}

export function nodesScope(paths: ReadonlySet<string>): Scope {
  const kept = new Set([...paths].flatMap((path) => [...ancestorsOf(path), path]));
  const lengths = new Set([...kept].map((path) => Buffer.byteLength(path)));
  return {
    keeps: (bytes, start, end) =>
      leadsToRules(bytes, start, end) || (lengths.has(end - start) && kept.has(decodeText(bytes, start, end))),
    includes: (path) => paths.has(path),
  };
}

export function matches(keeps: Scope['keeps'], path: string): boolean {
  const bytes = Buffer.from(path);
  return keeps(bytes, 0, bytes.length);
}
