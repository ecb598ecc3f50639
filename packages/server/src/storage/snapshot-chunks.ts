// The content of a snapshot file, piece by piece and without waiting for the event loop. No file is read or unpacked as a whole:
// Node reads at most 2 GiB at once, and an array of Node 20 holds at most 4 GiB.

import { ProtocolError } from '@corral/protocol';
import { Gunzip } from 'minizlib';
import { unpackSnappyStream } from './snappy-stream.ts';
import type { ReadNext } from './snappy-stream.ts';

/** A piece of a snapshot is gone through several times, and this much stays in the processor's cache meanwhile. */
const plainBytes = 1 << 17;
/** Deflate packs a thousand bytes into one at best, so this unpacks to at most 32 MB. */
const packedBytes = 1 << 15;

/** `extension` has its dot. A chunk is valid until the next one is asked for. */
export function snapshotChunks(extension: string, read: ReadNext): Iterable<Uint8Array> {
  if (extension === '.gz') return gunzip(read);
  return extension === '.snappy' ? unpackSnappyStream(read) : pieces(read, plainBytes);
}

function* pieces(read: ReadNext, length: number): Iterable<Uint8Array> {
  for (let piece = read(length); piece.length > 0; piece = read(length)) yield piece;
}

/** Node's own streams work only on the thread pool; minizlib drives the same zlib at once. */
function* gunzip(read: ReadNext): Iterable<Uint8Array> {
  const unpacked: Uint8Array[] = [];
  const stream = new Gunzip({});
  stream.on('data', (chunk) => void unpacked.push(chunk));
  // Damage to the compressed form is damage to the snapshot, not a failure of the disk.
  let damage: unknown;
  stream.on('error', (error) => void (damage = error));
  const taken = (): Uint8Array[] => {
    if (damage !== undefined) throw new ProtocolError('the snapshot cannot be decompressed', { cause: damage });
    return unpacked.splice(0);
  };
  try {
    for (const piece of pieces(read, packedBytes)) {
      stream.write(piece);
      yield* taken();
    }
    stream.end();
    yield* taken();
  } finally {
    stream.close();
  }
}
