// Compresses snapshot chunks in parallel. Each is deflated independently and ends on a byte boundary, so that together
// they form a single gzip member: Java does not always detect a second one.

import { promisify } from 'node:util';
import { constants, crc32, deflateRaw } from 'node:zlib';

/** Chunks compressed at once. Node's thread pool has four threads, and one must stay free for the transaction log. */
const concurrencyMax = 2;
/** The gzip header: deflate, no file name, no mtime, fastest level, unknown OS. */
const header = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 0xff);
/** An empty final deflate block, which ends the compressed stream. */
const lastBlock = [3, 0];
/** Extra output space beyond the input size, so that zlib compresses a chunk in a single thread pool task. */
const slackBytes = 1024;

const deflate = promisify(deflateRaw);

/** Writes a gzip stream. Await each call before making the next. */
export class GzipWriter {
  readonly #append: (bytes: Uint8Array) => Promise<void>;
  /** Compressed chunks that are not written yet, in file order. */
  readonly #pending: Promise<Uint8Array>[] = [Promise.resolve(header)];
  #crc = 0;
  #size = 0;

  constructor(append: (bytes: Uint8Array) => Promise<void>) {
    this.#append = append;
  }

  /** Queues bytes for compression. The caller must not modify them until `end` has finished. */
  async write(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return;
    this.#crc = crc32(bytes, this.#crc);
    this.#size += bytes.length;
    const oldest = this.#pending.length === concurrencyMax ? await this.#pending.shift() : undefined;
    const compressed = deflate(bytes, {
      level: 1,
      finishFlush: constants.Z_SYNC_FLUSH,
      chunkSize: bytes.length + slackBytes,
    });
    // Avoids an unhandled rejection. The error surfaces when this chunk is awaited.
    compressed.catch(() => undefined);
    this.#pending.push(compressed);
    if (oldest !== undefined) await this.#append(oldest);
  }

  async end(): Promise<void> {
    for (const compressed of this.#pending.splice(0)) await this.#append(await compressed);
    const trailer = Buffer.alloc(lastBlock.length + 8);
    trailer.set(lastBlock);
    trailer.writeUInt32LE(this.#crc, lastBlock.length);
    trailer.writeUInt32LE(this.#size % 2 ** 32, lastBlock.length + 4);
    await this.#append(trailer);
  }
}
