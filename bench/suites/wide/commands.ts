// The commands that read or change many nodes. Those of queues are in queues.ts, and those of data files in files.ts.

import { writeFile } from 'node:fs/promises';
import { inWindows } from '@corral/client';
import { asAdmin, range } from './row.ts';
import type { Input, Needs, Rows, Site } from './row.ts';
import { allShapes, fill, onTrees, rewrite, valueOf } from './shapes.ts';
import type { ShapeName, TreeRow } from './shapes.ts';

const structures: readonly ShapeName[] = ['wide', 'deep'];

/** The limit of memory is stated for 100,000 nodes. */
const atLimit = { small: 1000 };

const reading = (size: number): Needs => ({ reads: size });
/** A node's value and its ACL are a request each. */
const exporting = (size: number): Needs => ({ reads: 2 * size });
const copying = (size: number): Needs => ({ reads: 2 * size, creates: size });
const deleting = (size: number): Needs => ({ reads: size, deletes: size });
const settingAcls = (size: number): Needs => ({ reads: size, sets: size });

const twin = (site: Site, shape: ShapeName): Promise<void> => fill(site, shape, `${site.root}-twin`);
const deleted = ({ zk, root }: Site): Promise<unknown> => zk.deleteTree(root);

const setAll = ({ zk, root, size }: Site): Promise<unknown> =>
  inWindows(range(size), (n) => zk.set(`${root}/node-${n}`, valueOf(size + n)));

/** Zxids that a row's `prepare` leaves for its command. */
let [beforeChange, lastChange] = ['', ''];
const zxidOf = ({ lastZxid }: Site['zk']): string => `0x${lastZxid.toString(16)}`;

async function changeAll(site: Site): Promise<void> {
  beforeChange = zxidOf(site.zk);
  await setAll(site);
}

/** Every format, and every shape in the default one. */
function fileRows(format: string): Record<string, TreeRow> {
  const file = ({ dir }: Input): string => `${dir}/tree.${format}`;
  const exportLine = (input: Input): string => `export ${input.root} -f ${file(input)}`;
  const shapes = format === 'json' ? allShapes : (['wide'] as const);
  const fromFile = { ...atLimit, shapes, prepare: (site: Site) => site.corral(exportLine(site)) };
  return {
    [`export ${format}`]: { ...atLimit, shapes, needs: exporting, command: exportLine },
    [`import ${format}`]: {
      ...fromFile,
      needs: (size) => ({ creates: size }),
      command: (input) => `import ${file(input)} ${input.root}-copy`,
    },
    [`diff ${format}`]: { ...fromFile, needs: reading, command: (input) => `diff ${input.root} file:${file(input)}` },
  };
}

/** A line that zkCli and `corral cli` both take. */
const shellRow = (needs: (size: number) => Needs, line: (input: Input) => string): TreeRow => ({
  small: 100,
  needs,
  command: (input) => `cli ${line(input)}`,
  zkCli: line,
});

const onTree = onTrees({
  'ls -R': { shapes: structures, needs: reading, command: ({ root }) => `ls -R ${root}` },
  tree: { needs: reading, command: ({ root }) => `tree ${root}` },
  find: { needs: reading, command: ({ root }) => `find ${root} --name *7` },
  du: { needs: reading, command: ({ root }) => `du ${root}` },
  count: { small: 100, needs: () => ({ reads: 1 }), command: ({ root }) => `count ${root}` },
  ephemerals: { needs: reading, command: ({ root }) => `ephemerals ${root}` },
  grep: { shapes: allShapes, needs: reading, command: ({ root }) => `grep id=7 ${root}` },
  'acl set -R': {
    shapes: structures,
    needs: settingAcls,
    command: ({ root }) => `acl set -R ${root} world:anyone:cdrwa`,
  },
  'rm -r': { shapes: structures, needs: deleting, command: ({ root }) => `rm -r ${root}` },
  'cli ls -R': shellRow(reading, ({ root }) => `ls -R ${root}`),
  'cli deleteall': shellRow(deleting, ({ root }) => `deleteall ${root}`),
  'cli setAcl -R': shellRow(settingAcls, ({ root }) => `setAcl -R ${root} world:anyone:cdrwa`),
  ...fileRows('json'),
  ...fileRows('ndjson'),
  ...fileRows('yaml'),
  'diff of subtrees': {
    prepare: twin,
    needs: (size) => reading(2 * size),
    command: ({ root }) => `diff ${root} ${root}-twin`,
  },
  'sync, nothing to do': {
    prepare: twin,
    needs: (size) => reading(2 * size),
    command: ({ root }) => `sync ${root} ${root}-twin`,
  },
  'sync, all changed': {
    small: 100,
    prepare: (site, shape) => twin(site, shape).then(() => setAll(site)),
    needs: (size) => ({ reads: 2 * size, sets: size }),
    command: ({ root }) => `sync ${root} ${root}-twin`,
  },
  txn: {
    small: 50,
    prepare: ({ root, size, dir }) =>
      writeFile(
        `${dir}/txn`,
        range(size)
          .map((n) => `set ${root}/node-${n} value-${n}\n`)
          .join(''),
      ),
    needs: (size) => ({ sets: size }),
    command: ({ dir }) => `txn ${dir}/txn`,
  },
  'cp -r': { ...atLimit, shapes: allShapes, needs: copying, command: ({ root }) => `cp -r ${root} ${root}-copy` },
  'mv -r': {
    small: 30,
    needs: (size) => ({ ...copying(size), deletes: size }),
    command: ({ root }) => `mv -r ${root} ${root}-moved`,
  },
  // One list of names shows that the large input exceeds a transaction.
  'mv -r, too large': {
    small: 400,
    mayRefuse: true,
    needs: (size) => (size > 5000 ? { reads: 1 } : { ...copying(size), deletes: size }),
    command: ({ root }) => `mv -r ${root} ${root}-moved`,
  },
  restore: {
    ...atLimit,
    shapes: allShapes,
    prepare: deleted,
    needs: (size) => ({ reads: size, creates: size }),
    command: (input) => `restore ${input.root} ${asAdmin(input)}`,
  },
  'restore --at': {
    small: 100,
    prepare: changeAll,
    needs: (size) => ({ reads: 2 * size, sets: size }),
    command: (input) => `restore ${input.root} --at ${beforeChange} ${asAdmin(input)}`,
  },
  'export --at': {
    small: 100,
    prepare: changeAll,
    needs: exporting,
    command: (input) => `export ${input.root} --at ${beforeChange} ${asAdmin(input)}`,
  },
  'diff --from': {
    small: 100,
    mayRefuse: true,
    prepare: changeAll,
    needs: (size) => reading(2 * size),
    command: (input) => `diff ${input.root} --from ${beforeChange} ${asAdmin(input)}`,
  },
  undo: {
    small: 50,
    async prepare({ zk, root, size }) {
      const tx = zk.multi();
      for (const n of range(size)) tx.delete(`${root}/node-${n}`);
      await tx.commit();
      lastChange = zxidOf(zk);
    },
    needs: (size) => ({ reads: size, creates: size }),
    command: (input) => `undo ${lastChange} ${asAdmin(input)}`,
  },
  'history --deleted': {
    prepare: deleted,
    needs: reading,
    command: (input) => `history ${input.root} --deleted ${asAdmin(input)}`,
  },
  doctor: { mayRefuse: true, needs: reading, command: () => 'doctor' },
});

const onChanges = { small: 300, prepare: rewrite, needs: reading };

export const commandRows: Rows = {
  ...onTree,
  history: { ...onChanges, command: (input) => `history ${input.root} ${asAdmin(input)}` },
  changes: {
    ...onChanges,
    command: ({ root, admin }) => `changes ${root} --since oldest --no-follow --admin ${admin}`,
  },
};
