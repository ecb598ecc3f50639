// Reads the nodes to export, import, copy, move or delete.

import { ProblemError, checked, exportedNode } from '@corral/api';
import type { ExportedNode, RouteOutput, RouteRequest } from '@corral/api';
import { inTurns, isMasked, readLive, readVisible, unreadable } from '@corral/history';
import type { LiveNodes, LiveTree, NodeState, Skipped, SourceNode } from '@corral/history';
import { timeShare } from '@corral/platform';
import { absolutePath, below, openAcl, pathProblem } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { aclEntryJson, aclOf, bytesOf, contentJson } from '../common/values.ts';
import type { TreeCall } from '../context/call.ts';
import { memoryMax } from '../operations/session-tree.ts';
import { parseEmbedded } from '../web/body.ts';

type Export = RouteRequest<'POST /subtree/export'>['body'];
type Selection = Pick<Export, 'path' | 'children'>;

const statWindow = 32;

/** The roots of the selected subtrees. */
export function topsOf({ path, children }: Selection): string[] {
  for (const name of children ?? []) {
    const problem = pathProblem(`/${name}`);
    if (problem !== undefined) throw new ProblemError('BadRequest', `children: ${problem}`);
  }
  return children === undefined ? [path] : [...new Set(children)].map((name) => absolutePath(path, `/${name}`));
}

/** By default, throws NoAuth if a node is unreadable. Missing subtrees are left out. */
export async function readSubtrees(
  tops: readonly string[],
  call: TreeCall,
  bytesMax: number = memoryMax,
  read: typeof readLive = readLive,
): Promise<LiveNodes> {
  const tree = call.tree.live(bytesMax);
  await tree.sync();
  // Each sync would reset the memory limit.
  const reader: LiveTree = {
    ...tree,
    sync: () => Promise.resolve(),
    read(paths) {
      call.signal.throwIfAborted();
      return tree.read(paths);
    },
  };
  const nodes = new Map<string, NodeState>();
  await inTurns(tops, async (top) => {
    const live = await read(reader, { at: 0, targets: new Map(), prunes: top });
    await inTurns(live, ([path, node]) => void nodes.set(path, node));
  });
  return nodes;
}

export const maskedData = (path: string): ProblemError =>
  new ProblemError('Forbidden', `console.mask hides the data of ${path}; use the CLI`, { path });

function writable(acl: readonly Acl[], path: string): readonly Acl[] {
  if (!isMasked(acl)) return acl;
  const advice = 'read the node with the admin permission, or omit the ACLs';
  throw new ProblemError('NoAuth', `the ACL of ${path} has masked hashes, which would lock its owners out: ${advice}`);
}

/** Reads a selection whose data the caller will be able to see, at another path or in a file. */
export async function readSource(
  selection: Selection & Pick<Export, 'acl' | 'skipUnreadable'>,
  call: TreeCall,
  bytesMax?: number,
) {
  const tops = topsOf(selection);
  const live = await readSubtrees(tops, call, bytesMax, selection.skipUnreadable === true ? readVisible : readLive);
  const missing = tops.find((top) => !live.has(top));
  if (missing !== undefined) throw new ProblemError('NoNode', `${missing} does not exist`, { path: missing });
  const [nodes, skipped, denied]: [SourceNode[], Skipped[], string[]] = [[], [], []];
  await inTurns([...live.keys()].sort(), async (path) => {
    call.signal.throwIfAborted();
    if (live.get(path) === unreadable) return void denied.push(path);
    const { kind, ttlMs, data, sequence, acl: stored, audience, hidesKind = false } = live.get(path)!;
    if (kind === 'ephemeral') return void skipped.push({ path, reason: 'ephemeral' });
    if (call.isMasked(path)) throw maskedData(path);
    const acl = selection.acl ? writable(stored, path) : openAcl;
    // A server's own tree has the hashes even if the caller may not see them.
    if (acl.some(({ id }) => id.scheme === 'digest')) writable(aclOf((await call.tree.acl(path)).acl), path);
    const protection = { acl, audience: selection.acl ? audience : undefined };
    nodes.push({ path: below(selection.path, path), kind, ttlMs, hidesKind, data, sequence, ...protection });
  });
  return { live, nodes, skipped, denied };
}

/** Like `readSource`, for a copy or an export. */
export async function readCopied(
  selection: Parameters<typeof readSource>[0],
  call: TreeCall,
): ReturnType<typeof readSource> {
  const found = await readSource(selection, call);
  if (call.tree.live(memoryMax).copiesAsPersistent !== true) return found;
  const asPersistent = (node: SourceNode): SourceNode =>
    node.kind === 'persistent' ? node : { ...node, kind: 'persistent', ttlMs: 0, hidesKind: true };
  return { ...found, nodes: found.nodes.map(asPersistent) };
}

export async function exportOf(request: Export, call: TreeCall): Promise<RouteOutput<'POST /subtree/export'>> {
  const { nodes, skipped, denied } = await readCopied(request, call);
  const rowOf = async (node: SourceNode): Promise<ExportedNode> => {
    const { path, kind, ttlMs, data: bytes, acl, audience, sequence } = node;
    const stat = await call.tree.peek(absolutePath(request.path, path));
    const { data, encoding } = contentJson(bytes, false);
    return {
      path,
      type: kind as ExportedNode['type'],
      ...(kind === 'ttl' && { ttl: ttlMs }),
      data,
      encoding,
      acl: acl.map(aclEntryJson),
      ...(audience !== undefined && { audience }),
      ...(stat && { ctime: new Date(stat.ctime).toISOString() }),
      ...(request.counters && { sequence }),
    };
  };
  const rows: ExportedNode[] = [];
  while (rows.length < nodes.length) {
    await timeShare.slice('scans');
    call.signal.throwIfAborted();
    rows.push(...(await Promise.all(nodes.slice(rows.length, rows.length + statWindow).map(rowOf))));
  }
  return {
    nodes: rows,
    skipped,
    skippedTotal: skipped.length,
    ...(denied.length > 0 && { unreadable: denied }),
  };
}

/** Parses the lines of an import. */
export async function importedNodes(
  lines: string,
  keeps: { readonly acl: boolean },
  onNode: (path: string) => void,
): Promise<SourceNode[]> {
  const nodes = new Map<string, SourceNode>();
  await inTurns(lines.matchAll(/\S[^\n]*/g), ([line]) => {
    const name = `nodes.${nodes.size}`;
    const row = checked(name, exportedNode, parseEmbedded(line, name));
    const [path, { type: kind, ttl = 0, sequence }] = [below('/', row.path), row];
    onNode(path);
    if (nodes.has(path)) throw new ProblemError('BadRequest', `${name}: its path appears twice`);
    if ((kind === 'ttl') !== ttl > 0) throw new ProblemError('BadRequest', `${name}: ttl and the type ttl go together`);
    const acl = keeps.acl && row.acl ? writable(aclOf(row.acl), path || '/') : openAcl;
    const audience = keeps.acl ? row.audience : undefined;
    nodes.set(path, { path, kind, ttlMs: ttl, data: bytesOf(row), acl, audience, sequence });
  });
  return [...nodes.values()];
}
