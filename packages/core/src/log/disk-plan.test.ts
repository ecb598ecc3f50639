import { describe, expect, it } from 'vitest';
import { planDisk } from './disk-plan.ts';
import type { MeasuredAside, DiskPlan, DiskPolicy, DiskUsage, MeasuredFile, Volume } from './disk-plan.ts';

/** Each file was written at the time of its zxid. */
const filesAt = (bytes: number, ...zxids: number[]): MeasuredFile[] =>
  zxids.map((zxid) => ({ zxid, bytes, modified: zxid }));
const free = (freeBytes: number): Volume => ({ bytes: Infinity, freeBytes });
const aside = (name: string, snapBytes: number, logBytes = 0): MeasuredAside => ({ name, snapBytes, logBytes });

const usage: DiskUsage = {
  snapshots: filesAt(10, 0, 100, 200, 300),
  logs: filesAt(10, 1, 101, 201, 301),
  labels: filesAt(10, 0),
  asides: [],
  temporaryBytes: 0,
  snapVolume: free(Infinity),
  logVolume: undefined,
};
const policy: DiskPolicy = { keep: 3, keepMin: 1, retainMs: Infinity, bytesMax: 1000, paceBytes: 1000, logBytesMin: 2 };
const plan = (files: Partial<DiskUsage>, rules: Partial<DiskPolicy> = {}): DiskPlan =>
  planDisk({ ...usage, ...files }, { ...policy, ...rules }, 10, 1000);

describe('retention', () => {
  it.each([
    [-1, 1000, 0],
    [199, 1000, 100],
    [200, 1000, 200],
    [999, 1000, 300],
    [0, 75, 200],
    [0, 74, 300],
    [0, 0, Infinity],
  ])('since %d within %d bytes begins at snapshot %d, with room to grow', (since, bytesMax, expected) => {
    expect(plan({}, { retainMs: 1000 - since, bytesMax }).keepFrom).toBe(expected);
  });

  it('skips the snapshots that a SNAP has cut off from the log', () => {
    expect(plan({ logs: filesAt(10, 201, 301) }).keepFrom).toBe(200);
    expect(plan({ logs: [] }).keepFrom).toBe(300);
  });

  it('takes no more than it leaves free on either volume', () => {
    expect(plan({ snapVolume: free(110) }).bytesMax).toBe(100);
    expect(plan({ logVolume: free(110) }).bytesMax).toBe(100);
  });

  it('keeps fewer snapshots only for the volume, and never fewer than a given count', () => {
    expect(plan({}, { bytesMax: 0 }).keep).toBe(3);
    expect(plan({ snapVolume: free(1) }).keep).toBe(2);
    expect(plan({ snapVolume: free(1) }, { keepMin: 3 }).keep).toBe(3);
    expect(plan({ logs: filesAt(99, 1, 201), logVolume: free(1) })).toMatchObject({ keep: 1, mustPurge: true });
  });
});

describe('the next snapshot', () => {
  it('is not brought forward on a large disk', () => {
    expect(plan({}, { paceBytes: Infinity })).toMatchObject({ intervalBytes: Infinity, mustPurge: false });
  });

  it('comes sooner as others fill the log volume', () => {
    expect(plan({ logVolume: free(60) }, { paceBytes: Infinity }).intervalBytes).toBe(15);
  });

  it('must fit, apart from what is written of it', () => {
    expect(plan({ snapVolume: free(9) }).hasRoomForSnapshot).toBe(false);
    expect(plan({ snapVolume: free(9), temporaryBytes: 8 }).hasRoomForSnapshot).toBe(true);
  });
});

describe('set-aside data', () => {
  const [old, newest, standalone] = ['damaged-1', 'discarded-200000001', 'discarded-2f-2'];
  const deleted = (freeBytes: number, ...asides: MeasuredAside[]): string | undefined =>
    plan({ asides, snapshots: filesAt(10, 300), logs: [], snapVolume: free(freeBytes) }).aside?.name;

  it('stays while the budget is met, or while history can go instead', () => {
    expect(deleted(Infinity, aside(old, 800), aside(newest, 100))).toBeUndefined();
    const asides = [aside(old, 80), aside(newest, 80)];
    expect(plan({ asides }, { bytesMax: 100 })).toMatchObject({ hasExpired: true, mustPurge: true, aside: undefined });
  });

  it('stays if the tree is what exceeds the limit', () => {
    expect(plan({ asides: [aside(old, 5), aside(newest, 5)], snapshots: filesAt(5000, 300) }).aside).toBeUndefined();
  });

  it('goes oldest first for the limit, but neither the newest nor that of a standalone server', () => {
    expect(deleted(Infinity, aside(standalone, 900), aside(old, 1), aside(newest, 900))).toBe(old);
    expect(deleted(100, aside(standalone, 900), aside(newest, 900))).toBeUndefined();
  });

  it('goes entirely only if that saves the volume', () => {
    expect(deleted(5, aside(standalone, 900), aside(newest, 900))).toBe(newest);
    expect(deleted(5, aside(standalone, 900))).toBe(standalone);
    expect(deleted(5, aside(newest, 3))).toBeUndefined();
    const elsewhere = { asides: [aside(newest, 900)], snapshots: filesAt(10, 300), logVolume: free(0) };
    expect(plan(elsewhere).aside).toBeUndefined();
  });
});
