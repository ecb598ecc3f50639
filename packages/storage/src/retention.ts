// Translates the settings into the policy of the disk budget, and reports how far back the history reaches.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { retainHoursDefault } from '@corral/config';
import type { Config, LiveSettings } from '@corral/config';
import { keptDirs, logFilesIn, reaching, snapshotsIn } from '@corral/core/storage';
import type { DiskPolicy, DiskUsage, HistoryDirs } from '@corral/core';
import type { Volumes } from './disk-usage.ts';
import { NodeFiles } from './node-files.ts';
import { dataDirs, dirArguments } from './restore.ts';
import { isTakeover } from './takeover.ts';

export const snapshotsKeptMin = 3;
const defaults = { bytesMax: 10 * 2 ** 30, diskShare: 0.1 };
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

/** Only the setting that would make ZooKeeper purge asks for its files. A hot change merely adjusts or starts that. */
export const purgesTakeover = (settings: LiveSettings): boolean =>
  settings.isGivenAtStart('purgeIntervalHours') && settings.startConfig.purgeIntervalHours > 0 && isPurging(settings);

/** True if the files are ZooKeeper's, no start has recorded that yet, and no setting asks for their purge. */
export const awaitsTakeover = (settings: LiveSettings): boolean =>
  !purgesTakeover(settings) && isTakeover(new NodeFiles(), dataDirs(settings.config));

/** An operator's own cleanup does not see `history/`, so a server that never purges has it only on request. */
export const keepsHistory = ({ config, startConfig }: LiveSettings): boolean =>
  config.purgeIntervalHours > 0 ||
  startConfig.purgeIntervalHours > 0 ||
  (config.historyRetainHours ?? config.historyMaxSizeMb) !== undefined;

type Directories = Pick<Config, 'dataDir' | 'dataLogDir'>;

export const purgeCommand = (config: Directories): string => `corral purge ${dirArguments(config)}`;
export const purgeAsideCommand = (config: Directories): string => `${purgeCommand(config)} --set-aside`;

/** The `history.*` settings as they apply. */
export interface HistoryLimits {
  readonly retainHours: number;
  readonly maxSizeMb?: number | undefined;
}

export const historyLimits = ({ config, hasAutopurgeLines }: LiveSettings): HistoryLimits => ({
  retainHours: config.historyRetainHours ?? (hasAutopurgeLines ? 0 : retainHoursDefault),
  maxSizeMb: config.historyMaxSizeMb,
});

/** The policy without `autopurge` settings. `backups`: the zxids from which backups will continue. */
export function historyPolicy(
  { retainHours, maxSizeMb }: HistoryLimits,
  { snapVolume, logVolume = snapVolume }: Volumes,
  backups: readonly number[],
): DiskPolicy {
  const given = maxSizeMb === undefined ? undefined : maxSizeMb * 2 ** 20;
  const share = Math.min(snapVolume.bytes, logVolume.bytes) * defaults.diskShare;
  const bytesMax = given ?? Math.min(share, defaults.bytesMax);
  return {
    keep: snapshotsKeptMin,
    keepMin: 1,
    retainMs: retainHours * 3_600_000,
    bytesMax,
    backups: { zxids: backups, bytesMax },
    // The default snapSizeLimitInKb is early enough for a purge to meet the limit of a large disk.
    paceBytes: given ?? (share >= defaults.bytesMax ? Infinity : share),
    logBytesMin,
  };
}

export function diskPolicy(settings: LiveSettings, volumes: Volumes, backups: readonly number[] = []): DiskPolicy {
  const { historyRetainHours, historyMaxSizeMb, snapRetainCount } = settings.config;
  const keep = Math.max(snapshotsKeptMin, snapRetainCount);
  // With only autopurge.* given, the server behaves as ZooKeeper does until the volume is in danger.
  const isLikeApache = settings.hasAutopurgeLines && (historyRetainHours ?? historyMaxSizeMb) === undefined;
  return {
    ...historyPolicy(historyLimits(settings), volumes, backups),
    keep,
    ...(settings.isGiven('snapRetainCount') && { keepMin: keep }),
    ...(isLikeApache && { bytesMax: Number.MAX_SAFE_INTEGER, paceBytes: Infinity }),
  };
}
