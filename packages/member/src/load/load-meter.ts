// Samples the reads, writes and watch events of this server's clients, and feeds ZooKeeper's per-namespace metrics.
// Samples are only stored here; they are grouped when an operator asks.

import type { AnsweredRead, AppliedWrite, Caller, EngineView, Probe, Txn } from '@corral/core';
import { opcodes, perms, records } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { overflowKey } from '../metrics/registry.ts';
import type { MetricSet, Metrics, Summary } from '../metrics/registry.ts';
import { Growth } from './growth.ts';
import { forEachPart, keptPath, pathLengthMax, pathOfRead } from './request-paths.ts';
import { LoadSampler, unitsOf } from '../threads/load-sampler.ts';
import { TimeSlots } from './time-slots.ts';
import type { SampledRead } from '../threads/messages.ts';

type Tree = EngineView['tree'];

export interface LoadSample {
  readonly at: number;
  readonly kind: 'reads' | 'writes' | 'events';
  readonly session: SessionId;
  readonly path: string | null;
  /** The last name of `path` is incomplete. */
  readonly isTruncated: boolean;
  /** The tree's zxid at the time, for access checks. */
  readonly zxid: number;
  /** The number of operations that the sample stands for, and the size of one. */
  readonly weight: number;
  readonly bytes: number;
}

export const loadWindowMs = 10_000;
/** The core's work budget charges one unit for this many bytes of a reply. */
const bytesPerCost = 64;
const namespacesMax = 100;
/** The size of a longer child list is extrapolated from this many names. */
const measuredNamesMax = 32;

const lists = new Set<number>([opcodes.getChildren, opcodes.getChildren2, opcodes.filteredList, opcodes.listWithData]);

export class LoadMeter {
  readonly growth = new Growth();
  readonly #samples = new TimeSlots<LoadSample[]>(loadWindowMs, 1000, () => []);
  // Each kind has its own sampler, so that a flood of reads does not hide the few writes.
  readonly #reads = new LoadSampler();
  readonly #readParts = new LoadSampler();
  readonly #writes = new LoadSampler();
  readonly #events = new LoadSampler();
  readonly #changes = new LoadSampler();
  readonly #readSizes: MetricSet<Summary>;
  readonly #writeSizes: MetricSet<Summary>;
  readonly #view: () => EngineView;

  constructor(metrics: Metrics, view: () => EngineView) {
    this.#readSizes = metrics.summarySet('read_per_namespace');
    this.#writeSizes = metrics.summarySet('write_per_namespace');
    this.#view = view;
  }

  /** Adds this meter's hooks to those of `probe`. */
  sharing(probe: Probe): Probe {
    return {
      ...probe,
      read: (read, waited, bodyAt, cost) => {
        probe.read?.(read, waited, bodyAt, cost);
        const weight = read.opcode === opcodes.ping ? 0 : this.#reads.weigh(unitsOf(cost * bytesPerCost));
        if (weight > 0) this.#request(read, bodyAt, weight);
      },
      wrote: (write) => {
        probe.wrote?.(write);
        if (write.connection === undefined) return;
        if (write.txn.kind !== 'multi') this.#write(write, write.txn);
        else for (const part of write.txn.parts) this.#write(write, part);
      },
      notified: (connection, path) => {
        const weight = this.#events.weigh(1);
        if (weight > 0) this.#record('events', connection.session?.id, path, weight, path.length);
      },
      changed: (tree, node, nodes, bytes, header) => {
        // A member sets /zookeeper/config itself when it joins, which is no growth.
        if (nodes !== 0 || (bytes !== 0 && header.clientId !== 0n))
          this.growth.changed(tree, node, nodes, bytes, header);
        const weight = this.#changes.weigh(1);
        if (weight > 0) recordSize(this.#writeSizes, tree, node, nodes < 0 ? 0 : dataBytes(tree, node), weight);
      },
    };
  }

  /** Records a read that a client thread has served from its cache, and sampled. */
  cachedRead(id: number, { opcode, path, weight }: SampledRead): void {
    const connection = this.#view().connections.get(id);
    if (connection !== undefined) this.#read(connection, opcode, Buffer.from(path), weight, true);
  }

  /** The samples of the last `loadWindowMs`. */
  recent(): LoadSample[] {
    const from = performance.now() - loadWindowMs;
    return this.#samples.since(from).flatMap((slot) => slot.filter(({ at }) => at > from));
  }

  #request(read: AnsweredRead, bodyAt: number, weight: number): void {
    const { connection, opcode, code, body } = read;
    if (opcode === opcodes.multiRead && code === 0) return this.#multiRead(read, bodyAt, weight);
    const path = pathOfRead(read, bodyAt);
    if (path === null) this.#record('reads', connection.session?.id, null, weight, body.end - bodyAt);
    else this.#read(connection, opcode, path, weight, code === 0);
  }

  #multiRead(read: AnsweredRead, bodyAt: number, weight: number): void {
    const { tree, connections, permissions, access } = this.#view();
    const identities = connections.get(read.connection.id)?.identities ?? [];
    forEachPart(read, bodyAt, (opcode, start, end) => {
      const partWeight = this.#readParts.weigh(1);
      if (partWeight === 0) return;
      const node = tree.findBytes(read.body.bytes, start, end);
      const isServed =
        node >= 0 &&
        permissions.allows(tree.acl(node), perms.read, identities) &&
        (!access.guardsReads || access.mayRead(identities, tree.path(node)));
      this.#read(read.connection, opcode, read.body.bytes.subarray(start, end), weight * partWeight, isServed);
    });
  }

  #read(caller: Caller, opcode: number, path: Uint8Array, weight: number, isServed: boolean): void {
    const { tree } = this.#view();
    const node = isServed ? tree.findBytes(path, 0, path.length) : -1;
    const bytes = node < 0 ? 0 : resultBytes(tree, node, opcode);
    if (bytes > 0) recordSize(this.#readSizes, tree, node, bytes, weight);
    this.#record('reads', caller.session?.id, path, weight, path.length + bytes);
  }

  #write(write: AppliedWrite, txn: Txn): void {
    const { kind } = txn;
    const bytes = kind === 'setData' || kind === 'create' ? (txn.data?.length ?? 0) : 0;
    const weight = this.#writes.weigh(unitsOf(bytes));
    if (weight === 0) return;
    const path = 'path' in txn ? txn.path : null;
    this.#record('writes', write.header.clientId, path, weight, (path?.length ?? 0) + bytes);
  }

  #record(
    kind: LoadSample['kind'],
    session: SessionId | undefined,
    whole: string | Uint8Array | null,
    weight: number,
    bytes: number,
  ): void {
    if (session === undefined) return;
    const at = performance.now();
    const path = whole === null ? null : keptPath(whole);
    const isTruncated = whole !== null && whole.length > pathLengthMax;
    this.#samples
      .at(at)
      .push({ at, kind, session, path, isTruncated, zxid: this.#view().tree.lastZxid, weight, bytes });
  }
}

const dataBytes = (tree: Tree, node: number): number => Math.max(0, tree.dataLength(node));

/** The size of a read's result as ZooKeeper counts it; 0 for the operations that it does not count. */
function resultBytes(tree: Tree, node: number, opcode: number): number {
  if (opcode === opcodes.exists) return records.statBytes;
  if (opcode === opcodes.getData) return records.statBytes + dataBytes(tree, node);
  if (!lists.has(opcode)) return 0;
  let [names, bytes] = [0, 0];
  for (let child = tree.firstChild(node); child >= 0 && names < measuredNamesMax; child = tree.nextSibling(child)) {
    names++;
    bytes += tree.pathLength(child) - tree.pathLength(node) - 1;
  }
  return records.statBytes + Math.round((bytes * tree.childCount(node)) / Math.max(1, names));
}

/** Adds the path's length and `bytes` to the node's namespace, which is its first name. The root has none. */
function recordSize(sizes: MetricSet<Summary>, tree: Tree, node: number, bytes: number, weight: number): void {
  if (node === 0) return;
  let top = node;
  while (tree.parent(top) > 0) top = tree.parent(top);
  const namespace = tree.pathLength(top) > pathLengthMax ? overflowKey : tree.path(top).slice(1);
  sizes.of(namespace, namespacesMax).record(tree.pathLength(node) + bytes, weight);
}
