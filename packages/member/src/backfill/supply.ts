// Answers another member's requests for committed history:
//
//   offer AFTER UP_TO          FROM TO [TIME SIZE ENDING]: the newest gapless part of that range, and its snapshot at FROM
//   log AFTER UP_TO ANCHORED   LAST, and the records up to it. If ANCHORED is 1, the record AFTER comes first
//   snapshot ZXID OFFSET       OFFSET, and the next bytes of that file

import { open } from 'node:fs/promises';
import { beginningOf, gapsOf, isGap, readForward, undatedSnapshots } from '@corral/history';
import type { LocalArchive } from '@corral/history';
import { limits } from '@corral/protocol';
import { onSnapshotDisk, stat } from '@corral/storage';
import type { EngineHost } from '../host/host.ts';
import { appliedArchive, readCommitted } from '../status/committed-log.ts';
import type { ServerStatus } from '../status/server-status.ts';
import type { Kind, Message } from './peer-calls.ts';

/** Small, because proposals and acknowledgements wait behind a response. */
const pageBytes = 256 << 10;
export const snapshotEndings: readonly string[] = ['', '.gz', '.snappy'];

export interface Member {
  readonly host: EngineHost;
  readonly facts: ServerStatus;
}

export const supply: Record<Kind, (member: Member, numbers: readonly number[]) => Promise<Message | undefined>> = {
  async offer({ host, facts }, [after = 0, upTo = 0]) {
    const archive = await appliedArchive(host, facts, 'undated');
    if (archive === undefined) return undefined;
    let [from, to] = [Math.max(after, await beginningOf(archive)), Math.min(upTo, archive.lastZxid)];
    for (const gap of (await gapsOf(archive, to, { keys: [] })).reverse()) {
      if (gap.upTo >= to) to = gap.after;
      else from = Math.max(from, gap.upTo);
    }
    if (from >= to) return undefined;
    const snapshots = await undatedSnapshots(host.disk.dirs);
    const snapshot = snapshots.findLast(({ zxid }) => zxid < to);
    // A snapshot that this server received may lie a little before the end of its gap, at the end of an epoch.
    if (snapshot === undefined || snapshot.zxid <= after || !(await leadsOn(archive, snapshot.zxid, from)))
      return { numbers: [from, to] };
    const { mtimeMs, size } = await stat(snapshot.file);
    const ending = snapshotEndings.findLastIndex((one) => snapshot.file.endsWith(one));
    return { numbers: [snapshot.zxid, to, Math.ceil(mtimeMs), size, ending] };
  },

  async log({ host, facts }, [after = 0, upTo = 0, anchored]) {
    const page = await readCommitted(host, facts, after, pageBytes);
    if (page?.reach !== 'follows') return undefined;
    const records = page.records.filter(({ zxid }) => zxid <= upTo && (zxid > after || anchored === 1));
    const bytes = Buffer.concat(records.map((record) => record.bytes));
    // A packet above the limit would end the connection.
    if (bytes.length > limits.learnerFieldBytesMax - pageBytes) return undefined;
    return { numbers: [records.at(-1)?.zxid ?? after], bytes };
  },

  async snapshot({ host }, [zxid, position = 0]) {
    const snapshot = (await undatedSnapshots(host.disk.dirs)).find((one) => one.zxid === zxid);
    if (snapshot === undefined) return undefined;
    return onSnapshotDisk(async () => {
      const handle = await open(snapshot.file);
      const buffer = Buffer.allocUnsafe(pageBytes);
      const { bytesRead } = await handle.read({ buffer, position }).finally(() => handle.close());
      return { numbers: [position], bytes: buffer.subarray(0, bytesRead) };
    });
  },
};

/** True if no transaction is missing between the two zxids. */
async function leadsOn(archive: LocalArchive, after: number, upTo: number): Promise<boolean> {
  for await (const item of readForward(archive, { after, upTo }, { keys: [] })) if (isGap(item)) return false;
  return true;
}
