import { crc32, decodeText, openAcl } from '@corral/protocol';
import { expect, test } from 'vitest';
import { SnapshotNode } from '../log/snapshot-node.ts';
import type { SingleTxn, TxnHeader } from '../log/txn.ts';
import { RestoredState } from '../state/restored-state.ts';
import { plainOptions } from '../testing/memory-replica.ts';
import { randomOf } from '../testing/random-history.ts';
import { FrozenTree } from './frozen-tree.ts';
import { sampled } from '../../../../tests/harness/tier.ts';

const megabyte = 1 << 20;
const noise = new Uint8Array(3 * megabyte).map((_, i) => Math.imul(i, 0x9e3779b1) >>> 24);

interface Expected {
  readonly index: number;
  readonly mzxid: number;
  readonly data: Uint8Array;
}

const matches = (node: SnapshotNode, expected: Expected | undefined): boolean =>
  node.mzxid === expected?.mzxid &&
  crc32(node.dataBytes, node.dataStart, node.dataStart + node.dataLength) === crc32(expected.data);

/** A tree beside a map of what it must contain. */
class Modelled {
  readonly state = RestoredState.fresh(plainOptions);
  readonly tree = this.state.tree;
  readonly model = new Map<string, Expected>();

  #apply(txn: SingleTxn): number {
    return this.state.apply({ clientId: 1n, cxid: 0, zxid: this.tree.lastZxid + 1, time: 1 } as TxnHeader, txn);
  }

  write(key: number, size: number): void {
    const [path, start] = [`/n${key}`, this.tree.lastZxid % 1000];
    const data = noise.subarray(start, start + size);
    const index = this.#apply(
      this.model.has(path)
        ? { kind: 'setData', code: 5, path, data, version: 1 }
        : { kind: 'create', code: 1, path, data, acl: openAcl, ephemeral: false, parentCversion: -1, ttlMs: 0 },
    );
    this.model.set(path, { index, data, mzxid: this.tree.lastZxid });
  }

  delete(key: number): void {
    if (this.model.delete(`/n${key}`)) this.#apply({ kind: 'delete', code: 2, path: `/n${key}` });
  }

  fill(count: number, size: number): this {
    for (let key = 0; key < count; key++) this.write(key, size);
    return this;
  }

  keepEvery(step: number): this {
    for (let key = this.model.size - 1; key > 0; key--) if (key % step !== 0) this.delete(key);
    return this;
  }

  /** Compacts until nothing is due, and returns the number of slices. */
  settle(): number {
    let slices = 0;
    for (let ticks = 0; ticks < 10 && this.tree.memory.tick(); ticks++) while (this.tree.memory.slice()) slices++;
    expect(this.tree.memory.tick()).toBe(false);
    return slices;
  }

  check(): void {
    const { tree, model } = this;
    const node = new SnapshotNode();
    const wrong = [...model].filter(
      ([path, one]) => tree.find(path) !== one.index || !matches(tree.copyTo(node, one.index), one),
    );
    expect(wrong.slice(0, 5).map(([path]) => path)).toEqual([]);
    let listed = 0;
    for (let child = tree.firstChild(0); child >= 0; child = tree.nextSibling(child))
      listed += Number(model.has(tree.path(child)));
    expect([listed, [...tree.all()].length - 4]).toEqual([model.size, model.size]);
  }

  /** Starts a snapshot. `unseen` loses each node that it delivers as it was at the start. */
  freeze(): { frozen: FrozenTree; unseen: Map<string, Expected> } {
    const unseen = new Map(this.model);
    const frozen = new FrozenTree(this.tree, (node) => {
      const path = decodeText(node.bytes, node.pathStart, node.pathEnd);
      if (matches(node, unseen.get(path))) unseen.delete(path);
    });
    return { frozen, unseen };
  }
}

test.each<[string, (world: Modelled) => unknown]>([
  ['values grow', (world) => [1, 2, 3, 4, 5, 6].map((step) => world.fill(200, 10_000 * step))],
  ['values shrink', (world) => world.fill(400, 100_000).fill(400, 100)],
  ['nearly all nodes are deleted', (world) => world.fill(40_000, 200).keepEvery(Infinity)],
  ['nine of ten empty nodes are deleted', (world) => world.fill(100_000, 0).keepEvery(10)],
])('memory follows the live data when %s', (_, workload) => {
  const world = new Modelled();
  workload(world);
  const fresh = new Modelled().fill(world.model.size, world.model.get('/n0')!.data.length);
  const allowed = 1.25 * fresh.tree.memory.heldBytes + 6 * megabyte;
  world.settle();
  expect(world.tree.memory.heldBytes).toBeLessThan(allowed);
  world.check();
});

test('a compaction copies about a megabyte per slice', () => {
  const world = new Modelled().fill(2000, 10_000).keepEvery(2);
  expect(world.tree.memory.unusedBytes).toBeGreaterThan(10_000_000);
  expect(world.tree.memory.slice()).toBe(false);
  expect(world.settle()).toBeGreaterThanOrEqual(8);
});

test('a tree that is mostly unused does not wait for a tick', () => {
  const { memory } = new Modelled().fill(500, 100_000).keepEvery(10).tree;
  while (memory.slice());
  expect(memory.heldBytes).toBeLessThan(8 * megabyte);
});

test.each(sampled([1, 2]))(
  'writes and snapshots between the slices of a compaction see the right tree (seed %i)',
  (seed) => {
    const random = randomOf(seed);
    const keys = 50_000;
    const world = new Modelled();
    const { memory } = world.tree;
    const size = (): number => random(random(5000) === 0 ? 2.5 * megabyte : [2, 30, 200, 1000][random(4)]);
    for (const keptPercent of [100, 30, 2, 80, 0, 10]) {
      const { frozen, unseen } = world.freeze();
      const stride = [1, 7919][random(2)];
      for (let i = 0; i < keys; i++) {
        if (random(100) < keptPercent) world.write((i * stride) % keys, size());
        else world.delete((i * stride) % keys);
        if (random(100) > 0) continue;
        memory.tick();
        memory.slice(1);
        frozen.advance(random(100));
      }
      while (frozen.advance(1000)) memory.slice(1);
      expect(unseen.size).toBe(0);
      world.check();
    }
    world.settle();
    expect(memory.releasedBytes).toBeGreaterThan(20 * megabyte);
    expect(world.tree.indexEnd).toBe(keys + 4);
  },
);
