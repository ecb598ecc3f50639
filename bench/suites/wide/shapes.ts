// The trees that rows work on.

import { inWindows } from '@corral/client';
import type { Row, Rows, Site } from './row.ts';
import { range } from './row.ts';

export const valueBytes = 100;
export const largeValueBytes = 100_000;

interface Shape {
  readonly small: number;
  readonly bytes: number;
  /** The path of node `n` below the root. Its parent has a smaller number. */
  readonly pathOf: (n: number) => string;
}

const shapes = {
  wide: { small: 300, bytes: valueBytes, pathOf: (n) => `/node-${n}` },
  // A binary tree: the digits of a number, after its leading 1, are the way to its node.
  deep: { small: 150, bytes: valueBytes, pathOf: (n) => (n + 2).toString(2).slice(1).replace(/./g, '/branch-$&') },
  'large values': { small: 3, bytes: largeValueBytes, pathOf: (n) => `/node-${n}` },
} as const satisfies Record<string, Shape>;
export type ShapeName = keyof typeof shapes;
export const allShapes = Object.keys(shapes) as ShapeName[];

export const valueOf = (n: number, bytes: number = valueBytes): string => `id=${n}\n`.padEnd(bytes, 'some text, ');

/** Creates `size` nodes below `root`, or below another path. */
export async function fill({ zk, root, size }: Site, name: ShapeName = 'wide', top: string = root): Promise<void> {
  const { bytes, pathOf }: Shape = shapes[name];
  const perMulti = Math.min(500, Math.floor(500_000 / bytes));
  const create = (batch: number): Promise<unknown> => {
    const tx = zk.multi();
    for (let n = batch * perMulti; n < Math.min(size, (batch + 1) * perMulti); n++)
      tx.create(top + pathOf(n), valueOf(n, bytes));
    return tx.commit();
  };
  await zk.ensurePath(top);
  await inWindows(range(Math.ceil(size / perMulti)), create, () => perMulti * bytes);
}

/** Changes one node `size` times. */
export async function rewrite({ zk, root, size }: Site): Promise<void> {
  await zk.create(root);
  await inWindows(range(size), (n) => zk.set(root, valueOf(n)));
}

type Without<R, K extends PropertyKey> = R extends unknown ? Omit<R, K> : never;

export type TreeRow = Without<Row, 'small' | 'prepare'> & {
  /** Default: only `wide`. */
  readonly shapes?: readonly ShapeName[];
  /** Replaces the size of the shape `wide`. */
  readonly small?: number;
  /** Runs after the tree is filled. */
  readonly prepare?: (site: Site, shape: ShapeName) => Promise<unknown>;
};

/** Makes a row for each shape. The peers run only on the wide one. */
export function onTrees(rows: Readonly<Record<string, TreeRow>>): Rows {
  const entries = Object.entries(rows).flatMap(([name, { shapes: names = ['wide'] as const, ...row }]) =>
    names.map((shape): [string, Row] => {
      const prepare = async (site: Site): Promise<void> => {
        await fill(site, shape);
        await row.prepare?.(site, shape);
      };
      const { small, bytes } = shapes[shape];
      if (shape === 'wide') return [name, { small, ...row, prepare }];
      const own = { ...row, zkCli: undefined, peerJob: undefined };
      return [`${name}, ${shape}`, { ...own, small, prepare, hasLargeValues: bytes === largeValueBytes }];
    }),
  );
  return Object.fromEntries(entries);
}
