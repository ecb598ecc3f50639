// Bulk-loads snapshot nodes into the store. A restart may load ten million, so this exploits that consecutive nodes are
// mostly siblings, share one buffer, and are not looked up before that buffer is consumed.

import { ProtocolError, decodeText } from '@corral/protocol';
import type { SnapshotNode } from '../log/snapshot-node.ts';
import { int, long } from './row-table.ts';
import type { NodeStore } from './node-store.ts';

const slash = 47;
const noBytes: Uint8Array = new Uint8Array(0);
const noView: DataView = new DataView(noBytes.buffer);

export class NodeLoader {
  readonly #nodes: NodeStore;
  /** Parent of the most recently loaded node, cached because the next node is usually its sibling. */
  #parent = -1;
  /** The buffer of the previous node, and a cached view of it. */
  #bytes = noBytes;
  #view = noView;

  constructor(nodes: NodeStore) {
    this.#nodes = nodes;
  }

  /** Adds a snapshot node and returns its index. Path lookups miss it until `list` is called. Throws ProtocolError. */
  load(from: SnapshotNode, aclId: number): number {
    const n = this.#nodes;
    const { bytes, pathStart, pathEnd, dataLength } = from;
    if (n.mustList) this.list();
    const parent = pathStart === pathEnd ? -1 : this.#parentOf(bytes, pathStart, pathEnd);
    const pathAddress = n.slab.storeFrom(this.viewOf(bytes), pathStart, pathEnd - pathStart);
    const node = n.addUnlisted(parent, pathAddress, pathEnd - pathStart);
    const ints = n.ints(node);
    const longs = n.longs(node);
    const i = n.row(node);
    const l = i >> 1;
    if (dataLength > 0)
      ints[i + int.dataAddress] = n.slab.storeFrom(this.viewOf(from.dataBytes), from.dataStart, dataLength);
    ints[i + int.dataLength] = dataLength;
    longs[l + long.czxid] = from.czxid;
    longs[l + long.mzxid] = from.mzxid;
    longs[l + long.pzxid] = from.pzxid;
    longs[l + long.ctime] = from.ctime;
    longs[l + long.mtime] = from.mtime;
    ints[i + int.version] = from.version;
    ints[i + int.cversion] = from.cversion;
    ints[i + int.aversion] = from.aversion;
    ints[i + int.ownerHigh] = from.ownerHigh;
    ints[i + int.ownerLow] = from.ownerLow;
    ints[i + int.aclId] = aclId;
    return node;
  }

  /** Adds the loaded nodes to the path index. Throws ProtocolError for a duplicate path. */
  list(): void {
    const n = this.#nodes;
    const twice = n.list();
    if (twice < 0) return;
    const path = n.slab.bytes(n.get(twice, int.pathAddress), n.get(twice, int.pathLength));
    throw new ProtocolError(`node ${decodeText(path, 0, path.length) || '/'} appears twice`);
  }

  /** Indexes the remaining nodes and releases the buffer, which may be large. */
  finish(): void {
    this.list();
    this.#bytes = noBytes;
    this.#view = noView;
  }

  viewOf(bytes: Uint8Array): DataView {
    if (bytes === this.#bytes) return this.#view;
    this.#bytes = bytes;
    return (this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length));
  }

  #parentOf(bytes: Uint8Array, start: number, end: number): number {
    const n = this.#nodes;
    let cut = end - 1;
    while (cut > start && bytes[cut] !== slash) cut--;
    if (this.#parent >= 0 && n.isAt(this.#parent, bytes, start, cut)) return this.#parent;
    let parent = n.find(bytes, start, cut);
    if (parent < 0) {
      this.list();
      parent = n.find(bytes, start, cut);
    }
    if (parent < 0) throw new ProtocolError(`node ${decodeText(bytes, start, end)} comes before its parent`);
    return (this.#parent = parent);
  }
}
