// Facts about the machine that belong to every result, and warnings when it is not suitable for measurements.

import { mkdir, statfs } from 'node:fs/promises';
import { availableParallelism, cpus, loadavg, totalmem } from 'node:os';
import { apacheVersions } from '../../../tests/harness/apache.ts';
import { store } from '../../../tests/harness/places.ts';
import { run } from '../../../tests/harness/process.ts';
import { openFilesMax } from '../../generator/proc.ts';
import { etcdVersion } from './etcd.ts';
import type { ServerKind } from './servers.ts';

const tmpfsMagic = 0x01021994;
const busyLoad = 0.5;
/** File descriptors that a server needs in addition to its connections: logs, snapshots, JAR files. */
const spareFiles = 200;

async function apacheFacts(): Promise<string> {
  const output = await run('java', ['-version']);
  const java = /version "([^"]+)"/.exec(output)?.[1] ?? 'unknown version';
  return `Apache ZooKeeper ${apacheVersions.apache} on Java ${java}`;
}

/** Describes the machine for the report, one fact per line. Call it before measuring: it reads the system load. */
export async function machineFacts(kinds: readonly ServerKind[]): Promise<string[]> {
  const model = cpus()[0]?.model ?? 'unknown processor';
  const memory = (totalmem() / 1024 ** 3).toFixed(0);
  const load = loadavg()[0] ?? 0;
  const programs = [`Node ${process.versions.node}`];
  if (kinds.includes('apache')) programs.push(await apacheFacts());
  if (kinds.includes('etcd')) programs.push(`etcd ${await etcdVersion()}`);
  return [
    `${new Date().toISOString().slice(0, 10)}, ${availableParallelism()} cores (${model}), ${memory} GiB`,
    programs.join('; '),
    `load average when the run began: ${load.toFixed(2)}`,
  ];
}

/** Why this machine is a bad place to measure just now; empty when it is a good one. */
export async function machineWarnings(): Promise<string[]> {
  const warnings: string[] = [];
  const load = loadavg()[0] ?? 0;
  if (load > busyLoad)
    warnings.push(`something else is running (load average ${load.toFixed(2)}): figures will be noisy`);
  await mkdir(store, { recursive: true });
  if ((await statfs(store)).type === tmpfsMagic) warnings.push('data lies in memory (tmpfs): fsync costs nothing here');
  return warnings;
}

/** Throws if the open-file limit is too low for this many connections. */
export function checkOpenFiles(connections: number): void {
  const [needed, allowed] = [connections + spareFiles, openFilesMax()];
  if (needed <= allowed) return;
  throw new Error(
    `${connections} connections need ${needed} open files, and the limit is ${allowed}: raise it (ulimit -n)`,
  );
}
