// Reads the nodes of a snapshot file for diff, sync and export. Unlike a server, a snapshot reveals container and TTL
// nodes.

import { AccessRules, accessPath } from '@corral/core';
import type { SnapshotNode } from '@corral/core';
import { inspectSnapshot } from '@corral/doctor';
import { decodeText, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { NodeFiles } from '@corral/storage';
import { isSystemPath } from '../nodes/subtree.ts';
import type { Copied, CopiedNode } from '../nodes/subtree.ts';
import { UsageError } from '../lib/exit-codes.ts';

/** The id of the open ACL, which snapshots do not store in their ACL table. */
const openAclId = -1;
const openAcl: readonly Acl[] = [{ perms: perms.all, id: { scheme: 'world', id: 'anyone' } }];

export const pathOf = (node: SnapshotNode): string => decodeText(node.bytes, node.pathStart, node.pathEnd) || '/';

/** The stored ephemeralOwner, which also encodes container and TTL nodes. */
export const ownerOf = ({ ownerHigh, ownerLow }: SnapshotNode): bigint =>
  BigInt.asUintN(64, (BigInt(ownerHigh) << 32n) | BigInt(ownerLow >>> 0));

export type Lifetime =
  | { readonly type: 'persistent' | 'container' }
  | { readonly type: 'ttl'; readonly ttl: number }
  | { readonly type: 'ephemeral'; readonly session: bigint };

export function lifetimeOf(node: SnapshotNode): Lifetime {
  const owner = ownerOf(node);
  if (owner === 0n) return { type: 'persistent' };
  if (owner === 1n << 63n) return { type: 'container' };
  if (owner >> 56n === 0xffn) return { type: 'ttl', ttl: Number(owner & 0xffffffffffn) };
  return { type: 'ephemeral', session: owner };
}

export const aclOf = ({ aclId }: SnapshotNode, acls: ReadonlyMap<number, readonly Acl[]>): readonly Acl[] | null =>
  aclId === openAclId ? openAcl : (acls.get(aclId) ?? null);

/** Reads all nodes except ephemeral ones and /zookeeper. */
export function readSnapshotNodes(file: string): Copied {
  const acls = new Map<number, readonly Acl[]>();
  const nodes: CopiedNode[] = [];
  const skipped: string[] = [];
  const stored: (Uint8Array | null)[] = [];
  const facts = inspectSnapshot(new NodeFiles(), file, {
    session: () => undefined,
    acl: (id, acl) => void acls.set(id, acl),
    node: (node) => {
      const path = pathOf(node);
      const lifetime = lifetimeOf(node);
      if (path === accessPath) stored.push(dataOf(node));
      if (lifetime.type === 'ephemeral') skipped.push(path);
      else if (!isSystemPath(path)) nodes.push(copied(path, node, lifetime, aclOf(node, acls) ?? []));
    },
  });
  if (!facts.valid) throw new UsageError(`${file} is damaged: ${facts.problem}`);
  nodes.sort((a, b) => (a.path < b.path ? -1 : 1));
  if (stored.length === 0) return { nodes, skipped };
  const rules = AccessRules.from(stored[0], 'stored');
  const ruled = nodes.map((node) => ({ ...node, audience: rules?.audienceOf(node.path || '/') }));
  return { nodes: ruled, skipped, hasRules: true };
}

/** Copies, because the reader reuses its buffer. */
const dataOf = ({ dataBytes, dataStart, dataLength }: SnapshotNode): Uint8Array | null =>
  dataLength < 0 ? null : dataBytes.slice(dataStart, dataStart + dataLength);

function copied(
  path: string,
  node: SnapshotNode,
  lifetime: Exclude<Lifetime, { type: 'ephemeral' }>,
  acl: readonly Acl[],
): CopiedNode {
  const { ctime, cversion } = node;
  return {
    path: path === '/' ? '' : path,
    ...lifetime,
    data: dataOf(node),
    acl: acl.map(({ perms: bits, id: { scheme, id } }) => ({ scheme: scheme ?? '', id: id ?? '', perms: bits })),
    ctime: new Date(ctime),
    sequence: Math.max(0, cversion),
  };
}
