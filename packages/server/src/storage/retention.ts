// Translates the settings into the policy of the disk budget, and reports how far back the history reaches.

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { logFilesIn, reaching, snapshotsIn } from '@corral/core';
import type { DiskPolicy, DiskUsage, HistoryDirs } from '@corral/core';
import type { LiveSettings } from '../config/live.ts';
import type { Volumes } from './disk-usage.ts';

export const snapshotsKeptMin = 3;
const defaults = { hours: 24, bytesMax: 10 * 2 ** 30, diskShare: 0.1 };
/** More than the preallocated end of a log, which would otherwise cause snapshots by itself. */
const logBytesMin = 2 * 2 ** 20;

/** The oldest snapshot from which the log can be replayed, and when it was written. A SNAP cuts off older ones. */
interface Reach {
  readonly zxid: number;
  readonly since: number;
}

export function reachOf({ snapshots, logs }: DiskUsage): Reach | undefined {
  const oldest = reaching(snapshots, logs.at(0)?.zxid).at(0);
  return oldest && { zxid: oldest.zxid, since: Math.round(oldest.modified) };
}

/** Like `reachOf`, for tools: it blocks. Undefined if the directories cannot be read. */
export function historyReach({ snapDir, logDir }: HistoryDirs): Reach | undefined {
  try {
    const oldest = reaching(snapshotsIn(readdirSync(snapDir)), logFilesIn(readdirSync(logDir)).at(0)?.zxid).at(0);
    return oldest && { zxid: oldest.zxid, since: Math.round(statSync(join(snapDir, oldest.name)).mtimeMs) };
  } catch {
    return undefined;
  }
}

export const isPurging = ({ config }: LiveSettings): boolean => config.purgeIntervalHours > 0;

export function diskPolicy(settings: LiveSettings, { snapVolume, logVolume = snapVolume }: Volumes): DiskPolicy {
  const { historyRetainHours, historyMaxSizeMb, snapRetainCount } = settings.config;
  const isCountGiven = settings.isGiven('snapRetainCount');
  // With only autopurge.* given, the server behaves as ZooKeeper does until the volume is in danger.
  const isLikeApache = historyRetainHours === undefined && (isCountGiven || settings.isGiven('purgeIntervalHours'));
  const given = historyMaxSizeMb === undefined ? undefined : historyMaxSizeMb * 2 ** 20;
  const share = Math.min(snapVolume.bytes, logVolume.bytes) * defaults.diskShare;
  const keep = Math.max(snapshotsKeptMin, snapRetainCount);
  return {
    keep,
    keepMin: isCountGiven ? keep : 1,
    retainMs: isLikeApache ? 0 : (historyRetainHours ?? defaults.hours) * 3_600_000,
    bytesMax: given ?? (isLikeApache ? Number.MAX_SAFE_INTEGER : Math.min(share, defaults.bytesMax)),
    // The default snapSizeLimitInKb is early enough for a purge to meet the limit of a large disk.
    paceBytes: given ?? (isLikeApache || share >= defaults.bytesMax ? Infinity : share),
    logBytesMin,
  };
}
