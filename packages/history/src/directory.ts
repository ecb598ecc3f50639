// Reads a data directory of Corral or Apache as an archive. It takes no lock.

import { basename, join } from 'node:path';
import { LogScanner, keptDirs, listedPaths, logFilesIn, snapshotsIn } from '@corral/core/storage';
import type { HistoryDirs } from '@corral/core';
import { ProtocolError } from '@corral/protocol';
import { useFastChecksums } from '@corral/platform';
import { LogReader, NodeFiles, errorCode, isDamage, openSnapshot, readdir, stat, unlessMissing } from '@corral/storage';
import type { Archive, StoredSnapshot } from './archive.ts';
import type { LocalArchive } from './cursor.ts';
import { failsTrial } from './trial-replay.ts';

/** The live and the kept snapshots, oldest first, with time 0. That saves a system call for each. */
export async function undatedSnapshots(dirs: HistoryDirs): Promise<(StoredSnapshot & { readonly file: string })[]> {
  const files = new Map<number, string>();
  for (const { snapDir } of [keptDirs(dirs), dirs])
    for (const { name, zxid } of snapshotsIn((await readdir(snapDir).catch(unlessMissing)) ?? []))
      files.set(zxid, join(snapDir, name));
  const sorted = [...files].sort(([a], [b]) => a - b);
  return sorted.map(([zxid, file]) => ({ zxid, file, time: 0, read: () => snapshotBytes(file) }));
}

export async function storedSnapshots(dirs: HistoryDirs): Promise<StoredSnapshot[]> {
  const snapshots: StoredSnapshot[] = [];
  for (const { file, ...snapshot } of await undatedSnapshots(dirs)) {
    const found = await stat(file).catch(unlessMissing);
    if (found !== undefined) snapshots.push({ ...snapshot, time: Math.ceil(found.mtimeMs) });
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

/** `knowsOfTxn` tells if anything besides snapshots and logs shows a transaction strictly between two zxids. */
export function localArchive(
  reader: LogReader,
  fields: Omit<Archive, 'log' | 'lastTime'>,
  knowsOfTxn: (after: number, before: number) => boolean,
): LocalArchive {
  const archive: LocalArchive = {
    ...fields,
    lastTime: Date.now(),
    isIndexed: true,
    log: (after, selection) => reader.pieces({ after, upTo: fields.lastZxid, selection }),
    logBackward: (upTo) => reader.pieces({ after: -1, upTo: Math.min(upTo, fields.lastZxid), order: 'newest' }),
    oldestLogged: () => reader.oldest(),
    contradicts: async (last, digest, next) =>
      knowsOfTxn(last, next.header.zxid) || (await failsTrial(archive, last, digest, next)),
  };
  return archive;
}

/** Opens a directory without the help of its server, and changes no file. */
export async function directoryArchive(dirs: HistoryDirs, memoryMax: number): Promise<LocalArchive> {
  useFastChecksums();
  const snapshots = await storedSnapshots(dirs);
  const newest = snapshots.at(-1)?.zxid ?? 0;
  // Corral lists its logs in a file, which shows if some are lost. Apache does not update it.
  const names = listedPaths(new NodeFiles(), dirs).map((path) => basename(path));
  const listed = logFilesIn(names).filter(({ zxid }) => zxid > newest);
  const reader = new LogReader(dirs, 'read');
  const lastZxid = Math.max(await lastLogged(reader), listed.at(-1)?.zxid ?? newest);
  return localArchive(reader, { snapshots, lastZxid, ttlNodes: 'on', memoryMax, proven: new Set() }, (after, before) =>
    listed.some(({ zxid }) => zxid > after && zxid < before),
  );
}

/** Like recovery, ignores a torn last write. Damage counts as a transaction, so that a replay to the end reports it. */
async function lastLogged(reader: LogReader): Promise<number> {
  const files = new NodeFiles();
  const isTorn = (path: string, offset: number): boolean => {
    const read = (at: number, length: number): Uint8Array => files.read(path, at, length);
    const scanner = new LogScanner({ size: files.size(path), read }, offset);
    // A record that is readable now was still being written.
    return scanner.next() !== undefined || scanner.ending.kind === 'torn';
  };
  for (const file of (await reader.files('live')).reverse()) {
    const blocks = await reader.fileReader.index(file, Infinity);
    const torn = blocks.findIndex((block) => isDamage(block) && isTorn(file.path, block.offset));
    const last = (torn < 0 ? blocks : blocks.slice(0, torn)).at(-1)?.last;
    if (last !== undefined) return last;
  }
  return 0;
}
