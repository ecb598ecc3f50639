// The admin command `txn_log`: raw committed transactions for `corral backup`. A new leader may truncate the tail of a
// log, so only transactions that this server has applied while in sync with a quorum are returned.

import { readdir } from 'node:fs/promises';
import { logFileHeader, snapshotsIn } from '@corral/core';
import type { LogRecord } from '@corral/core';
import { counterOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { CommittedLog, ServerStatus } from './server-status.ts';
import { DamagedLog, readerOf, recordsOf } from '../storage/log-reader.ts';
import type { LogReader, Span } from '../storage/log-reader.ts';
import type { EngineHost } from '../host/host.ts';
import { dataDirs } from '../storage/restore.ts';

/** Size limit of one page of log records. The record that reaches the limit is still included. */
const pageBytes = 4 << 20;

type Facts = Pick<ServerStatus, 'config' | 'mode' | 'lastZxid'>;

/**
 * Reads committed transactions from zxid `after` on; without `after`, returns only the current position. Undefined if
 * the server is out of sync with a quorum, or its log files changed during the read.
 */
export async function readCommittedLog(
  host: EngineHost,
  facts: Facts,
  after?: number,
): Promise<CommittedLog | undefined> {
  const page = await readCommitted(host, facts, after, pageBytes);
  if (page === undefined) return undefined;
  const { records, ...position } = page;
  const framed = records.map(({ bytes, payloadEnd }) => bytes.subarray(0, payloadEnd + 1));
  return { ...position, bytes: Buffer.concat([logFileHeader(), ...framed]) };
}

/** Like `readCommittedLog`, but returns the records, of about `bytesMax` bytes. */
export async function readCommitted(
  host: EngineHost,
  facts: Facts,
  after: number | undefined,
  bytesMax: number,
): Promise<(Omit<CommittedLog, 'bytes'> & { readonly records: readonly LogRecord[] }) | undefined> {
  // A read-only member has replayed its whole log, including proposals that may never commit.
  const isInSync = (): boolean => facts.mode() !== 'read-only' && facts.mode() !== 'looking';
  if (!isInSync()) return undefined;
  const { tree } = host.engine.inspect();
  const position = { history: host.historyName(), lastZxid: tree.lastZxid, time: Date.now(), records: [] };
  if (after === undefined) return { ...position, reach: 'follows' };
  // A zxid with counter 0 is not a transaction: for the same state, some members report it and others the last
  // transaction.
  const isReached = after <= (counterOf(after as Zxid) === 0 ? facts.lastZxid() : tree.lastZxid);
  if (!isReached) return { ...position, reach: 'behind' };
  const { snapDir, logDir } = dataDirs(facts.config);
  const reader = readerOf(tree, logDir);
  const logs = await reader.files();
  const snapshots = snapshotsIn(await readdir(snapDir)).map(({ zxid }) => zxid);
  const found = await pageOf(reader, { after, upTo: position.lastZxid }, bytesMax);
  // List the log files again: a concurrent purge may have left a gap in the transactions just read.
  const left = new Set((await reader.files()).map(({ name }) => name));
  if (!isInSync() || host.engine.inspect().tree !== tree || logs.some(({ name }) => !left.has(name))) return undefined;
  const zxids = found.map(({ zxid }) => zxid);
  const { reach, count } = checkContinuity({
    after,
    upTo: position.lastZxid,
    zxids,
    snapshots,
    oldestLog: logs.at(0)?.zxid,
  });
  return { ...position, reach, records: found.slice(0, count) };
}

/** Reads one page of log records, starting at zxid `after` inclusive and stopping at any unreadable record. */
async function pageOf(reader: LogReader, { after, upTo }: Span, bytesMax: number): Promise<LogRecord[]> {
  const page: LogRecord[] = [];
  let bytes = 0;
  try {
    for await (const slice of reader.slices({ after: after - 1, upTo }, 'oldest')) {
      for (const record of recordsOf(slice)) {
        // Skip records out of range, and repeated zxids: Apache reuses a zxid for an error that changes nothing.
        if (record.zxid <= (page.at(-1)?.zxid ?? after - 1) || record.zxid > upTo) continue;
        page.push(record);
        if (record.zxid > after) bytes += record.payloadEnd;
        if (bytes >= bytesMax) return page;
      }
    }
  } catch (error) {
    if (!(error instanceof DamagedLog)) throw error;
  }
  return page;
}

interface Found extends Span {
  /** The zxids of the records read, starting at `after`. */
  readonly zxids: readonly number[];
  readonly snapshots: readonly number[];
  readonly oldestLog: number | undefined;
}

/** Checks that the records continue from zxid `after`, and counts those before the first gap. */
export function checkContinuity({ after, upTo, zxids, snapshots, oldestLog = Infinity }: Found) {
  const isLogged = zxids[0] === after;
  // Zxids cannot show that the last records of an epoch are missing; a snapshot between two records suggests it.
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
