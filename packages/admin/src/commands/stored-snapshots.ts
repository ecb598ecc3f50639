// The admin command `stored_snapshots`. With `txn_log`, it lets the CLI replay the history in its own process.

import type { Config } from '@corral/config';
import { storedSnapshots } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { dataDirs } from '@corral/storage';

/** Lists the snapshots, or with `zxid` sends one, uncompressed. */
export async function serveStoredSnapshots(config: Config, zxid: string | undefined) {
  if (!config.adminSnapshotEnabled)
    return { kind: 'refused', status: 503, error: 'admin.snapshot.enabled is false' } as const;
  const stored = await storedSnapshots(dataDirs(config));
  if (zxid === undefined) {
    const snapshots = stored.map((one) => ({ zxid: formatZxid(one.zxid), time: one.time }));
    return { kind: 'fields', fields: { snapshots } } as const;
  }
  const snapshot = stored.find((one) => formatZxid(one.zxid) === zxid);
  if (snapshot !== undefined) return { kind: 'stream', snapshot, headers: {} } as const;
  return { kind: 'refused', status: 410, error: 'no snapshot has that zxid; it may have been purged' } as const;
}
