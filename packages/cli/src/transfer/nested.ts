// Rejects a sync between nested subtrees, which would delete the rest of the outer one or grow with every pass.

import { parseAddress } from '@corral/client';
import { below, isWithin, absolutePath } from '../nodes/subtree.ts';
import { UsageError } from '../lib/exit-codes.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { atTree } from './tree-source.ts';
import type { TreeSource } from './tree-source.ts';

type Tree = TreeSource & { readonly kind: 'tree' };

/** Throws UsageError if one subtree contains the other. */
export async function refuseNested(source: Tree, target: Tree, globals: GlobalOptions): Promise<void> {
  const [from, to] = [source, target].map((tree) => whole(tree, globals));
  if (from.path === to.path) return;
  const [inner, outer] = isWithin(from.path, to.path) ? [from, to] : [to, from];
  if (!isWithin(inner.path, outer.path)) return;
  // Different addresses may reach the same ensemble, so compare the Stat of a node that both sides can see.
  const seen = inner.chroot.length > outer.path.length ? inner.chroot : outer.path;
  const marks = await Promise.all(
    [inner, outer].map(({ tree, chroot }) =>
      atTree(tree, globals, 'one command', async ({ client, call }) => {
        const stat = await client.exists(below(chroot, seen) || '/', call);
        if (stat === null) return null;
        // `/` has czxid and ctime 0 on every ensemble, so add pzxid and cversion to tell ensembles apart.
        return [stat.czxid, stat.ctimeMs, ...(seen === '/' ? [stat.pzxid, stat.cversion] : [])].join();
      }),
    ),
  );
  if (marks[0] === null || marks[0] !== marks[1]) return;
  throw new UsageError(`cannot sync nested subtrees: ${inner.path} is inside ${outer.path}`);
}

function whole(tree: Tree, { target }: GlobalOptions) {
  const chroot = parseAddress(tree.server ?? target.server).chroot || '/';
  return { tree, chroot, path: absolutePath(chroot, tree.path === '/' ? '' : tree.path) };
}
