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

/** Uses the module's `register…` export, found by prefix because a bundler may add other exports. */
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

/** In help order. `server` and `cli` are listed only for the help: main.ts and run.ts dispatch them. */
export const commands: readonly CommandRow[] = [
  row('Server', 'dev', () => import('./dev/dev.ts')),
  row('Server', 'server', () => import('./server/help.ts')),
  row('Server', 'cluster', () => import('./cluster/cluster.ts')),
  row('Server', 'config', () => import('./cluster/config.ts')),
  row('Server', 'init', () => import('./init/init.ts')),
  row('Server', 'migrate', () => import('./migrate/migrate.ts')),
  row('Server', 'kubernetes', () => import('./kubernetes/kubernetes.ts')),
  row('Server', 'certs', () => import('./security/certs.ts')),
  row('Server', 'users', () => import('./security/users.ts')),
  row('Server', 'import-zk', () => import('./storage/import-zk.ts')),
  row('Server', 'purge', () => import('./storage/purge.ts')),
  row('Server', 'log', () => import('./storage/log.ts')),
  row('Server', 'snapshot', () => import('./storage/snapshot.ts')),
  row('Server', 'backup', () => import('./backup/backup.ts')),
  row('Data', 'cli', () => import('./zkcli/help.ts')),
  row('Data', 'ls', () => import('./data/ls.ts')),
  row('Data', 'get', () => import('./data/get.ts')),
  row('Data', 'set', () => import('./data/set.ts')),
  row('Data', 'create', () => import('./data/create.ts')),
  row('Data', 'rm', () => import('./data/rm.ts')),
  row('Data', 'stat', () => import('./data/stat.ts')),
  row('Data', 'tree', () => import('./data/tree.ts')),
  row('Data', 'find', () => import('./data/find.ts')),
  row('Data', 'grep', () => import('./data/grep.ts')),
  row('Data', 'du', () => import('./data/du.ts')),
  row('Data', 'count', () => import('./data/count.ts')),
  row('Data', 'cp', () => import('./data/cp.ts')),
  row('Data', 'mv', () => import('./data/mv.ts')),
  row('Data', 'edit', () => import('./data/edit.ts')),
  row('Data', 'touch', () => import('./data/touch.ts')),
  row('Data', 'acl', () => import('./security/acl.ts')),
  row('Data', 'access', () => import('./security/access.ts')),
  row('Data', 'quota', () => import('./data/quota.ts')),
  row('Data', 'txn', () => import('./data/txn.ts')),
  row('Observe', 'watch', () => import('./data/watch.ts')),
  row('Observe', 'top', () => import('./monitor/top.ts')),
  row('Observe', 'ping', () => import('./monitor/ping.ts')),
  row('Observe', 'sessions', () => import('./monitor/sessions.ts')),
  row('Observe', 'session', () => import('./monitor/session.ts')),
  row('Observe', 'watchers', () => import('./monitor/watchers.ts')),
  row('Observe', 'ephemerals', () => import('./data/ephemerals.ts')),
  row('Observe', 'trace', () => import('./cluster/trace.ts')),
  ...words.map(([word, description]) =>
    row('Observe', word, async () => ({
      register: (await import('./monitor/four-letter.ts')).wordCommand(word, description),
    })),
  ),
  row('Observe', 'health', () => import('./monitor/health.ts')),
  row('Observe', 'doctor', () => import('./doctor/doctor.ts')),
  row('Move', 'export', () => import('./data/export.ts')),
  row('Move', 'import', () => import('./data/import.ts')),
  row('Move', 'diff', () => import('./data/diff.ts')),
  row('Move', 'sync', () => import('./data/sync.ts')),
  row('Coordinate', 'lock', () => import('./recipes/lock.ts')),
  row('Coordinate', 'elect', () => import('./recipes/elect.ts')),
  row('Coordinate', 'semaphore', () => import('./recipes/semaphore.ts')),
  row('Coordinate', 'barrier', () => import('./recipes/barrier.ts')),
  row('Coordinate', 'queue', () => import('./recipes/queue.ts')),
  row('Coordinate', 'counter', () => import('./recipes/counter.ts')),
  row('Measure', 'bench', () => import('./dev/bench.ts')),
  row('Measure', 'sim', () => import('./sim/sim.ts')),
  row('Help', 'context', () => import('./context/context.ts')),
  row('Help', 'completion', () => import('./help/completion.ts')),
  row('Help', 'complete', () => import('./help/complete.ts')),
  row('Help', 'cheat', () => import('./help/cheat.ts')),
  row('Help', 'explain', () => import('./help/explain.ts')),
  row('Help', 'sbom', () => import('./help/sbom.ts')),
];
