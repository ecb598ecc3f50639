// Appends that bypass the page cache (O_DIRECT). A log is rarely read, and giving it fresh pages costs more CPU time than
// all the rest of a large write. Position, length and memory must be aligned, so the last block is written again each time.

import { constants, open, statfs } from 'node:fs/promises';

declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer } };

export const blockBytes = 4096;
const stageBytes = 4 << 20;
const zerosBytes = 256 << 10;
/** The statfs types of ext4 and XFS. Other file systems emulate O_DIRECT or have different rules for it. */
const fileSystems: ReadonlySet<number> = new Set([0xef53, 0x58465342]);

/** The aligned buffer of the last closed log file, kept for the next one. */
let spare: ArrayBuffer | undefined;

/** Aligned memory in which the appends of one log file are put together. */
export class Stage {
  readonly zeros: Uint8Array;
  readonly #bytes: Uint8Array<ArrayBuffer>;
  /** The first block of the file, once appends have moved past it. */
  readonly #first: Uint8Array;
  /** File offsets of the data at the beginning of `#bytes`. `#start` is block-aligned. */
  #start = 0;
  #end = 0;

  constructor() {
    // O_DIRECT needs aligned memory, and in JavaScript only WebAssembly memory is known to be page-aligned.
    const pages = Math.ceil((stageBytes + zerosBytes + blockBytes) / 2 ** 16);
    const memory = spare ?? new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer;
    spare = undefined;
    this.#bytes = new Uint8Array(memory, 0, stageBytes);
    this.zeros = new Uint8Array(memory, stageBytes, zerosBytes);
    this.#first = new Uint8Array(memory, stageBytes + zerosBytes, blockBytes);
  }

  /**
   * Replaces the first bytes of the file before an append at `position`. Returns the first block if it needs a write of
   * its own, because that append does not include it.
   */
  setHeader(header: Uint8Array, position: number): Uint8Array | undefined {
    this.#rewind(position);
    (this.#start === 0 ? this.#bytes : this.#first).set(header);
    return this.#start === 0 ? undefined : this.#first;
  }

  /** Yields the block-aligned writes that store `parts` at `position`. Each is valid until the next is requested. */
  *blocks(position: number, parts: readonly Uint8Array[]): Generator<readonly [at: number, bytes: Uint8Array]> {
    this.#rewind(position);
    for (const part of parts) {
      for (let from = 0; from < part.length;) {
        const used = this.#end - this.#start;
        const piece = part.subarray(from, from + stageBytes - used);
        this.#bytes.set(piece, used);
        this.#end += piece.length;
        from += piece.length;
        if (from === part.length) break;
        // Write all but the last block and keep that one buffered, because the next append may begin in it.
        yield [this.#start, this.#bytes.subarray(0, stageBytes - blockBytes)];
        this.#dropBefore(this.#end - blockBytes);
      }
    }
    const used = this.#end - this.#start;
    yield [this.#start, this.#bytes.subarray(0, Math.ceil(used / blockBytes) * blockBytes).fill(0, used)];
  }

  #rewind(position: number): void {
    if (position < this.#start || position > this.#end)
      throw new Error(
        `append at offset ${position} is outside the end of the log (bytes ${this.#start} to ${this.#end})`,
      );
    this.#end = position;
    this.#dropBefore(position - (position % blockBytes));
  }

  #dropBefore(start: number): void {
    if (start === this.#start) return;
    if (this.#start === 0) this.#first.set(this.#bytes.subarray(0, blockBytes));
    this.#bytes.copyWithin(0, start - this.#start, this.#end - this.#start);
    this.#start = start;
  }

  /** Hands the buffer to the next log file. Call it only after the last write has finished. */
  release(): void {
    spare = this.#bytes.buffer;
  }
}

/**
 * Allocates a buffer for O_DIRECT writes to `path`. Undefined unless the file is on ext4 or XFS with 4 KiB blocks on
 * Linux, and WebAssembly memory is available.
 */
export async function stageFor(path: string): Promise<Stage | undefined> {
  try {
    const { type, bsize } = await statfs(path);
    if (process.platform !== 'linux' || !fileSystems.has(type) || bsize !== blockBytes) return undefined;
    await (await open(path, constants.O_RDWR | constants.O_DIRECT)).close();
    return new Stage();
  } catch {
    return undefined;
  }
}
