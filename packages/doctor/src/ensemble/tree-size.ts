// Compares the size of the tree with its limit, and that limit with the memory of each member.

import { treeWarningShare } from '@corral/config';
import { byteText } from '@corral/protocol';
import type { Sentence } from './members.ts';

/** Equal machines report slightly different amounts of memory. */
const memoryTolerance = 1.05;

type Values = Readonly<Partial<Record<string, number>>>;
type Found = Sentence & {
  readonly level: 'warning' | 'problem';
  readonly advice: string;
  readonly commands?: readonly string[];
};

interface Facts {
  readonly metrics?: ReadonlyMap<string, Values>;
  readonly grownSubtree?: string | undefined;
}

/** `mntr` puts the namespace before the name, or with the Prometheus provider into a label. */
function grownNamespace(all: readonly Values[]): string | undefined {
  for (const name of all.flatMap((values) => Object.keys(values))) {
    const match = /^(?:(.+)_)?tree_growth_per_namespace(?:\{key="(.+)"\})?$/s.exec(name);
    if (match !== null) return `/${match.at(1) ?? match[2]}`;
  }
  return undefined;
}

export function treeSize({ metrics = new Map<string, Values>(), grownSubtree }: Facts): Found[] {
  const all = [...metrics.values()];
  // The leader's limit is in force. Only a leader counts learners.
  const deciding = all.find((values) => 'learners' in values) ?? all.find((values) => 'tree_limit_bytes' in values);
  const { tree_size_bytes: size = 0, tree_limit_bytes: limit = 0 } = deciding ?? {};
  const found: Found[] = [];
  if (limit > 0 && size >= treeWarningShare * limit)
    found.push(nearLimit(size, limit, grownSubtree ?? grownNamespace(all)));
  for (const [address, { tree_capacity_bytes: capacity = Infinity }] of metrics) {
    const needed = limit > 0 ? limit : size;
    if (needed <= memoryTolerance * capacity) continue;
    const values = { address, capacity: byteText(capacity), needed: byteText(needed) };
    found.push({
      level: 'warning',
      text: `${address} has memory for a tree of ${values.capacity}, but the tree can reach ${values.needed}`,
      advice: 'give it more memory, or set a lower treeBytesMax on all members',
      kind: 'littleMemory',
      values,
    });
  }
  return found;
}

function nearLimit(size: number, limit: number, path: string | undefined): Found {
  const values = { percent: Math.round((100 * size) / limit), limit: byteText(limit), path: path ?? null };
  const grown = path === undefined ? '' : `; ${path} grew most`;
  return {
    level: values.percent < 100 ? 'warning' : 'problem',
    text: `the tree is at ${values.percent} % of its limit of ${values.limit}${grown}`,
    advice:
      'at the limit, writes that grow it fail: delete nodes (corral top growth, corral du /), or add memory and raise treeBytesMax',
    commands: ['top growth', 'du'],
    kind: path === undefined ? 'treeNearLimit' : 'treeGrown',
    values,
  };
}
