// The command table. Modules load lazily, to keep startup fast.

import type { Command } from 'commander';
import type { Context } from '../lib/context.ts';

export type Register = (program: Command, context: Context) => void;

interface CommandRow {
  readonly group: string;
  readonly name: string;
  readonly load: () => Promise<Register>;
}

type Loaded = Readonly<Record<string, Register>>;

/** Builds a command table entry. The module's `register…` export is found by prefix, as a bundler may add exports. */
const row = (group: string, name: string, load: () => Promise<Loaded>): CommandRow => ({
  group: `${group}:`,
  name,
  load: async () => {
    const exported = Object.entries(await load());
    return exported.find(([key]) => key.startsWith('register'))![1];
  },
});

/** The four-letter words that are also top-level commands. */
const words = [
  ['srvr', 'version, role, load and latency of each server'],
  ['mntr', 'all metrics of each server'],
  ['cons', 'connections of each server'],
  ['conf', 'configuration of each server'],
  ['envi', 'environment of each server'],
  ['ruok', 'check that each server is running'],
  ['wchs', 'number of watches of each server'],
] as const;

/** All commands, in help order. `server` and `cli` appear only for the help: main.ts and run.ts dispatch them. */
export const commands: readonly CommandRow[] = [
  row('Everyday', 'ls', () => import('./data/ls.ts')),
  row('Everyday', 'get', () => import('./data/get.ts')),
  row('Everyday', 'set', () => import('./data/set.ts')),
  row('Everyday', 'create', () => import('./data/create.ts')),
  row('Everyday', 'rm', () => import('./data/rm.ts')),
  row('Everyday', 'stat', () => import('./data/stat.ts')),
  row('Everyday', 'tree', () => import('./data/tree.ts')),
  row('Everyday', 'watch', () => import('./data/watch.ts')),
  row('Everyday', 'cli', () => import('./zkcli/help.ts')),
  row('Everyday', 'console', () => import('./console/console.ts')),
  row('Everyday', 'dev', () => import('./dev/dev.ts')),
  row('Everyday', 'context', () => import('./context/context.ts')),
  row('More node commands', 'find', () => import('./data/find.ts')),
  row('More node commands', 'grep', () => import('./data/grep.ts')),
  row('More node commands', 'du', () => import('./data/du.ts')),
  row('More node commands', 'count', () => import('./data/count.ts')),
  row('More node commands', 'cp', () => import('./data/cp.ts')),
  row('More node commands', 'mv', () => import('./data/mv.ts')),
  row('More node commands', 'edit', () => import('./data/edit.ts')),
  row('More node commands', 'touch', () => import('./data/touch.ts')),
  row('More node commands', 'txn', () => import('./data/txn.ts')),
  row('More node commands', 'changes', () => import('./data/changes.ts')),
  row('More node commands', 'quota', () => import('./data/quota.ts')),
  row('History', 'history', () => import('./history/history.ts')),
  row('History', 'undo', () => import('./history/undo.ts')),
  row('History', 'restore', () => import('./history/restore.ts')),
  row('Import and export', 'export', () => import('./data/export.ts')),
  row('Import and export', 'import', () => import('./data/import.ts')),
  row('Import and export', 'diff', () => import('./data/diff.ts')),
  row('Import and export', 'sync', () => import('./data/sync.ts')),
  row('Recipes', 'lock', () => import('./recipes/lock.ts')),
  row('Recipes', 'elect', () => import('./recipes/elect.ts')),
  row('Recipes', 'semaphore', () => import('./recipes/semaphore.ts')),
  row('Recipes', 'barrier', () => import('./recipes/barrier.ts')),
  row('Recipes', 'queue', () => import('./recipes/queue.ts')),
  row('Recipes', 'counter', () => import('./recipes/counter.ts')),
  row('Servers and ensembles', 'server', () => import('./server/help.ts')),
  row('Servers and ensembles', 'cluster', () => import('./cluster/cluster.ts')),
  row('Servers and ensembles', 'config', () => import('./cluster/config.ts')),
  row('Servers and ensembles', 'init', () => import('./init/init.ts')),
  row('Servers and ensembles', 'migrate', () => import('./migrate/migrate.ts')),
  row('Monitoring', 'doctor', () => import('./doctor/doctor.ts')),
  row('Monitoring', 'top', () => import('./monitor/top.ts')),
  row('Monitoring', 'ping', () => import('./monitor/ping.ts')),
  row('Monitoring', 'health', () => import('./monitor/health.ts')),
  row('Monitoring', 'sessions', () => import('./monitor/sessions.ts')),
  row('Monitoring', 'session', () => import('./monitor/session.ts')),
  row('Monitoring', 'watchers', () => import('./monitor/watchers.ts')),
  row('Monitoring', 'ephemerals', () => import('./data/ephemerals.ts')),
  row('Monitoring', 'trace', () => import('./cluster/trace.ts')),
  ...words.map(([word, description]) =>
    row('Four-letter words', word, async () => ({
      register: (await import('./monitor/four-letter.ts')).wordCommand(word, description),
    })),
  ),
  row('Security', 'acl', () => import('./security/acl.ts')),
  row('Security', 'access', () => import('./security/access.ts')),
  row('Security', 'certs', () => import('./security/certs.ts')),
  row('Security', 'users', () => import('./security/users.ts')),
  row('Backups and data files', 'backup', () => import('./backup/backup.ts')),
  row('Backups and data files', 'snapshot', () => import('./storage/snapshot.ts')),
  row('Backups and data files', 'log', () => import('./storage/log.ts')),
  row('Backups and data files', 'purge', () => import('./storage/purge.ts')),
  row('Backups and data files', 'import-zk', () => import('./storage/import-zk.ts')),
  row('Advanced', 'bench', () => import('./dev/bench.ts')),
  row('Advanced', 'sim', () => import('./sim/sim.ts')),
  row('Advanced', 'kubernetes', () => import('./kubernetes/kubernetes.ts')),
  row('Advanced', 'sbom', () => import('./help/sbom.ts')),
  row('Help', 'cheat', () => import('./help/cheat.ts')),
  row('Help', 'explain', () => import('./help/explain.ts')),
  row('Help', 'completion', () => import('./help/completion.ts')),
  row('Help', 'complete', () => import('./help/complete.ts')),
];
