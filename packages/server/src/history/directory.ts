// Reads a data directory of Corral or Apache as the source of a log replay. It changes no file and takes no lock.

import { basename, join } from 'node:path';
import { LogScanner, listedPaths, logFilesIn, logHeaderBytes, snapshotsIn } from '@corral/core';
import type { HistoryDirs, NamedFile } from '@corral/core';
import { ProtocolError } from '@corral/protocol';
import { DamagedLog, LogReader } from '../storage/log-reader.ts';
import { NodeFiles, errorCode } from '../storage/node-files.ts';
import { readdir, stat } from '../storage/snapshot-disk.ts';
import { openSnapshot } from '../storage/snapshot-files.ts';
import type { Archive, StoredSnapshot } from './archive.ts';

function unlessMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error;
  return undefined;
}

export async function storedSnapshots(snapDir: string): Promise<StoredSnapshot[]> {
  const snapshots: StoredSnapshot[] = [];
  for (const { name, zxid } of snapshotsIn(await readdir(snapDir))) {
    const file = join(snapDir, name);
    const found = await stat(file).catch(unlessMissing);
    if (found !== undefined) snapshots.push({ zxid, time: Math.ceil(found.mtimeMs), read: () => snapshotBytes(file) });
  }
  return snapshots;
}

async function* snapshotBytes(file: string): AsyncGenerator<Uint8Array> {
  try {
    yield* openSnapshot(file);
  } catch (error) {
    throw errorCode(error) === 'ENOENT'
      ? new ProtocolError('the snapshot has been purged since the replay began')
      : error;
  }
}

/** Yields a running server's transaction log from zxid `after` to `upTo`, the last zxid that it has applied. */
export async function* appliedLog(reader: LogReader, after: number, upTo: number): AsyncGenerator<Uint8Array> {
  try {
    for await (const { bytes } of reader.slices({ after, upTo }, 'oldest')) yield bytes;
  } catch (error) {
    throw error instanceof DamagedLog ? new ProtocolError(error.message) : error;
  }
}

/** Opens a directory without the help of its server. Like recovery, it ignores a torn last write. */
export async function directoryArchive({ snapDir, logDir }: HistoryDirs, memoryMax: number): Promise<Archive> {
  const snapshots = await storedSnapshots(snapDir);
  // Corral lists its logs in a file, which shows if the newest ones are lost.
  const listed = listedPaths(new NodeFiles(), { snapDir, logDir }).map((path) => basename(path));
  const reader = new LogReader(logDir);
  const files = await reader.files();
  const endings = new Map<NamedFile, Ending>();
  const endingAt = async (index: number): Promise<Ending> => {
    const file = files[index];
    if (!endings.has(file)) endings.set(file, await endingOf(reader, logDir, file, files.at(index + 1)));
    return endings.get(file)!;
  };
  let logged = 0;
  for (let index = files.length - 1; index >= 0 && logged === 0; index--) {
    const { last, damage } = await endingAt(index);
    // Damage hides at least one transaction. Counting it makes a replay to the end fail instead of stopping early.
    logged = damage === undefined ? last : Math.max(last + 1, files[index].zxid);
  }
  async function* log(after: number): AsyncGenerator<Uint8Array> {
    for (const [index, { name }] of files.entries()) {
      if ((files.at(index + 1)?.zxid ?? Infinity) <= after + 1) continue;
      const { end, damage } = await endingAt(index);
      for await (const { bytes, offset } of reader.slicesOf(name, { after, upTo: Infinity }, 'oldest'))
        if (offset < end) yield bytes.subarray(0, logHeaderBytes + end - offset);
      if (damage !== undefined) throw new ProtocolError(damage);
    }
  }
  const lastZxid = Math.max(logged, snapshots.at(-1)?.zxid ?? 0, logFilesIn(listed).at(-1)?.zxid ?? 0);
  return { snapshots, lastZxid, lastTime: Date.now(), ttlNodes: 'on', memoryMax, log };
}

/** The zxid and the end offset of the last readable record of a log file. The zxid is 0 if there is none. */
interface Ending {
  readonly last: number;
  readonly end: number;
  readonly damage?: string;
}

async function endingOf(reader: LogReader, dir: string, { name }: NamedFile, next?: NamedFile): Promise<Ending> {
  let [from, slices, last] = [logHeaderBytes, 0, 0];
  const [files, file] = [new NodeFiles(), join(dir, name)];
  const scan = (offset: number): LogScanner =>
    new LogScanner({ size: files.size(file), read: (at, length) => files.read(file, at, length) }, offset);
  const { openFrom = Infinity } = scan(from);
  for await (const slice of reader.slicesOf(name, { after: -1, upTo: Infinity }, 'newest')) {
    if (slices === 0 && slice.last + 1 === next?.zxid) return { last: slice.last, end: slice.end };
    from = slice.offset;
    // Start before anything that may be torn: the last slice, and the last batch of a log that was never closed.
    if (++slices >= 2 && from < openFrom) break;
  }
  const scanner = scan(from);
  // Skip damage between records: a replay finds it by the checksum, and only if it needs that record.
  do for (let record = scanner.next(); record !== undefined; record = scanner.next()) last = record.zxid;
  while (scanner.resume());
  const { ending } = scanner;
  if (ending.kind !== 'damaged' && ending.kind !== 'header') return { last, end: ending.offset };
  return { last, end: ending.offset, damage: `${name} is damaged at offset ${ending.offset} (${ending.reason})` };
}
