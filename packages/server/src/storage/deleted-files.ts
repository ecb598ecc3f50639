// Detects deleted data files, after `rm -rf` in the wrong directory or a clean-up job, and a log that was replaced by a copy,
// as by moving the directory to another disk. Without this, the server would continue unaware and lose everything with its
// next start. All data is still in memory, so it is written again.

import { SnapshotCancelled } from '@corral/core';
import type { Disk } from '@corral/core';
import type { Logger } from '../logging/logger.ts';

const checkEveryMs = 1000;

/** Looks regularly whether the files are still there. The result ends that. */
export function guardFiles(disk: Disk, writeSnapshot: () => Promise<unknown>, logger: Logger): () => void {
  let isBusy = false;
  /** Deleted files whose snapshot was cancelled, so that the next check repeats it. */
  let owed: readonly string[] = [];
  disk.rememberFiles();
  const check = (): void => {
    if (isBusy) return;
    isBusy = true;
    disk.restoreDeleted((error, found = []) => {
      const files = [...new Set([...owed, ...found])];
      const restored = error === undefined && files.length > 0 ? snapshotAfter(files) : Promise.resolve();
      void restored.finally(() => (isBusy = false));
    });
  };
  const snapshotAfter = async (files: readonly string[]): Promise<void> => {
    logger.error(
      { files },
      'SOMEBODY HAS DELETED OR REPLACED FILES of this running server: it writes them anew from memory',
    );
    owed = [];
    try {
      await writeSnapshot();
      logger.warn({}, 'the files are written anew: nothing is lost');
    } catch (error) {
      if (error instanceof SnapshotCancelled) owed = files;
      else
        logger.error(
          { error: (error as Error).message },
          'the files could not be written anew: back up this server now',
        );
    }
  };
  const timer = setInterval(check, checkEveryMs).unref();
  return () => clearInterval(timer);
}
