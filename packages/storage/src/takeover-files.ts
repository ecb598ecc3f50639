// Measures and deletes the files from before a takeover (takeover.ts).

import { rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { HistoryDirs, MeasuredFile } from '@corral/core';
import { bytesOf, namesIn } from './disk-usage.ts';
import { unlessMissing } from './node-files.ts';
import { onSnapshotDisk, rm, stat } from './snapshot-disk.ts';
import { dataFilesIn, eachDir, movedDir, recordOf, takenOverUpTo, takeoverDir } from './takeover.ts';

export interface TakenOverFile extends MeasuredFile {
  readonly name: string;
  readonly path: string;
  readonly isMoved: boolean;
}

/** Those that are still in place, and those that were moved. Snapshots come before logs, each oldest first. */
export async function takenOverFiles(dirs: HistoryDirs): Promise<TakenOverFile[]> {
  const files: TakenOverFile[] = [];
  const add = async (dir: string, upTo: number, isMoved: boolean): Promise<void> => {
    for (const name of upTo < 0 ? [] : await namesIn(dir)) {
      // `placeFor` numbers a second file of the same name.
      const zxid = dataFilesIn([isMoved ? name.replace(/-\d+$/, '') : name]).at(0)?.zxid;
      if (zxid === undefined || zxid > upTo) continue;
      const path = join(dir, name);
      const found = await stat(path).catch(unlessMissing);
      if (found !== undefined)
        files.push({ name, path, zxid, isMoved, bytes: bytesOf(found), modified: found.mtimeMs });
    }
  };
  for (const dir of eachDir(dirs)) {
    await add(movedDir(dir), Infinity, true);
    await add(dir, await onSnapshotDisk(() => takenOverUpTo(dir)), false);
  }
  return files.sort((a, b) => Number(isLog(a)) - Number(isLog(b)) || a.zxid - b.zxid);
}

export const isLog = ({ name }: TakenOverFile): boolean => name.startsWith('log.');

/** Deletes moved files. With the last file from before the takeover, its record goes too. */
export async function removeMoved(dirs: HistoryDirs, moved: readonly TakenOverFile[]): Promise<void> {
  for (const { path } of moved) await rm(path, { force: true });
  if ((await takenOverFiles(dirs)).length > 0) return;
  for (const dir of eachDir(dirs)) {
    await rm(recordOf(dir), { force: true });
    // They stay if the operator has put something there.
    for (const empty of [movedDir(dir), takeoverDir(dir)]) await rmdir(empty).catch(() => undefined);
  }
}
