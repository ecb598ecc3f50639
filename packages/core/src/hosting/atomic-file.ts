// Atomic writes of epoch files and snapshots. A file under its final name is always complete.

import { snapshotFileName } from '../log/file-names.ts';
import type { SnapshotSource } from '../contract/effects.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';

export interface StoredFile {
  readonly path: string;
  readonly bytes: number;
}

export type Compression = 'none' | 'gz';

/** Writes snapshot.<zxid>. A failure leaves no file. */
export function* writeSnapshot(
  storage: Storage,
  dir: string,
  source: SnapshotSource,
  compression: Compression = 'none',
): Steps<StoredFile> {
  const path = `${dir}/${snapshotFileName(source.zxid, compression)}`;
  try {
    return yield* writeAtomically(storage, path, sealed(source));
  } catch (error) {
    source.abandon();
    throw error;
  }
}

/** Writes a temporary file, syncs it, renames it, and syncs the directory. */
export function* writeAtomically(storage: Storage, path: string, chunks: Iterable<Uint8Array>): Steps<StoredFile> {
  const file = yield* wait(storage.create(path));
  let bytes: number;
  try {
    for (const chunk of chunks) yield file.write(chunk);
    bytes = yield* wait(file.sync());
    yield file.rename();
  } catch (error) {
    yield file.discard();
    throw error;
  }
  yield storage.syncDir(path.slice(0, path.lastIndexOf('/')));
  return { path, bytes };
}

/** The last bytes of every snapshot: the Jute string `/`. */
const seal = [0, 0, 0, 1, 0x2f];

/** Throws if the source ends early. Older data may be purged on the strength of a snapshot, so it must be complete. */
function* sealed(source: SnapshotSource): Iterable<Uint8Array> {
  let end: number[] = [];
  for (let chunk = source.next('borrow'); chunk !== null; chunk = source.next('borrow')) {
    end = [...end, ...chunk.subarray(-seal.length)].slice(-seal.length);
    yield chunk;
  }
  if (seal.some((byte, at) => end[at] !== byte)) throw new Error('the snapshot lacks its final checksum');
}
