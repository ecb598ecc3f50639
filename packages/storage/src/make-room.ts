// Frees disk space before startup. A running server snapshots only after a commit, which a full volume prevents.

import { join } from 'node:path';
import type { LiveSettings } from '@corral/config';
import {
  RecoveryRefused,
  RestoredState,
  compactHistory,
  isDiskFull,
  isSetAside,
  keptDirs,
  planDisk,
  purge,
  recover,
  run,
  snapshotBytesOf,
  snapshotOf,
} from '@corral/core';
import type { DiskPlan, DiskUsage, HistoryDirs, ReplicaOptions } from '@corral/core';
import type { Logger } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import { measureDisk } from './disk-usage.ts';
import { NodeFiles, temporaryPrefix } from './node-files.ts';
import { NodeStorage } from './node-storage.ts';
import { dataDirs, recoveryOptions } from './restore.ts';
import { storedPositions } from './retention-file.ts';
import { awaitsTakeover, diskPolicy, isPurging, purgeCommand, purgesTakeover } from './retention.ts';
import { removeMoved, takenOverFiles } from './takeover-files.ts';
import { releaseTakeover } from './takeover.ts';
import { promised } from './task.ts';

/** Room for the epoch files and a new log. */
const startBytes = 512 << 10;
/** Room for the log until the first snapshot is written. */
const leadBytes = 4 << 20;

/** True if the server lacks room for its first writes, or for a snapshot that is due. */
const isFull = ({ snapVolume, logVolume = snapVolume }: DiskUsage, plan: DiskPlan): boolean =>
  Math.min(snapVolume.freeBytes, logVolume.freeBytes) < startBytes ||
  (plan.tailBytes >= plan.intervalBytes && (!plan.hasRoomForSnapshot || plan.spareBytes < leadBytes));

/** The caller must hold the lock of the data directories. Returns the usage afterward. */
export async function makeRoom(settings: LiveSettings, options: ReplicaOptions, logger: Logger): Promise<DiskUsage> {
  const dirs = dataDirs(settings.config);
  removeLeftovers(dirs, logger);
  removeLeftovers(keptDirs(dirs), logger);
  let usage = await measureDisk(dirs);
  const backups = storedPositions(dirs.snapDir, usage).map(({ zxid }) => zxid);
  const planFor = (treeBytes: number): DiskPlan =>
    planDisk(usage, { ...diskPolicy(settings, usage, backups), makesRoom: true }, treeBytes, Date.now());
  if (!isFull(usage, planFor(Infinity))) return usage;
  const isFirstStart = awaitsTakeover(settings);
  if (isFirstStart || (!purgesTakeover(settings) && (await takenOverFiles(dirs)).length > 0))
    logger.warn(
      { directory: dirs.snapDir, freeBytes: usage.snapVolume.freeBytes },
      `disk space is low, and the files from before the takeover stay until you run \`${purgeCommand(settings.config)}\`. ` +
        'If that frees too little, set autopurge.purgeInterval=1, which lets a start replace them all by one snapshot',
    );
  const state = isPurging(settings) && !isFirstStart ? intactState(settings, options, logger) : undefined;
  if (state === undefined) return usage;
  const treeBytes = snapshotBytesOf(state);
  if (!isFull(usage, planFor(treeBytes))) return usage;
  if (purgesTakeover(settings)) {
    releaseTakeover(dirs);
    await removeMoved(dirs, await takenOverFiles(dirs));
    usage = await measureDisk(dirs);
  }
  for (let plan = planFor(treeBytes); plan.isShort; plan = planFor(treeBytes)) {
    const { keep } = plan;
    const removed = await promised<readonly string[]>((done) =>
      run(purge(new NodeStorage(), dirs, keep, undefined, plan), done),
    );
    const logBytes = usage.logs.reduce((sum, { bytes, isTakenOver }) => (isTakenOver === true ? sum : sum + bytes), 0);
    if (removed.length > 0) logger.warn({ files: removed.length }, 'disk space is low: old snapshots and logs deleted');
    else if (keep === 1 && logBytes > plan.intervalBytes && (await compact(dirs, state, options)))
      logger.warn({ zxid: formatZxid(state.tree.lastZxid) }, 'disk space is low: the log was replaced by a snapshot');
    else {
      const advice = keep > 1 ? `remove autopurge.snapRetainCount=${keep}` : 'free space for one snapshot';
      logger.warn(
        { directory: dirs.snapDir, freeBytes: usage.snapVolume.freeBytes, snapshotBytes: treeBytes },
        `disk space is low, and nothing more can be purged: enlarge the volume, or ${advice}`,
      );
      break;
    }
    usage = await measureDisk(dirs);
  }
  return usage;
}

/** Each crash during a snapshot leaves a temporary file of up to its size. */
function removeLeftovers({ snapDir, logDir }: HistoryDirs, logger: Logger): void {
  const files = new NodeFiles();
  for (const dir of new Set([snapDir, logDir]))
    for (const name of files.list(dir).filter((one) => one.startsWith(temporaryPrefix))) {
      files.remove(join(dir, name));
      logger.info({ file: join(dir, name) }, 'temporary file of an interrupted write deleted');
    }
}

/** Undefined if the history is in any doubt: a repair may need every file, and a snapshot would hide the damage. */
function intactState({ config }: LiveSettings, options: ReplicaOptions, logger: Logger): RestoredState | undefined {
  // No takeover is left to record, and a record would not fit.
  const [files, recovery] = [new NodeFiles(), { ...recoveryOptions(config, logger), beforeRepairs: () => undefined }];
  if (isSetAside(files, recovery.snapDir)) return undefined;
  try {
    const { target, notes, missingFile, snapshotFile } = recover(files, recovery, () => new RestoredState(options));
    for (const note of notes) logger.warn({}, note);
    const isWrong = (options.digestEnabled && target.hasDiverged) || target.tree.lastZxid < target.comparableFrom;
    return isWrong || missingFile !== undefined || snapshotFile === undefined ? undefined : target;
  } catch (error) {
    if (error instanceof RecoveryRefused) return undefined;
    throw error;
  }
}

/** False if not even a compressed snapshot fits. */
async function compact(dirs: HistoryDirs, state: RestoredState, options: ReplicaOptions): Promise<boolean> {
  for (const compression of ['none', 'gz'] as const) {
    try {
      await promised((done) =>
        run(compactHistory(new NodeStorage(), dirs, snapshotOf(state, options), compression), done),
      );
      return true;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }
  return false;
}
