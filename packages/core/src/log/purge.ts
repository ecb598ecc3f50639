// Decides which files of a data directory are no longer needed. Pure: the server lists, verifies and deletes.

import type { Zxid } from '@corral/protocol';
import { logsAfter } from './file-names.ts';
import type { NamedFile } from './file-names.ts';

/** History that a purge retains besides its newest snapshots. */
export interface Retained {
  /** The snapshots from this zxid on, with their logs. */
  readonly keepFrom?: number | undefined;
  /** The logs from this zxid on, even without a snapshot. */
  readonly logsFrom?: number | undefined;
}

export interface PurgeInput extends Retained {
  /** All snapshots, oldest first. `valid`: its checksums were verified. */
  readonly snapshots: readonly (NamedFile & { readonly valid: boolean })[];
  /** Every log, oldest first. */
  readonly logs: readonly NamedFile[];
  /** Number of valid snapshots to keep. */
  readonly keep: number;
}

export interface PurgeDecision {
  readonly snapshots: readonly string[];
  readonly logs: readonly string[];
}

/**
 * Keeps the newest `keep` valid snapshots and every log that leads from the oldest of them to the present. A snapshot that
 * does not verify never counts, and with too few that do, nothing is deleted.
 */
export function decidePurge({
  snapshots,
  logs,
  keep,
  keepFrom = Infinity,
  logsFrom = Infinity,
}: PurgeInput): PurgeDecision {
  const valid = snapshots.filter((snapshot) => snapshot.valid);
  const oldestKept = valid.at(-Math.max(1, keep));
  if (oldestKept === undefined) return { snapshots: [], logs: [] };
  const first = Math.min(oldestKept.zxid, keepFrom) as Zxid;
  const needed = new Set(logsAfter(logs, Math.min(first, logsFrom) as Zxid).map((log) => log.name));
  return {
    snapshots: snapshots.filter((snapshot) => snapshot.zxid < first).map((snapshot) => snapshot.name),
    logs: logs.filter((log) => !needed.has(log.name)).map((log) => log.name),
  };
}

/** The same for the files `kept` from before a SNAP. No recovery needs them, so unverified snapshots count too. */
export function decideKeptPurge(
  { snapshots, logs, keep, keepFrom = Infinity, logsFrom = Infinity }: PurgeInput,
  kept: Record<'snapshots' | 'logs', readonly NamedFile[]>,
): PurgeDecision {
  const zxids = [...new Set([...snapshots, ...kept.snapshots].map(({ zxid }) => zxid))].sort((a, b) => a - b);
  if (snapshots.length === 0) return { snapshots: [], logs: [] };
  const first = Math.min(zxids.at(-keep) ?? zxids[0], keepFrom);
  const starts = [...logs, ...kept.logs]
    .map(({ zxid }) => zxid)
    .filter((zxid) => zxid <= Math.min(first + 1, logsFrom));
  const firstLog = Math.min(first, logsFrom) === snapshots.at(-1)!.zxid ? Infinity : Math.max(...starts);
  return {
    snapshots: kept.snapshots.filter(({ zxid }) => zxid < first).map(({ name }) => name),
    logs: kept.logs.filter(({ zxid }) => zxid < firstLog).map(({ name }) => name),
  };
}
