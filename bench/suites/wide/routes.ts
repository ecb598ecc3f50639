// The HTTP routes that read or change many nodes. Their floor is that of a client which does the same job.

import type { Kit, Needs, Program, Rows } from './row.ts';
import { range } from './row.ts';
import { allShapes, onTrees, rewrite, valueOf } from './shapes.ts';

const reading = (size: number): Needs => ({ reads: size });

const getting =
  (pathOf: (root: string) => string): Program =>
  ({ http, root }) =>
  () =>
    http(pathOf(root));

/** Follows `next` to the last page. */
const paging =
  (pathOf: (root: string) => string, cursor = 'cursor'): Program =>
  ({ http, root }) =>
  async () => {
    for (let rest: string | null = ''; rest !== null;) {
      const { next } = JSON.parse(await http(pathOf(root) + rest)) as { next: string | null };
      rest = next === null ? null : `&${cursor}=${encodeURIComponent(next)}`;
    }
  };

const idOf = (plan: string): string => (JSON.parse(plan) as { id: string }).id;

/** Plans a change, and applies it. */
const changing =
  (changeOf: (kit: Kit) => object): Program =>
  (kit) => {
    const change = changeOf(kit);
    return async () => kit.http('/subtree/apply', { change, plan: idOf(await kit.http('/subtree/plan', { change })) });
  };

const linesOf = (size: number): string =>
  [{ path: '' }, ...range(size).map((n) => ({ path: `/node-${n}`, data: valueOf(n) }))]
    .map((node) => JSON.stringify(node))
    .join('\n');

const onTree = onTrees({
  'GET /tree': { needs: reading, program: paging((root) => `/tree?path=${root}&limit=1000&include=data`) },
  'GET /search': {
    shapes: allShapes,
    needs: reading,
    program: paging((root) => `/search?path=${root}&contains=id%3D7`),
  },
  'GET /space': { needs: reading, program: getting((root) => `/space?path=${root}`) },
  'GET /access/open-nodes': { needs: reading, program: getting(() => '/access/open-nodes') },
  'POST /subtree/export': {
    shapes: allShapes,
    needs: (size) => reading(2 * size),
    program:
      ({ http, root }) =>
      () =>
        http('/subtree/export', { path: root }),
  },
  'POST /subtree/apply, copy': {
    shapes: ['wide', 'deep'],
    small: 200,
    needs: (size) => ({ reads: 2 * size, creates: size }),
    program: changing(({ root }) => ({ action: 'copy', path: root, to: `${root}-copy` })),
  },
  'POST /subtree/apply, move': {
    small: 30,
    needs: (size) => ({ reads: 2 * size, creates: size, deletes: size }),
    program: changing(({ root }) => ({ action: 'move', path: root, to: `${root}-moved` })),
  },
  'POST /subtree/apply, delete': {
    small: 200,
    needs: (size) => ({ reads: size, deletes: size }),
    program: changing(({ root }) => ({ action: 'delete', path: root })),
  },
  'GET /history/deleted': {
    prepare: ({ zk, root }) => zk.deleteTree(root),
    needs: reading,
    program: paging((root) => `/history/deleted?path=${root}`),
  },
  'POST /history/restore': {
    small: 200,
    prepare: ({ zk, root }) => zk.deleteTree(root),
    needs: (size) => ({ reads: size, creates: size }),
    program:
      ({ http, root }) =>
      async () =>
        http('/history/restore', { path: root, plan: idOf(await http(`/history/restore?path=${root}`)) }),
  },
});

const onChanges = { small: 300, prepare: rewrite, needs: reading };

export const routeRows: Rows = {
  ...onTree,
  'POST /subtree/apply, import': {
    small: 200,
    needs: (size) => ({ creates: size }),
    program: changing(({ root, size }) => ({ action: 'import', nodes: linesOf(size), to: root })),
  },
  'GET /changes': { ...onChanges, program: getting((root) => `/changes?path=${root}&after=oldest&follow=false`) },
  'GET /storage/verify': { ...onChanges, program: getting(() => '/storage/verify?name=log.1') },
  'GET /history': { ...onChanges, small: 100, program: paging((root) => `/history?path=${root}&limit=500`) },
  'GET /txns': { ...onChanges, program: paging(() => '/txns?limit=500', 'from') },
};
