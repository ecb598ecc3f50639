// After a SNAP, the leader's snapshot replaces the local history. Once it is durable, later snapshots and all logs are
// removed, newest first. A crash at any point recovers either the earlier state or the snapshot, and the next start
// removes leftover logs.

import type { Zxid } from '@corral/protocol';
import { logFilesIn, newestFirst, snapshotsIn } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';
import { forgetNewestLog } from './newest-log.ts';
import { directoriesAside } from './set-aside.ts';

/** Removes the files that the durable snapshot `zxid` replaces, or moves them into the subdirectory `aside`. */
export function retireHistory(files: Files, dirs: HistoryDirs, zxid: Zxid, aside?: string): void {
  const { snapDir, logDir } = dirs;
  const name = aside === undefined ? undefined : directoriesAside(files, dirs, aside);
  const retire = (dir: string, file: string): void => {
    if (name === undefined) files.remove(`${dir}/${file}`);
    else files.rename(`${dir}/${file}`, `${dir}/${name}/${file}`);
  };
  forgetNewestLog(files, dirs);
  const replaced = snapshotsIn(files.list(snapDir)).filter(
    (snapshot) => snapshot.zxid > zxid || (name !== undefined && snapshot.zxid < zxid),
  );
  for (const file of newestFirst(dirs, replaced, logFilesIn(files.list(logDir)))) retire(file.dir, file.name);
}
