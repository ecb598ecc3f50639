// The nodes below /keeper, from which ClickHouse learns what this server supports. They are not in the tree: real nodes
// would be replicated to members that lack the extensions.

import { encodeText, keeper } from '@corral/protocol';
import type { Context } from '../context/context.ts';

const readFeatures = ['filteredList', 'multiRead', 'multiWatches', 'listWithData', 'maxRequestSize'] as const;
const writeFeatures = ['checkNotExists', 'createIfNotExists', 'removeRecursive', 'checkStat', 'tryRemove'] as const;
/** For clients that predate the feature flags: filteredList and multiRead. */
const apiVersion = '2';

export interface VirtualNode {
  readonly path: string;
  readonly data: Uint8Array;
  readonly children: readonly VirtualNode[];
}

export class VirtualNodes {
  readonly #ctx: Context;
  readonly #root: VirtualNode;

  /** Writes are advertised only if the leader accepts them. */
  constructor(ctx: Context, acceptsWrites: boolean) {
    const { paths } = keeper;
    const leaf = (path: string, data: Uint8Array): VirtualNode => ({ path, data, children: [] });
    const children = [
      leaf(paths.apiVersion, encodeText(apiVersion)),
      leaf(paths.featureFlags, keeper.encodeFeatures([...readFeatures, ...(acceptsWrites ? writeFeatures : [])])),
      leaf(paths.maxRequestSize, encodeText(String(ctx.options.frameBytesMax))),
    ];
    this.#ctx = ctx;
    this.#root = { path: paths.root, data: new Uint8Array(0), children };
  }

  /** Looks up /keeper or a path below it. `stored`: look in the tree, where an application has its own /keeper. */
  find(path: string): VirtualNode | 'missing' | 'stored' {
    const root = this.#root;
    const leaf = root.children.find((child) => child.path === path);
    if (leaf !== undefined) return leaf;
    if (this.#ctx.tree.find(root.path) >= 0) return 'stored';
    return path === root.path ? root : 'missing';
  }
}
