// The admin command `txn_log`: decided transactions as they lie in the logs, for `corral backup`. The tail of a log may be cut
// after a change of leader, so only what this server has applied while it is in step with a quorum is handed out.

import { readdir } from 'node:fs/promises';
import { logFileHeader, snapshotsIn } from '@corral/core';
import type { LogRecord } from '@corral/core';
import { counterOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { DecidedLog, ServerFacts } from './server-status.ts';
import { DamagedLog, readerOf, recordsOf } from '../storage/log-reader.ts';
import type { LogReader, Span } from '../storage/log-reader.ts';
import type { EngineHost } from '../host/host.ts';
import { dataDirs } from '../storage/restore.ts';

/** An answer ends with the record that passes this. */
const pageBytes = 4 << 20;

type Facts = Pick<ServerFacts, 'config' | 'mode' | 'lastZxid'>;

/** Undefined when the server cannot vouch for an answer now. Without `after`, it only tells where its history stands. */
export async function readDecidedLog(host: EngineHost, facts: Facts, after?: number): Promise<DecidedLog | undefined> {
  // A read-only member has replayed its whole log, including proposals that may never be decided.
  const isInStep = (): boolean => facts.mode() !== 'read-only' && facts.mode() !== 'looking';
  if (!isInStep()) return undefined;
  const { tree } = host.engine.inspect();
  const standing = { history: host.historyName(), lastZxid: tree.lastZxid, time: Date.now(), bytes: logFileHeader() };
  if (after === undefined) return { ...standing, reach: 'follows' };
  // The beginning of an epoch is no transaction: one member names its tree after it, another after the last transaction.
  const isReached = after <= (counterOf(after as Zxid) === 0 ? facts.lastZxid() : tree.lastZxid);
  if (!isReached) return { ...standing, reach: 'behind' };
  const { snapDir, logDir } = dataDirs(facts.config);
  const reader = readerOf(tree, logDir);
  const logs = await reader.files();
  const snapshots = snapshotsIn(await readdir(snapDir)).map(({ zxid }) => zxid);
  const found = await pageOf(reader, { after, upTo: standing.lastZxid });
  // A file that was purged meanwhile has left a hole in the page.
  const left = new Set((await reader.files()).map(({ name }) => name));
  if (!isInStep() || host.engine.inspect().tree !== tree || logs.some(({ name }) => !left.has(name))) return undefined;
  const zxids = found.map(({ zxid }) => zxid);
  const { reach, count } = judge({ after, upTo: standing.lastZxid, zxids, snapshots, oldestLog: logs.at(0)?.zxid });
  const records = found.slice(0, count).map(({ bytes, payloadEnd }) => bytes.subarray(0, payloadEnd + 1));
  return { ...standing, reach, bytes: Buffer.concat([logFileHeader(), ...records]) };
}

/** The records from the zxid `after` on, that one included, as far as they can be read. */
async function pageOf(reader: LogReader, { after, upTo }: Span): Promise<LogRecord[]> {
  const page: LogRecord[] = [];
  let bytes = 0;
  try {
    for await (const slice of reader.slices({ after: after - 1, upTo }, 'oldest')) {
      for (const record of recordsOf(slice)) {
        // Apache repeats a zxid for an error that changes nothing.
        if (record.zxid <= (page.at(-1)?.zxid ?? after - 1) || record.zxid > upTo) continue;
        page.push(record);
        if (record.zxid > after) bytes += record.payloadEnd;
        if (bytes >= pageBytes) return page;
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
  }
  return page;
}

interface Found extends Span {
  /** Of the records from `after` on. */
  readonly zxids: readonly number[];
  readonly snapshots: readonly number[];
  readonly oldestLog: number | undefined;
}

/** Whether the records continue `after`, and how many of them do so without a hole. */
export function judge({ after, upTo, zxids, snapshots, oldestLog = Infinity }: Found) {
  const isLogged = zxids[0] === after;
  // The numbers cannot show that the end of an epoch is missing. A snapshot in between may stand for it.
  const follows = (zxid: number, before: number): boolean =>
    zxid === before + 1 ||
    (counterOf(zxid as Zxid) === 1 &&
      (before !== after || isLogged || snapshots.includes(after)) &&
      !snapshots.some((snapshot) => snapshot > before && snapshot < zxid));
  let [count, last] = [Number(isLogged), after];
  while (count < zxids.length && follows(zxids[count], last)) last = zxids[count++];
  if (last > after || upTo <= after) return { reach: 'follows', count } as const;
  const isSkipped =
    !isLogged && oldestLog <= after && counterOf(after as Zxid) > 0 && counterOf(zxids[0] as Zxid) === 1;
  return { reach: isSkipped ? 'foreign' : 'lost', count: 0 } as const;
}
