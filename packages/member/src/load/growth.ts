// Counts the net change in nodes and bytes below each parent. It is not sampled: the noise from a busy queue, whose
// creates and deletes cancel out, would hide a slow leak.

import type { EngineView, TxnHeader } from '@corral/core';
import { pathLengthMax } from './request-paths.ts';
import { TimeSlots } from './time-slots.ts';

type Tree = EngineView['tree'];

export interface SubtreeGrowth {
  readonly path: string;
  /** The first change that was counted. */
  zxid: number;
  nodes: number;
  bytes: number;
}

interface Counter extends SubtreeGrowth {
  readonly parent: Counter | undefined;
  readonly depth: number;
}

interface Slot {
  readonly byPath: Map<string, Counter>;
  isPartial: boolean;
}

const windowMs = 600_000;
const slotMs = 60_000;
const depthMax = 8;
/** Counters per slot. The second half is reserved for the two top levels. */
const countersMax = (depth: number): number => (depth <= 2 ? 1000 : 500);

export class Growth {
  readonly #slots = new TimeSlots<Slot>(windowMs, slotMs, () => ({ byPath: new Map(), isPartial: false }));
  readonly #startedAt = Date.now();
  #slot: Slot | undefined;
  /** The counters of `#slot` by node index, which is valid in one tree only. A snapshot may replace the tree. */
  #byNode = new WeakMap<Tree, Map<number, Counter>>();

  changed(tree: Tree, node: number, nodes: number, bytes: number, header: TxnHeader): void {
    const slot = this.#slots.at(header.time);
    if (slot !== this.#slot) [this.#slot, this.#byNode] = [slot, new WeakMap()];
    let byNode = this.#byNode.get(tree);
    if (byNode === undefined) this.#byNode.set(tree, (byNode = new Map<number, Counter>()));
    if (nodes < 0) release(slot, byNode, node);
    const parent = node === 0 ? 0 : tree.parent(node);
    let counter = byNode.get(parent) ?? track(slot, byNode, tree, parent, header.zxid);
    for (; counter !== undefined; counter = counter.parent) {
      counter.nodes += nodes;
      counter.bytes += bytes;
    }
  }

  /** `partial`: some changes were counted only for an ancestor, because a slot was full. */
  recent(): { windowMs: number; partial: boolean; subtrees: SubtreeGrowth[] } {
    const now = Date.now();
    const from = now - windowMs - (now % slotMs);
    const slots = this.#slots.since(from);
    const sums = new Map<string, SubtreeGrowth>();
    for (const { byPath } of slots)
      for (const { path, zxid, nodes, bytes } of byPath.values()) {
        const sum = sums.get(path) ?? { zxid, nodes: 0, bytes: 0 };
        sums.set(path, { path, zxid: Math.min(zxid, sum.zxid), nodes: sum.nodes + nodes, bytes: sum.bytes + bytes });
      }
    return {
      windowMs: Math.max(0, now - Math.max(from, this.#startedAt)),
      partial: slots.some(({ isPartial }) => isPartial),
      subtrees: [...sums.values()].filter(({ nodes, bytes }) => nodes !== 0 || bytes !== 0),
    };
  }
}

/** Adds counters down to `node` as far as the limits allow, and returns the deepest. */
function track(slot: Slot, byNode: Map<number, Counter>, tree: Tree, node: number, zxid: number): Counter | undefined {
  const untracked: number[] = [];
  let parent: Counter | undefined;
  for (let at = node; at >= 0 && (parent = byNode.get(at)) === undefined; at = at === 0 ? -1 : tree.parent(at))
    untracked.push(at);
  for (let at = untracked.pop(); at !== undefined; at = untracked.pop()) {
    const depth = (parent?.depth ?? -1) + 1;
    if (depth > depthMax || tree.pathLength(at) > pathLengthMax) break;
    if (depth > 0 && slot.byPath.size >= countersMax(depth)) {
      slot.isPartial = true;
      break;
    }
    const path = tree.path(at);
    const earlier = slot.byPath.get(path) ?? { nodes: 0, bytes: 0, zxid };
    parent = { nodes: earlier.nodes, bytes: earlier.bytes, parent, zxid: earlier.zxid, path, depth };
    slot.byPath.set(path, parent);
    byNode.set(at, parent);
  }
  return parent;
}

/** The index of a deleted node will be reused, and short-lived parents, such as locks, must not fill the slot. */
function release(slot: Slot, byNode: Map<number, Counter>, node: number): void {
  const counter = byNode.get(node);
  if (counter === undefined) return;
  byNode.delete(node);
  if (counter.nodes === 0 && counter.bytes === 0) slot.byPath.delete(counter.path);
}
