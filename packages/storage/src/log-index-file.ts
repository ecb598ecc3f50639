// The file `index.<zxid>` beside `log.<zxid>`. It is a cache that is never synced: if it is missing, torn or stale, the
// index is built again from the log.

import { writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { timeShare } from '@corral/platform';
import { viewOf } from './log-records.ts';
import { onSnapshotDisk, readFile, rm } from './snapshot-disk.ts';

/** The bytes [offset, end) of a log hold the consecutive zxids `first` to `last`. An empty block marks damage. */
export interface Block {
  readonly offset: number;
  readonly first: number;
  /** Checksum of the first record, which tells this log from another of the same name. */
  readonly checksum: number;
  end: number;
  last: number;
  timeMax: number;
  /** Undefined while the block grows. */
  filter: Uint8Array | undefined;
}

/** Identifies the content of a finished log. */
export interface Stamp {
  readonly size: number;
  readonly mtimeMs: number;
}

export interface StoredIndex {
  /** Undefined if the blocks cover only the start of the log. */
  readonly stamp: Stamp | undefined;
  readonly blocks: Block[];
}

/** ASCII "CIX1". The header continues with the CRC-32 of all that follows it, and the stamp. */
const magic = 0x43495831;
const headerBytes = 24;
const blockBytes = 46;
const blocksPerTurn = 4096;

export const indexFileOf = (log: string): string => join(dirname(log), basename(log).replace(/^log/i, 'index'));
export const isIndexName = (name: string): boolean => /^index\.[\da-f]{1,16}$/.test(name);

export async function readIndex(log: string): Promise<StoredIndex | undefined> {
  const bytes = await readFile(indexFileOf(log)).catch(() => undefined);
  if (bytes === undefined || bytes.length < headerBytes) return undefined;
  const view = viewOf(bytes);
  if (view.getUint32(0) !== magic || view.getUint32(4) !== crc32(bytes.subarray(8))) return undefined;
  const blocks: Block[] = [];
  for (let at = headerBytes; at < bytes.length; at += blockBytes + view.getUint16(at + 44)) {
    blocks.push({
      offset: view.getFloat64(at),
      first: view.getFloat64(at + 8),
      checksum: view.getUint32(at + 40),
      end: view.getFloat64(at + 16),
      last: view.getFloat64(at + 24),
      timeMax: view.getFloat64(at + 32),
      filter: new Uint8Array(bytes.buffer, bytes.byteOffset + at + blockBytes, view.getUint16(at + 44)),
    });
    if (blocks.length % blocksPerTurn === 0) await timeShare.slice('files');
  }
  const stamp = { size: view.getFloat64(8), mtimeMs: view.getFloat64(16) };
  return { stamp: stamp.size < 0 ? undefined : stamp, blocks };
}

/** Stores the blocks that no longer grow. A failure, as on a full disk, leaves no file. */
export async function writeIndex(log: string, { stamp, blocks }: StoredIndex, mode: number): Promise<void> {
  const sealed = blocks.filter(({ filter }) => filter !== undefined);
  const bytes = new Uint8Array(sealed.reduce((sum, { filter }) => sum + blockBytes + filter!.length, headerBytes));
  const view = viewOf(bytes);
  let at = headerBytes;
  for (const [count, { offset, first, end, last, timeMax, checksum, filter }] of sealed.entries()) {
    for (const [field, value] of [offset, first, end, last, timeMax].entries()) view.setFloat64(at + 8 * field, value);
    view.setUint32(at + 40, checksum);
    view.setUint16(at + 44, filter!.length);
    bytes.set(filter!, at + blockBytes);
    at += blockBytes + filter!.length;
    if (count % blocksPerTurn === 0) await timeShare.slice('files');
  }
  view.setUint32(0, magic);
  view.setFloat64(8, stamp?.size ?? -1);
  view.setFloat64(16, stamp?.mtimeMs ?? 0);
  view.setUint32(4, crc32(bytes.subarray(8)));
  const file = indexFileOf(log);
  await onSnapshotDisk(() => writeFile(file, bytes, { mode })).catch(() => rm(file).catch(() => undefined));
}
