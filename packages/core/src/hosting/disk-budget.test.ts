// The budget on a real Disk, with a writer that never pauses and snapshots that are much slower than the log.

import type { Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import type { DiskPolicy, DiskUsage, MeasuredFile } from '../log/disk-plan.ts';
import { logFilesIn, snapshotsIn } from '../log/file-names.ts';
import { Disk } from './disk.ts';
import { DiskBudget } from './disk-budget.ts';
import { MemoryDisk } from './memory-disk.ts';
import { PlainFiles, PlainStorage } from './plain-disk.ts';

const batch = new Uint8Array(1000);
/** A hundredth of a batch, which ends as a snapshot must. */
const chunk = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 1, 0x2f);
const limit = 100_000;
const usual: DiskPolicy = {
  keep: 3,
  keepMin: 1,
  retainMs: Infinity,
  bytesMax: limit,
  paceBytes: limit,
  logBytesMin: 2000,
};

class Rig {
  policy: DiskPolicy | undefined = usual;
  treeBytes = 2000;
  volumeBytes = Infinity;
  longestAppendMs = 0;
  longestStallMs = 0;
  readonly errors: string[] = [];
  isSnapshotHung = false;
  /** The duration of one disk operation. */
  operationMs = 0;
  peakBytes = 0;
  snapshots = 0;
  zxid = 0;
  readonly #memory = new MemoryDisk();
  readonly #pending: (() => void)[] = [];
  readonly #timers = new Map<() => void, number>();
  #now = 0;
  readonly #storage = new PlainStorage(new PlainFiles(this.#memory), (change) => this.#pending.push(change));
  #isSnapshotDue = false;

  /** One life of a server. */
  write(batches: number, isSnapshotDue = false): this {
    this.#storage.verifySnapshot = () => (done) => this.#pending.push(() => done(undefined, true));
    const disk = new Disk(this.#storage, { snapDir: '/d', logDir: '/d' });
    const budget = this.#budgetOf(disk);
    const append = (left: number, began = this.#now): void =>
      disk.append(++this.zxid, this.zxid as Zxid, batch, (error) => {
        if (error !== undefined) throw error;
        this.longestAppendMs = Math.max(this.longestAppendMs, this.#now - began);
        if (this.#isSnapshotDue) this.#snapshot(disk);
        if (left > 1) append(left - 1);
      });
    this.#isSnapshotDue = isSnapshotDue;
    budget.start();
    budget.purge();
    if (this.isSnapshotHung) budget.snapshotBegan();
    if (batches > 0) append(batches);
    let seen = { progress: disk.progress('log'), at: this.#now };
    while (this.#pending.length + this.#timers.size > 0) {
      const progress = disk.progress('log');
      if (progress === undefined || progress !== seen.progress) seen = { progress, at: this.#now };
      this.longestStallMs = Math.max(this.longestStallMs, this.#now - seen.at);
      this.#pending.shift()?.();
      this.#now += this.operationMs;
      for (const [task, due] of this.#timers) if (due <= this.#now || this.#pending.length === 0) task();
      this.peakBytes = Math.max(this.peakBytes, this.bytes);
    }
    return this;
  }

  get bytes(): number {
    return [...this.#memory.content.values()].reduce((sum, file) => sum + file.length, 0);
  }

  #snapshot(disk: Disk): void {
    let left = this.treeBytes / chunk.length;
    this.#isSnapshotDue = false;
    disk.roll();
    const source = { zxid: this.zxid as Zxid, next: () => (left-- > 0 ? chunk : null), abandon: () => undefined };
    disk.snapshot(source, (error) => (error ? this.errors.push(error.message) : this.snapshots++));
  }

  #usage(): DiskUsage {
    const names = this.#memory.list('/d');
    const sizeOf = (name: string): number => this.#memory.size(`/d/${name}`);
    const measure = (select: typeof logFilesIn): MeasuredFile[] =>
      select(names).map(({ name, zxid }) => ({ zxid, bytes: sizeOf(name), modified: 0 }));
    return {
      snapshots: measure(snapshotsIn),
      logs: measure(logFilesIn),
      labels: [],
      asides: [],
      temporaryBytes: names.filter((name) => name.endsWith('.tmp')).reduce((sum, name) => sum + sizeOf(name), 0),
      snapVolume: { bytes: this.volumeBytes, freeBytes: this.volumeBytes - this.bytes },
      logVolume: undefined,
    };
  }

  #budgetOf(disk: Disk): DiskBudget {
    return new DiskBudget({
      disk,
      time: {
        moment: () => ({ now: this.#now, wall: 0 }),
        at: (due, task) => {
          this.#timers.set(task, due);
          return () => this.#timers.delete(task);
        },
      },
      jitter: 0,
      syncLimitMs: 10_000,
      survey: (done) => this.#pending.push(() => done(undefined, this.#usage())),
      policy: () => this.policy,
      treeBytes: () => this.treeBytes,
      requestSnapshot: () => (this.#isSnapshotDue = true),
      report: (event) => expect(event).not.toHaveProperty('error'),
    });
  }
}

const rig = (changes: Partial<Rig> = {}): Rig => Object.assign(new Rig(), changes);

it.each([3, 10])('never exceeds the limit while it keeps %d snapshots', (keep) => {
  const policy = { ...usual, keep, bytesMax: keep * limit, paceBytes: keep * limit };
  const { peakBytes } = rig({ policy, treeBytes: 5000 }).write(3000);
  expect(peakBytes).toBeLessThanOrEqual(policy.bytesMax);
  expect(peakBytes).toBeGreaterThan(policy.bytesMax / 2);
});

it('meets the limit when no life of the server lasts for a snapshot interval', () => {
  const server = rig();
  for (let life = 0; life < 200; life++) server.write(3);
  expect(server.peakBytes).toBeLessThanOrEqual(limit);
});

it('writes no more snapshot than log for a tree above the limit', () => {
  const { snapshots, peakBytes } = rig({ treeBytes: 2 * limit }).write(2000);
  expect(snapshots).toBeLessThanOrEqual(10);
  expect(peakBytes).toBeLessThan(9 * 2 * limit);
});

it.each([2, 10, 20, 30, 40])('never fills a volume of which the tree takes %d percent', (percent) => {
  const policy = { ...usual, bytesMax: Infinity, paceBytes: Infinity };
  const { peakBytes } = rig({ policy, volumeBytes: 2 * limit, treeBytes: 2000 * percent }).write(
    percent > 20 ? 250 : 600,
  );
  expect(peakBytes).toBeLessThan(2 * limit);
});

it('waits longer for a slow snapshot rather than fill the volume, and that is no stall', () => {
  const { peakBytes, longestAppendMs, longestStallMs } = rig({
    volumeBytes: limit,
    treeBytes: 10_000,
    operationMs: 25,
  }).write(600);
  expect(peakBytes).toBeLessThan(limit);
  expect([longestAppendMs > 10_000, longestStallMs < 500]).toEqual([true, true]);
});

it('keeps appending while a snapshot hangs', () => {
  expect(rig({ isSnapshotHung: true }).write(200).zxid).toBe(200);
});

it('takes no snapshot while purging is disabled', () => {
  expect(rig({ policy: undefined }).write(300).snapshots).toBe(0);
});

it.each([
  [0, 0, false],
  [9000, 1, false],
  [9000, 20, true],
])('with %d bytes left by another program, %d batches delete history: %s', (free, batches, deletes) => {
  const server = rig().write(70);
  const { bytes } = server;
  Object.assign(server, { volumeBytes: bytes + free, peakBytes: 0, policy: { ...usual, bytesMax: 9 * limit } });
  expect(server.write(batches).bytes < bytes + batches * batch.length).toBe(deletes);
  expect(server.peakBytes).toBeLessThanOrEqual(server.volumeBytes);
});

it('abandons a snapshot that does not fit, rather than delay the log', () => {
  const policy = { ...usual, logBytesMin: limit };
  const server = rig({ policy, treeBytes: 40_000 }).write(1, true);
  Object.assign(server, { volumeBytes: 80_000, operationMs: 25 }).write(30, true);
  expect(server.errors).toEqual([expect.stringContaining('the transaction log needs its disk space')]);
  expect(server.peakBytes).toBeLessThan(80_000);
  expect(server.longestAppendMs).toBeLessThan(5000);
});

it('resumes an append as soon as a purge has made room, while the snapshot goes on', () => {
  const server = rig({ policy: { ...usual, bytesMax: 9 * limit }, treeBytes: 10_000 }).write(100);
  Object.assign(server, { volumeBytes: server.bytes + 10_500, operationMs: 25 }).write(3, true);
  expect(server.errors).toEqual([]);
  expect(server.longestAppendMs).toBeLessThan(5000);
});
