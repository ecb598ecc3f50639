// A server's own volume for the duration of a test, and the history on it. Mounting needs root.

import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { atExit, run } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { eventually } from '../../harness/wait.ts';

export const mb = 1_000_000;

export function mountVolume(server: Server, bytes: number): void {
  const { dataDir, sid } = server;
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', dataDir]);
  mounted.add(dataDir);
  onTestFinished(async ({ task }) => {
    await server.stop('SIGKILL');
    if (task.result?.state === 'fail') await run('cp', ['-a', dataPath(server), server.dir], { allowFailure: true });
    unmount(dataDir);
  });
  if (sid > 0) writeFileSync(join(dataDir, 'myid'), `${sid}\n`);
}

const mounted = new Set<string>();
atExit(() => mounted.forEach(unmount));

function unmount(dir: string): void {
  spawnSync('umount', ['--lazy', dir]);
  mounted.delete(dir);
}

/** During `work`, another program's file takes all but `freeBytes` of the volume. */
export async function withNeighbor({ dataDir }: Server, freeBytes: number, work: () => Promise<void>): Promise<void> {
  const file = join(dataDir, 'neighbor');
  // It fails if the server has written since the measurement.
  await eventually(() => {
    const { bavail, bsize } = statfsSync(dataDir);
    return run('fallocate', ['-l', `${bavail * bsize - freeBytes}`, file]);
  });
  await work();
  rmSync(file);
}

export const dataPath = ({ dataDir }: Server, ...names: string[]): string => join(dataDir, 'version-2', ...names);

/** The snapshots and logs, also those in subdirectories, as paths from `version-2`. */
export const historyOf = (server: Server): string[] =>
  readdirSync(dataPath(server), { recursive: true, encoding: 'utf8' }).filter((path) =>
    /(^|\/)(log|snapshot)\.[\da-f]+$/.test(path),
  );

export function newestLog(server: Server): string {
  const zxids = historyOf(server).flatMap((path) => (path.startsWith('log.') ? [parseInt(path.slice(4), 16)] : []));
  return dataPath(server, `log.${Math.max(...zxids).toString(16)}`);
}
