// ZooKeeper's tree digest: the sum of the CRC-32 of every node, modulo 2^64, maintained incrementally. It covers
// neither ACLs nor the nodes under /zookeeper.

import { crc32, crc32OfView, encodeText } from '@corral/protocol';
import type { DigestHalves } from '@corral/protocol';
import type { SnapshotNode } from '../log/snapshot-node.ts';
import { int, long } from './row-table.ts';
import type { NodeStore } from './node-store.ts';

const excludedPrefix = '/zookeeper/';
const excludedBytes = encodeText(excludedPrefix);
const statFieldsBytes = 60;
/** Minimum data size for the native CRC-32. For less, the call costs more than it saves. */
const nativeFromBytes = 512;
/** The last value of a sequence counter. */
export const counterMax = 0x7fffffff;
const twoTo16 = 65536;
const twoTo32 = 4294967296;

/** The sum of all nodes' CRC-32s. Their 16-bit halves are added separately, so it stays exact for 2^37 nodes. */
export class DigestSum {
  #high = 0;
  #low = 0;

  replace(before: number, after: number): void {
    this.#high += (after >>> 16) - (before >>> 16);
    this.#low += (after & 0xffff) - (before & 0xffff);
  }

  copyFrom(other: DigestSum): void {
    this.#high = other.#high;
    this.#low = other.#low;
  }

  /** The digest as an unsigned 64-bit integer. */
  get value(): bigint {
    return BigInt.asUintN(64, (BigInt(this.#high) << 16n) + BigInt(this.#low));
  }

  get halves(): DigestHalves {
    // Carry with bit operators: they are exact up to 2^53, and `%` on such large numbers would call the C library.
    const low = (this.#high & 0xffff) * twoTo16 + this.#low;
    const high = Math.floor(this.#high / twoTo16) + Math.floor(low / twoTo32);
    return { high: high >>> 0, low: low >>> 0 };
  }
}

const fields = new DataView(new ArrayBuffer(statFieldsBytes));

/**
 * The signed CRC-32 of a node, continuing `content`, the CRC-32 of its path and data. The arguments are positional to
 * avoid an allocation on every write.
 */
export function digestOfNode(
  content: number,
  czxid: number,
  mzxid: number,
  pzxid: number,
  ctime: number,
  mtime: number,
  version: number,
  cversion: number,
  aversion: number,
  ownerHigh: number,
  ownerLow: number,
): number {
  putLong(0, czxid);
  putLong(8, mzxid);
  putLong(16, pzxid);
  putLong(24, ctime);
  putLong(32, mtime);
  fields.setUint32(40, version);
  fields.setUint32(44, cversion);
  fields.setUint32(48, aversion);
  fields.setUint32(52, ownerHigh);
  fields.setUint32(56, ownerLow);
  return crc32OfView(fields, 0, statFieldsBytes, content);
}

export const isDigested = (path: string): boolean => !path.startsWith(excludedPrefix);

/** Continues a CRC-32, which is unsigned, as `crc32` of Node's zlib does. */
export type NativeCrc32 = (bytes: Uint8Array, seed: number) => number;

export class TreeDigest {
  readonly #nodes: NodeStore;
  readonly #native: NativeCrc32 | undefined;
  /** Nodes whose children the current transaction has changed. */
  #parents: number[] = [];
  readonly sum = new DigestSum();
  /**
   * Apache's leader hashes the parent of a create with a sequence counter that has wrapped, although its tree keeps
   * `counterMax`. Each digest builds on the one before, so the error stays until it has no write in flight. This is that
   * error in the last logged digest; undefined unless its first occurrence was exactly as predicted.
   */
  #apacheError: bigint | undefined;
  /** True if a node whose counter is used up has changed since that digest, which changes the error. */
  #mayErrorChange = false;
  /** The last transaction with a wrapped counter, and that counter by parent. */
  #wrapped = { zxid: 0, counters: new Map<number, number>() };

  constructor(nodes: NodeStore, native?: NativeCrc32) {
    this.#native = native;
    this.#nodes = nodes;
  }

  /** The digest as an unsigned 64-bit integer. */
  get value(): bigint {
    return this.sum.value;
  }

  get halves(): DigestHalves {
    return this.sum.halves;
  }

  /** Compares the tree with the digest that this server has proposed. */
  is({ high, low }: DigestHalves): boolean {
    const { halves } = this.sum;
    this.#apacheError = undefined;
    return halves.high === high && halves.low === low;
  }

  /** Compares the tree with the digest of the last transaction. Undefined if they differ by Apache's known error. */
  agreesWith(logged: bigint, zxid: number): boolean | undefined {
    const known = this.#apacheError;
    const mayChange = this.#mayErrorChange;
    this.#apacheError = undefined;
    this.#mayErrorChange = false;
    const { value } = this;
    if (logged === value) return true;
    const error = BigInt.asIntN(64, logged - value);
    const isApaches = known === undefined ? error === this.#firstError(zxid) : error === known || mayChange;
    if (!isApaches) return false;
    this.#apacheError = error;
    return undefined;
  }

  /** Call for a create below a node whose sequence counter is used up. `counter` is that of the transaction. */
  counterWrapped(parent: number, counter: number, zxid: number): void {
    if (this.#wrapped.zxid !== zxid) this.#wrapped = { zxid, counters: new Map() };
    this.#wrapped.counters.set(parent, counter);
    this.#noteChange(parent);
  }

  /** Apache's error in the digest of the last transaction, if the one before had none. */
  #firstError(zxid: number): bigint {
    let error = 0;
    if (this.#wrapped.zxid === zxid)
      for (const [parent, counter] of this.#wrapped.counters)
        if (this.#nodes.isLive(parent)) error += (this.#compute(parent, zxid, counter) >>> 0) - (this.of(parent) >>> 0);
    return BigInt(error);
  }

  #noteChange(node: number): void {
    if (this.#apacheError !== undefined && this.#nodes.get(node, int.cversion) === counterMax)
      this.#mayErrorChange = true;
  }

  /** The CRC-32 that a node contributes to the tree digest. */
  of(node: number): number {
    return this.#nodes.get(node, int.digest);
  }

  /** CRC-32 of a node's path and data. */
  content(node: number): number {
    return this.#nodes.get(node, int.content);
  }

  /** Continues the CRC-32 of a path over data, natively if that is faster. */
  withData(crc: number, data: Uint8Array): number {
    if (this.#native === undefined || data.length < nativeFromBytes) return crc32(data, 0, data.length, crc);
    return this.#native(data, crc >>> 0);
  }

  /** Updates the digest after a node was added or its data changed. */
  contentChanged(node: number): void {
    this.#nodes.set(node, int.content, this.#contentOf(node));
    this.refresh(node);
  }

  /** Adds a node just loaded to the tree digest. Hashes the snapshot's bytes in `view` instead of reading the tree. */
  loaded(node: number, from: SnapshotNode, view: DataView): void {
    const { bytes, pathStart, dataStart, dataLength } = from;
    const mayBeExcluded = bytes[pathStart + 1] === excludedBytes[1];
    if (mayBeExcluded || dataLength >= nativeFromBytes || from.dataBytes !== bytes) return this.contentChanged(node);
    const content = crc32OfView(view, dataStart, dataStart + dataLength, crc32OfView(view, pathStart, from.pathEnd, 0));
    const { czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ownerHigh: high, ownerLow: low } = from;
    const digest = digestOfNode(content, czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, high, low);
    const ints = this.#nodes.ints(node);
    ints[this.#nodes.row(node) + int.content] = content;
    ints[this.#nodes.row(node) + int.digest] = digest;
    this.sum.replace(0, digest);
  }

  /** Defers rehashing a parent to `settle`, so that it happens once for many children. */
  childrenChanged(node: number): void {
    if (this.#parents.at(-1) !== node) this.#parents.push(node);
  }

  /** Rehashes the nodes whose children have changed. Call at the end of each transaction. */
  settle(): void {
    if (this.#parents.length === 0) return;
    for (const node of this.#parents) if (this.#nodes.isLive(node)) this.refresh(node);
    this.#parents = [];
  }

  /** Rehashes the Stat of a node, reusing the CRC of its path and data. */
  refresh(node: number): void {
    this.#noteChange(node);
    const before = this.#nodes.get(node, int.digest);
    const after = this.#nodes.startsWith(node, excludedBytes, 0, excludedBytes.length) ? 0 : this.#compute(node);
    this.#nodes.set(node, int.digest, after);
    this.sum.replace(before, after);
  }

  remove(node: number): void {
    this.#noteChange(node);
    this.sum.replace(this.#nodes.get(node, int.digest), 0);
    this.#nodes.set(node, int.digest, 0);
  }

  #contentOf(node: number): number {
    const { slab } = this.#nodes;
    const ints = this.#nodes.ints(node);
    const i = this.#nodes.row(node);
    const crc = slab.crc32(ints[i + int.pathAddress], ints[i + int.pathLength], 0);
    const address = ints[i + int.dataAddress];
    const length = Math.max(0, ints[i + int.dataLength]);
    if (this.#native === undefined || length < nativeFromBytes) return slab.crc32(address, length, crc);
    return this.withData(crc, slab.bytes(address, length));
  }

  #compute(node: number, pzxid?: number, cversion?: number): number {
    const ints = this.#nodes.ints(node);
    const longs = this.#nodes.longs(node);
    const i = this.#nodes.row(node);
    const l = i >> 1;
    return digestOfNode(
      ints[i + int.content],
      longs[l + long.czxid],
      longs[l + long.mzxid],
      pzxid ?? longs[l + long.pzxid],
      longs[l + long.ctime],
      longs[l + long.mtime],
      ints[i + int.version],
      cversion ?? ints[i + int.cversion],
      ints[i + int.aversion],
      ints[i + int.ownerHigh],
      ints[i + int.ownerLow],
    );
  }
}

function putLong(at: number, value: number): void {
  fields.setUint32(at, Math.floor(value / twoTo32));
  fields.setUint32(at + 4, value); // keeps the low half
}
