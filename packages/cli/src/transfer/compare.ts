// Differences between two trees, and the steps that make them equal.

import { absolutePath } from '../nodes/subtree.ts';
import type { CopiedNode } from '../nodes/subtree.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { isSameAcl } from '../nodes/masked-acl.ts';
import type { Write } from '../nodes/write.ts';

export interface Difference {
  /** Relative to the roots of the compared subtrees. */
  readonly path: string;
  /** From the target's point of view: 'missing' means that only the source has the node. */
  readonly kind: 'missing' | 'extra' | 'data' | 'acl' | 'acl unknown';
  readonly source: CopiedNode | null;
  readonly target: CopiedNode | null;
}

/** Lists parents first. Comparing ACLs is optional, because they often differ between ensembles on purpose. */
export function compare(
  source: readonly CopiedNode[],
  target: readonly CopiedNode[],
  { acls }: { acls: boolean },
): Difference[] {
  const wanted = new Map(source.map((node) => [node.path, node]));
  const there = new Map(target.map((node) => [node.path, node]));
  const differences: Difference[] = [];
  for (const [path, node] of wanted) {
    const found = there.get(path) ?? null;
    if (found === null) differences.push({ path, kind: 'missing', source: node, target: null });
    else {
      if (!isSameData(node, found)) differences.push({ path, kind: 'data', source: node, target: found });
      const same = !acls || isSameAcl(node.acl, found.acl);
      if (same !== true) {
        differences.push({ path, kind: same === null ? 'acl unknown' : 'acl', source: node, target: found });
      }
    }
  }
  for (const [path, node] of there) {
    if (!wanted.has(path)) differences.push({ path, kind: 'extra', source: null, target: node });
  }
  return differences;
}

const isSameData = (a: CopiedNode, b: CopiedNode): boolean =>
  a.data === null || b.data === null ? a.data === b.data : Buffer.compare(a.data, b.data) === 0;

/** The source nodes whose ACLs would be written. */
export const listed = (differences: readonly Difference[]): CopiedNode[] =>
  differences.flatMap(({ kind, source }) => (kind === 'data' || source === null ? [] : [source]));

/** Fails before any write if a node would replace an ephemeral node, or be deleted while it has an ephemeral child. */
export function refuseEphemerals(differences: readonly Difference[], top: string, ephemerals: readonly string[]): void {
  const places = new Map(differences.map(({ path, kind }) => [absolutePath(top, path), kind]));
  for (const path of ephemerals) {
    const isInTheWay =
      places.get(path) === 'missing' || places.get(path.slice(0, path.lastIndexOf('/')) || '/') === 'extra';
    if (isInTheWay)
      throw new UsageError(`cannot create ${path} or delete its parent: it is an ephemeral node of another session`);
  }
}

/** Keeps the target's nodes that are ancestors of a source node from being deleted, even if the source omits them. */
export function keepingParents(differences: readonly Difference[], source: readonly CopiedNode[]): Difference[] {
  const implied = new Set<string>();
  for (let { path } of source)
    for (; !implied.has(path); path = path.slice(0, path.lastIndexOf('/'))) implied.add(path);
  return differences.filter(({ path, kind }) => kind !== 'extra' || !implied.has(path));
}

const ops = { missing: 'create', data: 'setData', acl: 'setACL', 'acl unknown': 'setACL', extra: 'delete' } as const;

/** The writes that make the target like the source. Extra nodes go last, children first. */
export function writesOf(differences: readonly Difference[], top: string): Write[] {
  const writes = differences.map(({ path, kind, source, target }) => ({
    op: ops[kind],
    path: absolutePath(top, path),
    node: source ?? target!,
    version: target?.version,
    oldBytes: target?.data?.length,
  }));
  return [...writes.filter(({ op }) => op !== 'delete'), ...writes.filter(({ op }) => op === 'delete').reverse()];
}
