// Detects data files that were deleted (a stray `rm -rf`, a cleanup job) or replaced by a copy (a move to another
// disk), and rewrites them from memory. Otherwise the server would keep running and lose its data on the next restart.

import { SnapshotCancelled } from '@corral/core';
import type { Disk } from '@corral/core';
import type { Logger } from '@corral/platform';

const checkEveryMs = 1000;

/** Periodically checks for deleted or replaced data files. Returns a function that stops the checks. */
export function guardFiles(disk: Disk, writeSnapshot: () => Promise<unknown>, logger: Logger): () => void {
  let isBusy = false;
  /** Deleted files whose replacement snapshot was canceled. The next check retries it. */
  let pending: readonly string[] = [];
  disk.rememberFiles();
  const check = (): void => {
    if (isBusy) return;
    isBusy = true;
    disk.restoreDeleted((error, found = []) => {
      const files = [...new Set([...pending, ...found])];
      const restored = error === undefined && files.length > 0 ? snapshotAfter(files) : Promise.resolve();
      void restored.finally(() => (isBusy = false));
    });
  };
  const snapshotAfter = async (files: readonly string[]): Promise<void> => {
    logger.error(
      { files },
      'DATA FILES WERE DELETED OR REPLACED while the server was running; rewriting them from memory',
    );
    pending = [];
    try {
      await writeSnapshot();
      logger.warn({}, 'the data files were rewritten: nothing is lost');
    } catch (error) {
      if (error instanceof SnapshotCancelled) pending = files;
      else
        logger.error(
          { error: (error as Error).message },
          'the data files could not be rewritten: back up this server now',
        );
    }
  };
  const timer = setInterval(check, checkEveryMs).unref();
  return () => clearInterval(timer);
}
