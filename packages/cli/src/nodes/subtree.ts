// The nodes of a subtree in memory, as cp, mv, export, import, diff and sync hold them.

import type { Acl, CallOptions, Client, Stat } from '@corral/client';
import { absolutePath, below, perms } from '@corral/protocol';
import { joined } from './walk.ts';

export interface CopiedNode {
  /** Relative to the subtree root: '' for the root, `/a/b` for a descendant. */
  readonly path: string;
  readonly type: 'persistent' | 'container' | 'ttl';
  readonly ttl?: number | undefined;
  /** True if the node may be a container or TTL node, although `type` says persistent. */
  readonly hidesKind?: boolean;
  /** See `NodeDetails`. */
  readonly audience?: string | undefined;
  /** Null for a node without data. */
  readonly data: Uint8Array | null;
  readonly acl: readonly Acl[];
  readonly ctime: Date;
  /** The number that the next sequential child gets. A file may omit it. */
  readonly sequence?: number | undefined;
}

export interface Copied {
  readonly nodes: readonly CopiedNode[];
  /** Paths of ephemeral nodes, which are not copied. */
  readonly skipped: readonly string[];
  /** True if the source snapshot contains access rules, which are not copied. */
  readonly hasRules?: boolean;
}

export { absolutePath, below };

export const isWithin = (path: string, top: string): boolean =>
  path === top || path.startsWith(top === '/' ? '/' : `${top}/`);

/** True for /zookeeper and its descendants. */
export const isSystemPath = (path: string): boolean => path === '/zookeeper' || path.startsWith('/zookeeper/');

/** A node's sequence counter, which counts the creates of children. The cversion in a Stat counts deletes too. */
export const sequenceOf = ({ cversion, numChildren }: Pick<Stat, 'cversion' | 'numChildren'>): number =>
  (cversion + numChildren) >>> 1;

/** Nearly every node has the open ACL, so they share one. */
export const sharedOpenAcl: readonly Acl[] = [{ perms: perms.all, scheme: 'world', id: 'anyone' }];

/** Only a move keeps a type: a safety copy or a mirror must not expire, and another ensemble may not support TTLs. */
export const asPersistent = (node: CopiedNode): CopiedNode =>
  node.type === 'persistent' ? node : { ...node, type: 'persistent', ttl: undefined, hidesKind: true };

/** Creates the missing ancestors of a path as persistent nodes. */
export async function createParents(client: Client, path: string, call: CallOptions): Promise<void> {
  let parent = '/';
  for (const name of path.split('/').slice(1, -1)) {
    parent = joined(parent, name);
    if ((await client.exists(parent, call)) !== null) continue;
    await client.create(parent, '', { ...call }).catch((error: unknown) => {
      if (!(error instanceof Error) || !('code' in error) || error.code !== 'NodeExists') throw error;
    });
  }
}
