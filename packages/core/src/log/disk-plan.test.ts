import { describe, expect, it } from 'vitest';
import { asideBytes, planDisk } from './disk-plan.ts';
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

  it('is shortened neither by a full volume alone, nor by set-aside data', () => {
    for (const files of [{ snapVolume: free(0) }, { logVolume: free(0) }, { asides: [aside('damaged-1', 5000)] }])
      expect(plan(files)).toMatchObject({ bytesMax: 1000, keep: 3, keepFrom: 0, hasExpired: false, mustPurge: false });
  });

  it('keeps fewer snapshots only to make room, and never fewer than a given count', () => {
    const makesRoom = true;
    expect(plan({}, { bytesMax: 0, makesRoom }).keep).toBe(3);
    expect(plan({ snapVolume: free(1) }, { makesRoom }).keep).toBe(2);
    expect(plan({ snapVolume: free(1) }, { keepMin: 3, makesRoom }).keep).toBe(3);
    const fullLogs = { logs: filesAt(99, 1, 201), logVolume: free(1) };
    expect(plan(fullLogs, { makesRoom })).toMatchObject({ keep: 1, mustPurge: true });
  });

  it.each([
    [1000, 50, 0],
    [86, 50, 200],
    [70, 150, 300],
    [55, Infinity, 300],
  ])('within %d bytes keeps the logs for a backup from %d, before older snapshots', (bytesMax, logsFrom, keepFrom) => {
    const backups = { zxids: [150, 50], bytesMax };
    expect(plan({}, { keep: 1, bytesMax, backups })).toMatchObject({ logsFrom, keepFrom });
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

it('adds up the set-aside data of both directories', () => {
  expect(asideBytes([aside('damaged-1', 100, 20), aside('discarded-2', 3)])).toBe(123);
});
