// Reads and verifies snapshots without blocking the event loop. Older data is purged only after a snapshot verifies.

import * as path from 'node:path';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { SnapshotReader } from '@corral/core/storage';
import type { SnapshotSink, SnapshotSummary } from '@corral/core';
import { timeShare } from '@corral/platform';
import { ProtocolError } from '@corral/protocol';
import { NodeFiles, errorCode } from './node-files.ts';
import { readChunks } from './snapshot-disk.ts';

/** Rejects with ProtocolError if the snapshot is corrupt. */
export async function readSnapshotFile(file: string, sink: SnapshotSink): Promise<SnapshotSummary> {
  const reader = new SnapshotReader(sink);
  for await (const chunk of openSnapshot(file)) reader.push(chunk);
  return reader.finish();
}

/** Yields the uncompressed content of a snapshot. */
export async function* openSnapshot(file: string): AsyncIterable<Uint8Array> {
  const extension = path.extname(file).toLowerCase();
  if (extension === '.snappy') {
    // Only Apache writes snappy. It is decompressed on the main thread, so yield after each block.
    for (const block of new NodeFiles().readSnapshot(file)) {
      yield block;
      await timeShare.slice('files');
    }
    return;
  }
  if (extension !== '.gz') return yield* readChunks(file);
  const stream = Readable.from(readChunks(file), { objectMode: false });
  const unpacked = createGunzip();
  stream.on('error', (error) => unpacked.destroy(error));
  stream.pipe(unpacked);
  try {
    for await (const chunk of unpacked as AsyncIterable<Uint8Array>) yield chunk;
  } catch (error) {
    if (errorCode(error)?.startsWith('Z_') !== true) throw error;
    throw new ProtocolError(`${path.basename(file)} cannot be decompressed`, { cause: error });
  } finally {
    stream.destroy();
  }
}

const ignored: SnapshotSink = { session: () => undefined, acl: () => undefined, node: () => undefined };

/** Verifies a snapshot file by reading it to the end, without building a tree. */
export const checkSnapshot = (file: string): Promise<SnapshotSummary> => readSnapshotFile(file, ignored);

/** Resolves to false if the snapshot is corrupt. Rejects on an I/O error. */
export async function verifySnapshot(file: string): Promise<boolean> {
  try {
    await checkSnapshot(file);
    return true;
  } catch (error) {
    if (error instanceof ProtocolError) return false;
    throw error;
  }
}
