// Reads a snapshot file synchronously, in chunks. It is never loaded whole: Node reads at most 2 GiB at once, and an
// array holds at most 4 GiB on Node 20.

import { ProtocolError } from '@corral/protocol';
import { Gunzip } from 'minizlib';
import { unpackSnappyStream } from './snappy-stream.ts';
import type { ReadNext } from './snappy-stream.ts';

/** Read size for uncompressed snapshots. Small enough to stay in the CPU cache across several passes. */
const plainBytes = 1 << 17;
/** Read size for gzip snapshots. Deflate compresses at most about 1000:1, so one read expands to at most 32 MB. */
const compressedBytes = 1 << 15;

/** Yields a snapshot's bytes, decompressed as `extension` (".gz", say) requires. Each chunk is valid until the next. */
export function snapshotChunks(extension: string, read: ReadNext): Iterable<Uint8Array> {
  if (extension === '.gz') return gunzip(read);
  return extension === '.snappy' ? unpackSnappyStream(read) : pieces(read, plainBytes);
}

function* pieces(read: ReadNext, length: number): Iterable<Uint8Array> {
  for (let piece = read(length); piece.length > 0; piece = read(length)) yield piece;
}

/** Decompresses gzip synchronously. Uses minizlib because Node's zlib streams are asynchronous. */
function* gunzip(read: ReadNext): Iterable<Uint8Array> {
  const unpacked: Uint8Array[] = [];
  const stream = new Gunzip({});
  stream.on('data', (chunk) => void unpacked.push(chunk));
  // A decompression error means a corrupt snapshot, not an I/O failure.
  let damage: unknown;
  stream.on('error', (error) => void (damage = error));
  const taken = (): Uint8Array[] => {
    if (damage !== undefined) throw new ProtocolError('the snapshot cannot be decompressed', { cause: damage });
    return unpacked.splice(0);
  };
  try {
    for (const piece of pieces(read, compressedBytes)) {
      stream.write(piece);
      yield* taken();
    }
    stream.end();
    yield* taken();
  } finally {
    stream.close();
  }
}
