// Copies a ZooKeeper or Corral data directory into a new one. The source is only read. The copy is valid if it recovers
// to the same last zxid.

import { copyFileSync, existsSync } from 'node:fs';
import * as path from 'node:path';
import { logFilesIn, rosterFile, snapshotsIn } from '@corral/core';
import { protectSecret } from '@corral/platform';
import { NodeFiles, lastRestoreFile } from '@corral/storage';
import { diagnose, directoriesOf } from './doctor.ts';
import type { DataDirectories, Diagnosis } from './doctor.ts';

export interface ImportPlan {
  /** The result of checking the source directories, as `corral doctor --data-dir` does. */
  readonly diagnosis: Diagnosis;
  /** The files to copy, in order. */
  readonly copies: readonly { readonly from: string; readonly to: string }[];
}

const files = new NodeFiles();
const smallFiles = ['acceptedEpoch', 'currentEpoch', rosterFile, lastRestoreFile];

/** Verifies the whole source and lists the files to copy. */
export function planImport(from: DataDirectories, to: DataDirectories): ImportPlan {
  const [source, target] = [directoriesOf(from), directoriesOf(to)];
  // Copy snapshots first: if a server is writing to the source, the logs then cover every snapshot.
  const names = files.list(source.snapDir);
  const kept = [...snapshotsIn(names).map(({ name }) => name), ...smallFiles.filter((name) => names.includes(name))];
  const logs = logFilesIn(files.list(source.logDir)).map(({ name }) => name);
  const pair = (fromDir: string, toDir: string) => (name: string) => ({
    from: path.join(fromDir, name),
    to: path.join(toDir, name),
  });
  const ids = existsSync(path.join(from.dataDir, 'myid')) ? ['myid'] : [];
  return {
    diagnosis: diagnose(from),
    copies: [
      ...ids.map(pair(from.dataDir, to.dataDir)),
      ...kept.map(pair(source.snapDir, target.snapDir)),
      ...logs.map(pair(source.logDir, target.logDir)),
    ],
  };
}

/** True if the directories contain no files. */
export function isUnused(directories: DataDirectories): boolean {
  const { snapDir, logDir } = directoriesOf(directories);
  return [directories.dataDir, snapDir, logDir].every((dir) => files.list(dir).length === 0);
}

/** Copies the planned snapshots and logs durably, and returns the diagnosis of the target directory. */
export function runImport({ copies }: ImportPlan, to: DataDirectories, onProgress: (count: number) => void): Diagnosis {
  const { snapDir, logDir } = directoriesOf(to);
  for (const dir of [snapDir, logDir]) files.makeDir(dir);
  let count = 0;
  for (const { from, to: target } of copies) {
    copyFileSync(from, target);
    protectSecret(target);
    files.sync(target);
    onProgress(++count);
  }
  for (const dir of [to.dataDir, snapDir, logDir]) files.syncDir(dir);
  return diagnose(to);
}
