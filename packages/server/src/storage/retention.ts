// Decides how much history a purge retains, by age and size, and reports how far back the history reaches.

import { readdirSync, statSync } from 'node:fs';
import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { logFilesIn, snapshotsIn } from '@corral/core';
import type { HistoryDirs } from '@corral/core';
import type { LiveSettings } from '../config/live.ts';
import { labelFilesIn } from './label-files.ts';

const defaults = { hours: 24, bytesMax: 10 * 2 ** 30, diskShare: 0.1 };

/** Stands in for the statfs result of a file system that does not report its size: unlimited space. */
const unknownDisk = { bsize: 1, blocks: Infinity, bavail: Infinity };

interface Named {
  readonly name: string;
  readonly zxid: number;
}

interface Measured {
  readonly zxid: number;
  readonly bytes: number;
  readonly modified: number;
}

/** The snapshots, logs and `clients.<zxid>` files of a server, each sorted by zxid. */
type HistoryFiles = Readonly<Record<'snapshots' | 'logs' | 'labels', readonly Measured[]>>;

export interface Retention {
  readonly retainMs: number;
  readonly bytesMax: number;
  /** Disk space of all snapshots, logs and client labels. */
  readonly bytes: number;
  /** Zxid of the oldest snapshot to retain; Infinity if there is none. */
  readonly keepFrom: number;
  /** Number of snapshots before `keepFrom`. */
  readonly expired: number;
}

/** The snapshots from which the log can be replayed. A SNAP removes all logs, which cuts off the older snapshots. */
function continued<T extends { readonly zxid: number }>(snapshots: readonly T[], firstLog = Infinity): T[] {
  return snapshots.slice(
    Math.max(
      0,
      snapshots.findLastIndex(({ zxid }) => zxid < firstLog),
    ),
  );
}

/** The oldest snapshot from which the log can be replayed, and when it was written. Undefined if none can be read. */
export function historyReach({ snapDir, logDir }: HistoryDirs): { zxid: number; since: number } | undefined {
  try {
    const oldest = continued(snapshotsIn(readdirSync(snapDir)), logFilesIn(readdirSync(logDir)).at(0)?.zxid).at(0);
    return oldest && { zxid: oldest.zxid, since: Math.round(statSync(join(snapDir, oldest.name)).mtimeMs) };
  } catch {
    return undefined;
  }
}

const sumOf = (files: readonly Measured[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** The size of the files that cover `zxid` and everything after it. */
const bytesFrom = (files: readonly Measured[], zxid: number): number => sumOf(continued(files, zxid + 1));

/** The zxid of the last snapshot at or before the time `since`, or of a later one if the files exceed `bytesMax`. */
export function oldestRetained({ snapshots, logs, labels }: HistoryFiles, since: number, bytesMax: number): number {
  let oldest = Infinity;
  for (const { zxid, modified } of continued(snapshots, logs.at(0)?.zxid).reverse()) {
    if (bytesFrom(snapshots, zxid) + bytesFrom(logs, zxid) + bytesFrom(labels, zxid) > bytesMax) break;
    oldest = zxid;
    if (modified <= since) break;
  }
  return oldest;
}

export function retainMsOf(settings: LiveSettings): number {
  const isExplicit = settings.isGiven('purgeIntervalHours') || settings.isGiven('snapRetainCount');
  return (settings.config.historyRetainHours ?? (isExplicit ? 0 : defaults.hours)) * 3_600_000;
}

export async function planRetention(settings: LiveSettings, { snapDir, logDir }: HistoryDirs): Promise<Retention> {
  const files = {
    snapshots: await measure(snapDir, snapshotsIn),
    logs: await measure(logDir, logFilesIn),
    labels: await measure(snapDir, labelFilesIn),
  };
  const bytes = sumOf(Object.values(files).flat());
  const disks = await Promise.all([snapDir, logDir].map((dir) => statfs(dir).catch(() => unknownDisk)));
  const { historyMaxSizeMb } = settings.config;
  const bytesMax = Math.min(...disks.map((disk) => sizeLimit(historyMaxSizeMb, bytes, disk)));
  const retainMs = retainMsOf(settings);
  const keepFrom = retainMs === 0 ? Infinity : oldestRetained(files, Date.now() - retainMs, bytesMax);
  return { retainMs, bytesMax, bytes, keepFrom, expired: files.snapshots.filter(({ zxid }) => zxid < keepFrom).length };
}

/**
 * The size limit of retained snapshots and logs. At most as much as they leave free, as a full disk halts the server.
 */
export function sizeLimit(
  givenMb: number | undefined,
  used: number,
  disk: Record<'bsize' | 'blocks' | 'bavail', number>,
): number {
  const { bsize, blocks, bavail } = disk;
  const wanted =
    givenMb === undefined ? Math.min(defaults.bytesMax, blocks * bsize * defaults.diskShare) : givenMb * 2 ** 20;
  return Math.floor(Math.min(wanted, (used + bavail * bsize) / 2));
}

async function measure(dir: string, select: (names: string[]) => readonly Named[]): Promise<Measured[]> {
  const files: Measured[] = [];
  for (const { name, zxid } of select(await readdir(dir))) {
    const found = await stat(join(dir, name)).catch(() => undefined);
    // A preallocated log is sparse, so count its blocks.
    if (found !== undefined)
      files.push({ zxid, bytes: Math.min(found.size, found.blocks * 512 || Infinity), modified: found.mtimeMs });
  }
  return files;
}
