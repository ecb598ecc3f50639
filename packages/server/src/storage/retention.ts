// Translates the settings into the policy of the disk budget, and reports how far back the history reaches.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { keptDirs, logFilesIn, reaching, snapshotsIn } from '@corral/core/storage';
import type { DiskPolicy, DiskUsage, HistoryDirs } from '@corral/core';
import type { LiveSettings } from '../config/live.ts';
import type { Volumes } from './disk-usage.ts';
import { NodeFiles } from './node-files.ts';
import { dirArguments } from './restore.ts';
import type { Config } from '../config/load.ts';

export const snapshotsKeptMin = 3;
const defaults = { hours: 24, bytesMax: 10 * 2 ** 30, diskShare: 0.1 };
/** More than the preallocated end of a log, which would otherwise cause snapshots by itself. */
const logBytesMin = 2 * 2 ** 20;

/** The oldest snapshot from which the log can be replayed, and when it was written. */
interface Reach {
  readonly zxid: number;
  readonly since: number;
}

export function reachOf({ snapshots, logs }: DiskUsage, completeFrom = 0): Reach | undefined {
  const oldest = reaching(snapshots, logs.at(0)?.zxid).find(({ zxid }) => zxid >= completeFrom);
  return oldest && { zxid: oldest.zxid, since: Math.round(oldest.modified) };
}

/** Like `reachOf`, for tools: it blocks. Undefined if the directories cannot be read. */
export function historyReach(dirs: HistoryDirs): Reach | undefined {
  try {
    const [files, places] = [new NodeFiles(), [dirs, keptDirs(dirs)]];
    const logs = logFilesIn(places.flatMap(({ logDir }) => files.list(logDir)));
    const oldest = reaching(snapshotsIn(places.flatMap(({ snapDir }) => files.list(snapDir))), logs.at(0)?.zxid).at(0);
    if (oldest === undefined) return undefined;
    const { snapDir } = places.find((place) => files.list(place.snapDir).includes(oldest.name))!;
    return { zxid: oldest.zxid, since: Math.round(statSync(join(snapDir, oldest.name)).mtimeMs) };
  } catch {
    return undefined;
  }
}

export const isPurging = ({ config }: LiveSettings): boolean => config.purgeIntervalHours > 0;

/** An operator's own cleanup does not see `history/`, so without purging it exists only on request. */
export const keepsHistory = (settings: LiveSettings): boolean =>
  isPurging(settings) || (settings.config.historyRetainHours ?? settings.config.historyMaxSizeMb) !== undefined;

export const purgeAsideCommand = (config: Pick<Config, 'dataDir' | 'dataLogDir'>): string =>
  `corral purge ${dirArguments(config)} --set-aside`;

/** `backups`: the zxids from which backups will continue. */
export function diskPolicy(
  settings: LiveSettings,
  { snapVolume, logVolume = snapVolume }: Volumes,
  backups: readonly number[] = [],
): DiskPolicy {
  const { historyRetainHours, historyMaxSizeMb, snapRetainCount } = settings.config;
  const isCountGiven = settings.isGiven('snapRetainCount');
  // With only autopurge.* given, the server behaves as ZooKeeper does until the volume is in danger.
  const isLikeApache = historyRetainHours === undefined && (isCountGiven || settings.isGiven('purgeIntervalHours'));
  const given = historyMaxSizeMb === undefined ? undefined : historyMaxSizeMb * 2 ** 20;
  const share = Math.min(snapVolume.bytes, logVolume.bytes) * defaults.diskShare;
  const keep = Math.max(snapshotsKeptMin, snapRetainCount);
  const bytesMax = given ?? Math.min(share, defaults.bytesMax);
  return {
    keep,
    keepMin: isCountGiven ? keep : 1,
    retainMs: isLikeApache ? 0 : (historyRetainHours ?? defaults.hours) * 3_600_000,
    bytesMax: isLikeApache && given === undefined ? Number.MAX_SAFE_INTEGER : bytesMax,
    backups: { zxids: backups, bytesMax },
    // The default snapSizeLimitInKb is early enough for a purge to meet the limit of a large disk.
    paceBytes: given ?? (isLikeApache || share >= defaults.bytesMax ? Infinity : share),
    logBytesMin,
  };
}
