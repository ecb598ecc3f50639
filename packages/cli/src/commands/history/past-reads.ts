// `get`, `ls`, `tree` and `export` with --at, and `diff` with --from.

import type { Stat } from '@corral/client';
import { AccessRules, accessPath } from '@corral/core';
import { nodeAt, pathsFrom, subtreeScope, treeAt, zxidAt } from '@corral/history';
import type { Archive, Moment, Tree } from '@corral/history';
import { JuteReader, JuteWriter, baseName, formatZxid, records } from '@corral/protocol';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { checkNodeCount } from '../../nodes/capacity.ts';
import { below, isSystemPath } from '../../nodes/subtree.ts';
import type { Copied, CopiedNode } from '../../nodes/subtree.ts';
import type { NodeReader } from '../../nodes/walk.ts';
import type { TreeSource } from '../../transfer/tree-source.ts';
import { Chroot, withHistory } from './source.ts';
import type { Invocation } from './source.ts';
import { clientAcl } from './values.ts';

async function subtreeAt(archive: Archive, top: string, depth: number, moment: Moment | undefined) {
  const zxid = await zxidAt(archive, moment ?? { zxid: archive.lastZxid });
  return { zxid, tree: (await treeAt(archive, subtreeScope(top, depth), zxid)).tree };
}

const absent = (path: string, zxids: readonly number[]): Error =>
  new CodedError('NoNode', `${path} did not exist at ${zxids.map(formatZxid).join(' or ')}`);

export async function pastReader(invocation: Invocation, top: string, depth: number, at: Moment): Promise<NodeReader> {
  const chroot = new Chroot(invocation.globals);
  // Replay one more level, because a Stat counts the children.
  const { tree, zxid } = await withHistory(invocation, ({ archive }) =>
    subtreeAt(archive, chroot.full(top), depth + 1, at),
  );
  const read =
    <T>(result: (node: number) => T) =>
    (path: string): Promise<T> => {
      const node = tree.find(chroot.full(path));
      return node < 0 ? Promise.reject(absent(path, [zxid])) : Promise.resolve(result(node));
    };
  return {
    exists: read((node) => statOf(tree, node)),
    get: read((node) => ({
      data: tree.data(node) ?? new Uint8Array(0),
      hasData: tree.dataLength(node) >= 0,
      stat: statOf(tree, node),
    })),
    children: read((node) => {
      const children: string[] = [];
      for (let child = tree.firstChild(node); child >= 0; child = tree.nextSibling(child))
        children.push(baseName(tree.path(child)));
      return { children, stat: statOf(tree, node) };
    }),
  };
}

export function statOf(tree: Tree, node: number): Stat {
  const writer = new JuteWriter(records.statBytes);
  tree.writeStat(node, writer);
  const { ctime, mtime, ...rest } = records.statRecord.read(new JuteReader(writer.view()));
  const times = { ctime: new Date(ctime), mtime: new Date(mtime), ctimeMs: ctime, mtimeMs: mtime };
  return { ...rest, ...times, ephemeral: rest.ephemeralOwner !== 0n };
}

/** The subtree at each moment; undefined is the end of the history. Throws if it existed at none of them. */
export function pastCopies(invocation: Invocation, source: TreeSource, moments: readonly (Moment | undefined)[]) {
  if (source.kind === 'file' || source.server !== null)
    throw new UsageError('a past moment needs a plain path; name its source with --admin, --data-dir or --backup');
  const { path } = source;
  const chroot = new Chroot(invocation.globals);
  const top = chroot.full(path);
  return withHistory(invocation, async ({ archive }): Promise<Copied[]> => {
    const found: { zxid: number; tree: Tree }[] = [];
    for (const moment of moments) found.push(await subtreeAt(archive, top, Infinity, moment));
    const zxids = found.map(({ zxid }) => zxid);
    if (found.every(({ tree }) => tree.find(top) < 0)) throw absent(path, zxids);
    return found.map(({ tree }) => copyOf(tree, top, chroot));
  });
}

function copyOf(tree: Tree, top: string, chroot: Chroot): Copied {
  checkNodeCount('tree', tree.count);
  const [nodes, skipped]: [CopiedNode[], string[]] = [[], []];
  const rules = AccessRules.from(nodeAt(tree, accessPath)?.data ?? null, 'stored');
  for (const path of [...pathsFrom(tree, top)].sort()) {
    if (top === '/' && isSystemPath(path)) continue;
    const { kind: type, ttlMs, data, acl, sequence } = nodeAt(tree, path)!;
    const [{ ctime }, ttl] = [statOf(tree, tree.find(path)), type === 'ttl' && { ttl: ttlMs }];
    const audience = rules?.audienceOf(path);
    if (type === 'ephemeral') skipped.push(chroot.shown(path));
    else nodes.push({ path: below(top, path), type, ...ttl, data, acl: clientAcl(acl), audience, ctime, sequence });
  }
  return { nodes, skipped };
}
