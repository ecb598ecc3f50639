// A tree that is made like a part of itself would lose all the rest, or grow with every turn.

import { parseAddress } from '@corral/client';
import { below, isWithin, placed } from '../nodes/subtree.ts';
import { UsageError } from '../lib/exit-codes.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { atTree } from './tree-source.ts';
import type { Place } from './tree-source.ts';

type Tree = Place & { readonly kind: 'tree' };

/** Throws a UsageError when one of the places lies within the other. */
export async function refuseNested(source: Tree, target: Tree, globals: GlobalOptions): Promise<void> {
  const [from, to] = [source, target].map((tree) => whole(tree, globals));
  if (from.path === to.path) return;
  const [inner, outer] = isWithin(from.path, to.path) ? [from, to] : [to, from];
  if (!isWithin(inner.path, outer.path)) return;
  // Servers have many names: a node that both sides can see tells whether they are of one tree.
  const seen = inner.chroot.length > outer.path.length ? inner.chroot : outer.path;
  const marks = await Promise.all(
    [inner, outer].map(({ tree, chroot }) =>
      atTree(tree, globals, 'one command', async ({ client, call }) => {
        const stat = await client.exists(below(chroot, seen) || '/', call);
        if (stat === null) return null;
        // Every root was made at the beginning of time: what has happened to it differs.
        return [stat.czxid, stat.ctimeMs, ...(seen === '/' ? [stat.pzxid, stat.cversion] : [])].join();
      }),
    ),
  );
  if (marks[0] === null || marks[0] !== marks[1]) return;
  throw new UsageError(`${inner.path} lies within ${outer.path}: neither can be made like the other`);
}

function whole(tree: Tree, { target }: GlobalOptions) {
  const chroot = parseAddress(tree.server ?? target.server).chroot || '/';
  return { tree, chroot, path: placed(chroot, tree.path === '/' ? '' : tree.path) };
}
