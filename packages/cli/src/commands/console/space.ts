// `GET /space`: sums the subtrees below a node from their Stats. No data is read.

import type { RouteOutput, RouteRequest } from '@corral/api';
import { joined } from '../../nodes/walk.ts';
import type { Position, Walk } from './walk.ts';

type Space = Omit<RouteOutput<'GET /space'>, 'zxid'>;
type Subtree = Space['children'][number];

/** Subtrees that are summed together. Only the largest are kept in between, as there may be a million. */
const batchSize = 1024;

export async function spaceOf({ path, by, limit }: RouteRequest<'GET /space'>['query'], walk: Walk): Promise<Space> {
  const [top] = (await walk.start(path)).nodes;
  const prefix = joined(path, '').length;
  const others = { children: 0, nodes: 0, bytes: 0, watches: 0 };
  const total = { nodes: 1, bytes: Buffer.byteLength(path) + top.stat!.dataLength, watches: 0 };
  const oversized: string[] = [];
  let [children, closed] = [[] as Subtree[], 0];
  for (let at = 0; at < top.names.length; at += batchSize) {
    const names = top.names.slice(at, at + batchSize);
    const sums = new Map(names.map((name) => [name, { name, nodes: 0, bytes: 0, watches: 0 }]));
    for (let next: Position | undefined = { parent: path, names, at: 0, below: undefined }; next !== undefined;) {
      const step = await walk.step(next);
      for (const node of step.nodes) {
        if (node.isOversized === true) oversized.push(node.path);
        if (node.stat === undefined) closed++;
        const usage = { nodes: 1, bytes: Buffer.byteLength(node.path) + (node.stat?.dataLength ?? 0) };
        add(total, usage);
        add(sums.get(node.path.slice(prefix).split('/', 1)[0])!, usage);
      }
      next = step.next;
    }
    children = [...children, ...sums.values()].filter(({ nodes }) => nodes > 0).sort((a, b) => b[by] - a[by]);
    for (const smaller of children.splice(limit)) {
      others.children++;
      add(others, smaller);
    }
  }
  return { path, total, children, others, closed, ...(oversized.length > 0 && { oversized }) };
}

function add(sum: Space['total'], { nodes, bytes }: Pick<Subtree, 'nodes' | 'bytes'>): void {
  sum.nodes += nodes;
  sum.bytes += bytes;
}
