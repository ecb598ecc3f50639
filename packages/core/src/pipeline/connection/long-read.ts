// The body of a long multiRead reply. It is written from the tree in slices, so a client that does not read costs little
// memory. As in a snapshot, a node is copied before it changes, so the reply shows one state of the tree.

import { JuteWriter } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { bodyBytes, isError, isList, nodeOf, writeBody, writeEnd, writeHeader } from './read-results.ts';
import type { ReadResult, ResultSource } from './read-results.ts';

/** Exceeds the number of reads in the largest request. */
const positionsMax = 2 ** 23;
/** Memory of a copy, apart from its content. */
const copyOverheadBytes = 200;

export function copyOf(source: ResultSource, result: ReadResult): Uint8Array {
  const copy = new JuteWriter(bodyBytes(source.tree, result));
  writeBody(source, copy, result);
  return copy.view();
}

export class LongRead {
  readonly #source: ResultSource;
  readonly #results: Int32Array;
  /** `result * positionsMax + position` for every result, sorted. A map would take ten times the memory, on the heap. */
  readonly #index: Float64Array;
  /** The bodies of results that are still to be written, and no longer come from the tree. */
  readonly #copies = new Map<ReadResult, Uint8Array>();
  /** The position of the current result, and how much of its body is written. */
  #position = 0;
  #offset = 0;
  /** Bytes that are not written yet. */
  unsentBytes: number;
  heldBytes: number;

  constructor(source: ResultSource, results: Int32Array, bytes: number) {
    this.#source = source;
    this.#results = results;
    this.#index = new Float64Array(results).map((result, position) => result * positionsMax + position).sort();
    this.unsentBytes = bytes;
    this.heldBytes = results.byteLength + this.#index.byteLength;
  }

  /** True if this result is still to be written from the tree. */
  needs(result: ReadResult): boolean {
    return !this.#copies.has(result) && this.#lastPosition(result) >= this.#position;
  }

  keep(result: ReadResult, copy: Uint8Array): void {
    this.#copies.set(result, copy);
    this.heldBytes += copy.length + copyOverheadBytes;
  }

  /** Writes about `bytesMax` more bytes, or the rest. */
  write(out: JuteWriter, bytesMax: number): void {
    const results = this.#results;
    const start = out.length;
    while (this.#position < results.length && out.length - start < bytesMax) {
      const result = results[this.#position];
      if (this.#offset === 0) writeHeader(out, result);
      if (isError(result) || this.#writeBody(out, result, bytesMax)) this.#finish(result);
    }
    const isComplete = this.#position === results.length;
    if (isComplete) writeEnd(out);
    this.unsentBytes -= out.length - start;
    invariant(isComplete === (this.unsentBytes === 0), 'a reply has the length that its frame has announced');
  }

  /** Continues the body of the current result. True once it is complete. */
  #writeBody(out: JuteWriter, result: ReadResult, bytesMax: number): boolean {
    const source = this.#source;
    if (!this.#copies.has(result)) {
      if (!isList(result)) return this.#writeData(out, nodeOf(result), bytesMax);
      if (bodyBytes(source.tree, result) <= bytesMax) {
        writeBody(source, out, result);
        return true;
      }
      this.keep(result, copyOf(source, result));
    }
    const copy = this.#copies.get(result)!;
    const end = Math.min(copy.length, this.#offset + bytesMax);
    out.rawFrom(copy, this.#offset, end);
    this.#offset = end;
    return end === copy.length;
  }

  #writeData(out: JuteWriter, node: number, bytesMax: number): boolean {
    const { tree } = this.#source;
    const length = tree.dataLength(node);
    const from = Math.max(0, this.#offset - 4);
    const end = Math.min(length, from + bytesMax);
    tree.writeData(node, out, from, end);
    this.#offset = 4 + end;
    if (end < length) return false;
    tree.writeStat(node, out);
    return true;
  }

  #finish(result: ReadResult): void {
    const copy = this.#copies.get(result);
    if (copy !== undefined && this.#lastPosition(result) === this.#position) {
      this.#copies.delete(result);
      this.heldBytes -= copy.length + copyOverheadBytes;
    }
    this.#position++;
    this.#offset = 0;
  }

  /** Negative if the reply does not have this result. */
  #lastPosition(result: ReadResult): number {
    const index = this.#index;
    const base = result * positionsMax;
    let [low, high] = [0, index.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (index[middle] < base + positionsMax) low = middle + 1;
      else high = middle;
    }
    return low === 0 ? -1 : index[low - 1] - base;
  }
}
