// The commands for backups, snapshots and logs. Their floor is that of a client which reads each node or change.

import { asAdmin } from './row.ts';
import type { Input, Needs, Rows, Site } from './row.ts';
import { onTrees, rewrite } from './shapes.ts';

const reading = (size: number): Needs => ({ reads: size });

const backupLine = (input: Input): string => `backup run ${input.dir}/backup ${asAdmin(input)}`;
const restoreLine = ({ dir }: Input): string => `backup restore ${dir}/backup --data-dir ${dir}/restored`;
const saveLine = (input: Input): string => `snapshot save ${input.dir}/snapshot ${asAdmin(input)}`;

/** A row whose input is what other commands have written. */
const after = (...lines: readonly ((input: Input) => string)[]) => ({
  needs: reading,
  async prepare(site: Site): Promise<void> {
    for (const lineOf of lines) await site.corral(lineOf(site));
  },
});

const onTree = onTrees({
  'backup run': { ...after(), shapes: ['wide', 'large values'], command: backupLine },
  'backup verify': { ...after(backupLine), command: ({ dir }) => `backup verify ${dir}/backup` },
  'backup restore': { ...after(backupLine), command: restoreLine },
  'snapshot save': { ...after(), command: saveLine },
  'snapshot inspect': { ...after(saveLine), command: ({ dir }) => `snapshot inspect ${dir}/snapshot --nodes` },
  'snapshot diff': {
    ...after(saveLine),
    needs: (size) => reading(2 * size),
    command: ({ dir }) => `snapshot diff ${dir}/snapshot ${dir}/snapshot`,
  },
  'doctor --data-dir': { ...after(backupLine, restoreLine), command: ({ dir }) => `doctor --data-dir ${dir}/restored` },
  'import-zk': {
    ...after(backupLine, restoreLine),
    command: ({ dir }) => `import-zk ${dir}/restored ${dir}/imported --data-log-dir ${dir}/restored`,
  },
});

/** Too few changes for a snapshot, so they are all in the first log. */
const onLog = { small: 300, prepare: rewrite, needs: reading };

export const dataFileRows: Rows = {
  ...onTree,
  'log dump': { ...onLog, command: ({ dataDir }) => `log dump ${dataDir}/version-2/log.1` },
  'log verify': { ...onLog, command: ({ dataDir }) => `log verify ${dataDir}/version-2/log.1` },
};
