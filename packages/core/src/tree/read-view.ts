// Read-only interface of the tree. A node is looked up once by path and then read by index, so an ordinary read
// allocates nothing. The row layout is private to this directory.

import { JuteWriter, decodeText, encodeText, records } from '@corral/protocol';
import type { Acl, Zxid } from '@corral/protocol';
import type { SnapshotNode } from '../log/snapshot-node.ts';
import { AclTable, openAclId } from './acl-table.ts';
import type { Compactor } from './compactor.ts';
import { NodeStore } from './node-store.ts';
import { int, long } from './row-table.ts';
import { ownerKind, sessionOfOwner, ttlOf } from './owner.ts';
import type { OwnerKind, OwnerOptions } from './owner.ts';
import { ValuesDropped } from './slab.ts';
import { TreeDigest } from './tree-digest.ts';
import type { NativeCrc32 } from './tree-digest.ts';
import { nodeBytes } from './tree-size.ts';
import type { ThresholdOptions } from '../base/thresholds.ts';

export interface TreeOptions extends OwnerOptions, ThresholdOptions {
  readonly hashSeed: number;
  readonly crc32?: NativeCrc32 | undefined;
}

const emptyBytes = new Uint8Array(0);
const noNodes: ReadonlySet<number> = new Set();

export abstract class ReadView {
  protected readonly nodes: NodeStore;
  /** Nodes by the session that owns them. */
  protected readonly ephemerals = new Map<bigint, Set<number>>();
  readonly acls = new AclTable();
  readonly digest: TreeDigest;
  readonly memory: Compactor;
  readonly containers = new Set<number>();
  readonly ttls = new Set<number>();
  readonly #options: OwnerOptions;
  readonly #pathScratch = new JuteWriter(256);
  /** Zxid of the last transaction applied. */
  lastZxid = 0 as Zxid;
  /** The last setACL that was applied to this tree; 0 if there was none since its snapshot. */
  lastSetAclZxid = 0;
  /** Bytes of all paths and data, for `approximate_data_size`. */
  dataBytes = 0;
  ephemeralCount = 0;
  /** False after `dropValues`: paths, Stats and ACLs remain, but reading a node's data throws. */
  isWhole = true;

  constructor(options: TreeOptions) {
    this.#options = options;
    this.nodes = new NodeStore(options.hashSeed, options.thresholds);
    this.memory = this.nodes.memory;
    this.digest = new TreeDigest(this.nodes, options.crc32);
  }

  /** The size that `treeBytesMax` limits. */
  get sizeBytes(): number {
    return nodeBytes * this.count + this.dataBytes + this.acls.bytes;
  }

  // Finding nodes.

  get count(): number {
    return this.nodes.count;
  }

  /** Exclusive upper bound of the node indexes. */
  get indexEnd(): number {
    return this.nodes.used;
  }

  isLive(node: number): boolean {
    return this.nodes.isLive(node);
  }

  /** Every node, in no order. */
  *all(): IterableIterator<number> {
    for (let node = 0; node < this.nodes.used; node++) if (this.nodes.isLive(node)) yield node;
  }

  /** Index of a node, -1 when missing. `/` and the empty string are the root. */
  find(path: string): number {
    const { bytes, length } = this.pathBytes(path);
    return this.nodes.find(bytes, 0, length);
  }

  /** Index of the node whose UTF-8 path is bytes[start, end), or -1. */
  findBytes(bytes: Uint8Array, start: number, end: number): number {
    return this.nodes.find(bytes, start, end);
  }

  /** Encodes a path as UTF-8. The result is valid until the next call. */
  protected pathBytes(path: string): JuteWriter {
    const scratch = this.#pathScratch;
    scratch.clear();
    scratch.reserve(path.length);
    for (let i = 0; i < path.length; i++) {
      const unit = path.charCodeAt(i);
      if (unit >= 0x80) {
        scratch.clear();
        scratch.raw(encodeText(path));
        return scratch;
      }
      scratch.bytes[i] = unit;
    }
    scratch.length = path.length;
    return scratch;
  }

  /** Indexes of the ephemerals a session owns. */
  ephemeralsOf(session: bigint): ReadonlySet<number> {
    return this.ephemerals.get(session) ?? noNodes;
  }

  ephemeralOwners(): IterableIterator<[bigint, ReadonlySet<number>]> {
    return this.ephemerals.entries();
  }

  /** Index of the node's parent; -1 for the root. */
  parent(node: number): number {
    return this.nodes.get(node, int.parent);
  }

  /** Index of the node's first child, or -1 if it has no children. */
  firstChild(node: number): number {
    return this.nodes.get(node, int.firstChild);
  }

  /** Index of the node's next sibling, or -1 if it is the last child. */
  nextSibling(node: number): number {
    return this.nodes.get(node, int.nextSibling);
  }

  // Fields of a node.

  /** Path as text; `/` for the root. */
  path(node: number): string {
    const { slab } = this.nodes;
    const length = this.pathLength(node);
    if (length === 0) return '/';
    const address = this.nodes.get(node, int.pathAddress);
    return decodeText(slab.chunk(address), slab.offset(address), slab.offset(address) + length);
  }

  /** Length of the path in bytes; 0 for the root. */
  pathLength(node: number): number {
    return this.nodes.get(node, int.pathLength);
  }

  pathStartsWith(node: number, wanted: Uint8Array): boolean {
    return this.nodes.startsWith(node, wanted, 0, wanted.length);
  }

  /** Orders two paths by their bytes. The first `from` bytes are known to be equal. */
  comparePaths(a: number, b: number, from: number): number {
    return this.nodes.comparePaths(a, b, from);
  }

  /** A copy of the data; null when null was stored. */
  data(node: number): Uint8Array | null {
    const length = this.dataLength(node);
    if (length <= 0) return length < 0 ? null : emptyBytes;
    return this.nodes.slab.bytes(dataAddressOf(this.nodes, node), length).slice();
  }

  /** Length of the node's data in bytes; -1 for null data. */
  dataLength(node: number): number {
    return this.nodes.get(node, int.dataLength);
  }

  childCount(node: number): number {
    return this.nodes.get(node, int.childCount);
  }

  acl(node: number): readonly Acl[] {
    return this.acls.get(this.nodes.get(node, int.aclId));
  }

  /** True for the open ACL (world:anyone, all permissions). */
  isOpen(node: number): boolean {
    return this.nodes.get(node, int.aclId) === openAclId;
  }

  kind(node: number): OwnerKind {
    return ownerKind(this.nodes.get(node, int.ownerHigh), this.nodes.get(node, int.ownerLow), this.#options);
  }

  /** Session that owns an ephemeral; 0 for every other node. */
  owner(node: number): bigint {
    if (this.kind(node) !== 'ephemeral') return 0n;
    return sessionOfOwner(this.nodes.get(node, int.ownerHigh), this.nodes.get(node, int.ownerLow));
  }

  ttlMs(node: number): number {
    return ttlOf(this.nodes.get(node, int.ownerHigh), this.nodes.get(node, int.ownerLow));
  }

  version(node: number): number {
    return this.nodes.get(node, int.version);
  }

  /** Number of children ever created. Clients see another cversion, which counts deletions too. */
  cversion(node: number): number {
    return this.nodes.get(node, int.cversion);
  }

  aversion(node: number): number {
    return this.nodes.get(node, int.aversion);
  }

  czxid(node: number): number {
    return this.nodes.getLong(node, long.czxid);
  }

  mzxid(node: number): number {
    return this.nodes.getLong(node, long.mzxid);
  }

  pzxid(node: number): number {
    return this.nodes.getLong(node, long.pzxid);
  }

  mtime(node: number): number {
    return this.nodes.getLong(node, long.mtime);
  }

  // Serializing node fields into replies, without intermediate objects.

  /** Writes the 68-byte Stat. It bypasses the record codec, because nearly every reply has one. */
  writeStat(node: number, to: JuteWriter): void {
    const ints = this.nodes.ints(node);
    const longs = this.nodes.longs(node);
    const i = this.nodes.row(node);
    const l = i >> 1;
    const high = ints[i + int.ownerHigh];
    const low = ints[i + int.ownerLow];
    const isOwned = (high | low) !== 0 && this.kind(node) === 'ephemeral';
    const at = to.skip(records.statBytes);
    to.setLongNumber(at, longs[l + long.czxid]);
    to.setLongNumber(at + 8, longs[l + long.mzxid]);
    to.setLongNumber(at + 16, longs[l + long.ctime]);
    to.setLongNumber(at + 24, longs[l + long.mtime]);
    to.setInt(at + 32, ints[i + int.version]);
    // The stored cversion counts only child creations; the cversion that clients see counts deletions too.
    to.setInt(at + 36, 2 * ints[i + int.cversion] - ints[i + int.childCount]);
    to.setInt(at + 40, ints[i + int.aversion]);
    to.setInt(at + 44, isOwned ? high : 0);
    to.setInt(at + 48, isOwned ? low : 0);
    to.setInt(at + 52, Math.max(0, ints[i + int.dataLength]));
    to.setInt(at + 56, ints[i + int.childCount]);
    to.setLongNumber(at + 60, longs[l + long.pzxid]);
  }

  /** Writes a node's data as a Jute buffer, or its bytes [from, end). The length precedes the first of them. */
  writeData(node: number, to: JuteWriter, from = 0, end: number = this.dataLength(node)): void {
    if (from === 0) to.int(this.dataLength(node));
    if (end > from) this.nodes.slab.write(dataAddressOf(this.nodes, node), from, end, to);
  }

  /** The path as a text field, without its first `from` bytes. */
  writePath(node: number, to: JuteWriter, from = 0): void {
    this.nodes.slab.writeField(this.nodes.get(node, int.pathAddress), from, this.pathLength(node), to);
  }

  /** Encoded size, in bytes, of the node's list of child names. */
  childrenBytes(node: number): number {
    const count = this.childCount(node);
    return 4 + count * (3 - this.pathLength(node)) + this.nodes.nameTotals.pathBytesBelow(node, count);
  }

  /** Writes the names of a node's children as a Jute vector of strings. */
  writeChildren(node: number, to: JuteWriter): void {
    const cached = this.nodes.childLists.get(node);
    if (cached !== undefined) return to.raw(cached);
    const start = to.length;
    const prefix = this.pathLength(node) + 1;
    to.int(this.childCount(node));
    for (let child = this.firstChild(node); child >= 0;) {
      const ints = this.nodes.ints(child);
      const row = this.nodes.row(child);
      child = ints[row + int.nextSibling];
      this.nodes.slab.writeField(ints[row + int.pathAddress], prefix, ints[row + int.pathLength], to);
    }
    this.nodes.childLists.written(node, to, start);
  }

  /** Everything that a snapshot holds of a node. Path and data are borrowed, until the tree changes or is compacted. */
  copyTo(to: SnapshotNode, node: number): SnapshotNode {
    const { slab } = this.nodes;
    const ints = this.nodes.ints(node);
    const i = this.nodes.row(node);
    to.bytes = slab.chunk(ints[i + int.pathAddress]);
    to.pathStart = slab.offset(ints[i + int.pathAddress]);
    to.pathEnd = to.pathStart + ints[i + int.pathLength];
    to.dataBytes = slab.chunk(ints[i + int.dataAddress]);
    to.dataStart = slab.offset(ints[i + int.dataAddress]);
    to.dataLength = ints[i + int.dataLength];
    return copyStat(this.nodes, node, to);
  }

  /** Like `copyTo` without path and data, so `to` may be kept: it refers to no chunk of the tree. */
  copyStatTo(to: SnapshotNode, node: number): SnapshotNode {
    return copyStat(this.nodes, node, to);
  }
}

/** Number of nodes below `node`. */
export function descendants(tree: ReadView, node: number): number {
  if (node === 0) return tree.count - 1;
  let count = tree.childCount(node);
  const open = [node];
  for (let above = open.pop(); above !== undefined; above = open.pop()) {
    for (let child = tree.firstChild(above); child >= 0; child = tree.nextSibling(child)) {
      if (tree.childCount(child) === 0) continue;
      count += tree.childCount(child);
      open.push(child);
    }
  }
  return count;
}

/** For a node whose data is not empty. */
function dataAddressOf(nodes: NodeStore, node: number): number {
  const address = nodes.get(node, int.dataAddress);
  if (address === 0) throw new ValuesDropped();
  return address;
}

function copyStat(nodes: NodeStore, node: number, to: SnapshotNode): SnapshotNode {
  const ints = nodes.ints(node);
  const longs = nodes.longs(node);
  const i = nodes.row(node);
  const l = i >> 1;
  to.aclId = ints[i + int.aclId];
  to.czxid = longs[l + long.czxid];
  to.mzxid = longs[l + long.mzxid];
  to.pzxid = longs[l + long.pzxid];
  to.ctime = longs[l + long.ctime];
  to.mtime = longs[l + long.mtime];
  to.version = ints[i + int.version];
  to.cversion = ints[i + int.cversion];
  to.aversion = ints[i + int.aversion];
  to.ownerHigh = ints[i + int.ownerHigh];
  to.ownerLow = ints[i + int.ownerLow];
  return to;
}
