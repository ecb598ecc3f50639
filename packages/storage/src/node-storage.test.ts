import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { JuteWriter } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { Disk, LogScanner, appendRecord, logHeaderBytes } from '@corral/core';
import type { LogEnd } from '@corral/core';
import { directoryArchive } from '@corral/history';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { NodeFiles } from './node-files.ts';
import { NodeStorage } from './node-storage.ts';
import type { LogOptions } from './node-storage.ts';
import { appendFile } from './snapshot-disk.ts';
import { promised } from './task.ts';

vi.mock(import('node:fs'), async (original) => ({ ...(await original()) }));

let dir: string;
beforeEach(() => {
  dir = fs.mkdtempSync(path.join(tmpdir(), 'corral-log-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  try {
    fs.rmSync(dir, { recursive: true, force: true });
  } catch (error) {
    // A failed log stays open, and Windows may then keep its directory.
    if (process.platform !== 'win32') throw error;
  }
});

const diskWith = (options: Partial<LogOptions> = {}): Disk => {
  const log = { forceSync: true, preallocBytes: 65536 * 1024, warn: () => undefined, ...options };
  return new Disk(new NodeStorage(log), { snapDir: dir, logDir: dir });
};
const close = (disk: Disk): Promise<void> => promised((done) => disk.close(done));

/** Records first..last, each with `bytes` bytes of data. */
function records(first: number, last: number, bytes = 50): Uint8Array {
  const w = new JuteWriter();
  for (let zxid = first; zxid <= last; zxid++) {
    const header = { clientId: 1n as SessionId, cxid: zxid, zxid: zxid as Zxid, time: 1 };
    appendRecord(w, header, {
      kind: 'setData',
      code: 5,
      path: '/a',
      data: new Uint8Array(bytes).fill(zxid),
      version: zxid,
    });
  }
  return w.toBytes();
}

const append = (disk: Disk, first: number, bytes: Uint8Array): Promise<void> =>
  promised((done) => disk.append(first, first as Zxid, bytes, done));

function read(name: string): { zxids: number[]; end: LogEnd; openFrom: number | undefined } {
  const files = new NodeFiles();
  const file = path.join(dir, name);
  const scanner = new LogScanner({ size: files.size(file), read: (at, length) => files.read(file, at, length) });
  const zxids: number[] = [];
  for (let record = scanner.next(); record !== undefined; record = scanner.next()) zxids.push(record.zxid);
  return { zxids, end: scanner.ending, openFrom: scanner.openFrom };
}

test('durable records are readable while the log is open, followed by preallocated zeros', async () => {
  const disk = diskWith();
  await append(disk, 1, records(1, 3));
  await append(disk, 4, records(4, 4));
  expect(read('log.1').zxids).toEqual([1, 2, 3, 4]);
  await vi.waitFor(() => expect(read('log.1').end.kind).toBe('padding'), { timeout: 300_000 });
  await close(disk);
});

test('a closed log ends with twelve zeros', async () => {
  const disk = diskWith();
  const batch = records(1, 3);
  await append(disk, 1, batch);
  await close(disk);
  expect(fs.readFileSync(path.join(dir, 'log.1')).subarray(logHeaderBytes + batch.length)).toEqual(Buffer.alloc(12));
  expect(read('log.1').end.kind).toBe('clean');
});

test('a roll starts a file named after the next transaction, in hex', async () => {
  const disk = diskWith();
  await append(disk, 1, records(1, 3));
  disk.roll();
  await append(disk, 0x1f, records(0x1f, 0x20));
  await close(disk);
  expect(fs.readdirSync(dir).sort()).toEqual(['log.1', 'log.1f', 'newestLog']);
  expect(read('log.1f').zxids).toEqual([0x1f, 0x20]);
});

test('preallocation never overwrites data', async () => {
  for (const preallocBytes of [0, 1000, 65536, 1 << 26]) {
    const disk = diskWith({ preallocBytes });
    const from = preallocBytes * 10_000 + 1;
    const count = 200;
    for (let at = 0; at < count; at++) await append(disk, from + at, records(from + at, from + at, 10_000 + at * 7));
    await close(disk);
    const { zxids, end } = read(`log.${from.toString(16)}`);
    expect(zxids).toEqual(Array.from({ length: count }, (_, at) => from + at));
    expect(end.kind).toBe('clean');
  }
});

test('a short write is completed', async () => {
  const { write } = fs;
  let calls = 0;
  vi.spyOn(fs, 'writev').mockImplementation(((fd: number, parts: Uint8Array[], at: number, done: never) => {
    write(fd, parts[0], 0, 10, at, done);
  }) as never);
  vi.spyOn(fs, 'write').mockImplementation(((
    fd: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    ...rest: never[]
  ) => {
    calls += 1;
    (write as (...all: unknown[]) => void)(fd, bytes, at, Math.min(length, 100), ...rest);
  }) as never);
  const disk = diskWith({ preallocBytes: 0 });
  await append(disk, 1, records(1, 9));
  await close(disk);
  expect(calls).toBeGreaterThan(5);
  expect(read('log.1').zxids.length).toBe(9);
});

test('after an error nothing is ever appended again', async () => {
  const disk = diskWith({ preallocBytes: 0 });
  await append(disk, 1, records(1, 2));
  const failure = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });
  const spy = vi.spyOn(fs, 'writev').mockImplementationOnce((...all: unknown[]) => {
    setImmediate(() => (all.at(-1) as (error: Error) => void)(failure));
  });
  await expect(append(disk, 3, records(3, 3))).rejects.toBe(failure);
  const calls = spy.mock.calls.length;
  await expect(append(disk, 4, records(4, 4))).rejects.toBe(failure);
  expect(spy.mock.calls.length).toBe(calls);
  await expect(close(disk)).rejects.toBe(failure);
  expect(read('log.1').zxids).toEqual([1, 2]);
});

test('a disk that fails while zeros are written is a failure of the log', async () => {
  const failure = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });
  let failNow: () => void = () => undefined;
  const writev = vi.spyOn(fs, 'writev');
  const asked = new Promise<void>((resolve) => {
    vi.spyOn(fs, 'fdatasync').mockImplementation((fd, done) => {
      // On Windows and macOS, appends call it too.
      if (fd === writev.mock.lastCall?.[0]) return done(null);
      failNow = () => done(failure);
      resolve();
    });
  });
  const disk = diskWith();
  await append(disk, 1, records(1, 1));
  await asked;
  failNow();
  await expect(append(disk, 2, records(2, 2))).rejects.toBe(failure);
});

test('without space to preallocate, the log still appends and warns once', async () => {
  const { write } = fs;
  const full = Object.assign(new Error('ENOSPC: no space left'), { code: 'ENOSPC' });
  vi.spyOn(fs, 'write').mockImplementation(((fd: number, bytes: Uint8Array, ...rest: unknown[]) => {
    const done = rest.at(-1) as (error: Error) => void;
    if (bytes.length === 256 * 1024) setImmediate(() => done(full));
    else (write as (...all: unknown[]) => void)(fd, bytes, ...rest);
  }) as never);
  const warn = vi.fn();
  const disk = diskWith({ warn });
  for (let zxid = 1; zxid < 20; zxid++) await append(disk, zxid, records(zxid, zxid));
  await close(disk);
  expect(warn).toHaveBeenCalledTimes(1);
  expect(read('log.1').zxids.length).toBe(19);
});

/** Windows has neither O_DSYNC nor FIFOs. */
const onPosix = test.skipIf(process.platform === 'win32');

onPosix.each([
  ['linux', true, []],
  ['darwin', true, ['fdatasync']],
  ['win32', true, ['fdatasync']],
  ['win32', false, []],
] as const)('on %s with forceSync=%s, an append waits for its write and %j', async (platform, forceSync, syncs) => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  const open = vi.spyOn(fs, 'open');
  const disk = diskWith({ forceSync, preallocBytes: 0 });
  await append(disk, 1, records(1, 1));
  expect(open.mock.calls.some(([, flags]) => (Number(flags) & fs.constants.O_DSYNC) !== 0)).toBe(platform === 'linux');
  const order: string[] = [];
  vi.spyOn(fs, 'fdatasync').mockImplementation((_fd: number, done: (error: null) => void) => {
    const isWritten = read('log.1').zxids.includes(2);
    setImmediate(() => {
      order.push(isWritten ? 'fdatasync' : 'fdatasync before the write');
      done(null);
    });
  });
  await append(disk, 2, records(2, 2));
  expect(order).toEqual(syncs);
  await close(disk);
});

test.each([0, 1 << 26])(
  'with preallocBytes=%i, the header follows the appends until the log is closed',
  async (preallocBytes) => {
    const disk = diskWith({ preallocBytes });
    const batch = records(1, 100);
    await append(disk, 1, batch);
    await append(disk, 101, records(101, 200));
    await vi.waitFor(() => expect(read('log.1').openFrom).toBe(logHeaderBytes + batch.length), { timeout: 60_000 });
    await close(disk);
    expect(read('log.1')).toMatchObject({ openFrom: undefined, zxids: { length: 200 }, end: { kind: 'clean' } });
  },
);

onPosix('appends and rolls continue while more calls hang on the snapshot disk than the pool has threads', async () => {
  const [snapDir, pipe] = [path.join(dir, 'snapshots'), path.join(dir, 'pipe')];
  // Opening a FIFO blocks until it has a reader.
  execFileSync('mkfifo', [pipe]);
  const hung = Array.from({ length: 8 }, () => appendFile(pipe, 'x'));
  const storage = new NodeStorage({ dir, forceSync: true, preallocBytes: 0, warn: () => undefined });
  const disk = new Disk(storage, { snapDir, logDir: dir });
  for (const zxid of [1, 2, 3]) {
    disk.roll();
    await append(disk, zxid, records(zxid, zxid));
  }
  expect(fs.existsSync(snapDir)).toBe(false);
  const reader = fs.openSync(pipe, 'r+');
  await Promise.all([...hung, close(disk)]);
  fs.closeSync(reader);
  expect(fs.readFileSync(path.join(snapDir, 'newestLog'), 'utf8')).toContain('log.3');
});

test('a history ends where recovery would truncate a long torn batch', async () => {
  const disk = diskWith({ preallocBytes: 0 });
  await append(disk, 1, records(1, 2));
  await append(disk, 3, records(3, 40, 20_000));
  const torn = fs.readFileSync(path.join(dir, 'log.1')).fill(0, 4096, 8192).subarray(0, -4096);
  await close(disk);
  fs.writeFileSync(path.join(dir, 'log.1'), torn);
  expect(read('log.1')).toMatchObject({ zxids: [1, 2], end: { kind: 'torn' } });
  expect((await directoryArchive(disk.dirs, Infinity)).lastZxid).toBe(2);
});

test('an existing file is never overwritten', async () => {
  fs.writeFileSync(path.join(dir, 'log.1'), 'precious');
  await expect(append(diskWith(), 1, records(1, 1))).rejects.toThrow('EEXIST');
  expect(fs.readFileSync(path.join(dir, 'log.1'), 'utf8')).toBe('precious');
});

test('the directory is synced before the first append to a new file completes', async () => {
  const order: string[] = [];
  const { writev } = fs;
  vi.spyOn(fs, 'writev').mockImplementation(((...all: never[]) => {
    order.push('write');
    (writev as (...args: unknown[]) => void)(...all);
  }) as never);
  const { fsync } = fs;
  vi.spyOn(fs, 'fsync').mockImplementation((fd, done) => {
    if (fs.fstatSync(fd).isDirectory()) order.push('sync of the directory');
    fsync(fd, done);
  });
  const disk = diskWith({ preallocBytes: 0 });
  await append(disk, 1, records(1, 1));
  order.push('confirmed');
  await close(disk);
  expect(order.slice(0, 2)).toEqual(['write', 'sync of the directory']);
  expect(order.at(-1)).toBe('confirmed');
});

test('every append is timed and slow ones are warned about', async () => {
  const onSync = vi.fn();
  const warn = vi.fn();
  const disk = diskWith({ onSync, warn, syncWarningMs: -1 });
  await append(disk, 1, records(1, 1));
  await append(disk, 2, records(2, 2));
  await close(disk);
  expect(onSync).toHaveBeenCalledTimes(2);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('every write waits for this disk'));
});

test('concurrent operations run in order', async () => {
  const disk = diskWith();
  const order: string[] = [];
  const done = (what: string) => (error: Error | undefined) => order.push(error?.message ?? what);
  disk.append(1, 1 as Zxid, records(1, 3), done('appended'));
  disk.writeEpoch(2, 'currentEpoch', 7, done('epoch'));
  disk.append(3, 4 as Zxid, records(4, 5), done('appended'));
  disk.truncate(4, 4 as Zxid, done('truncated'));
  expect([disk.oldestPending, order]).toEqual([1, []]);
  await close(disk);
  expect(order).toEqual(['appended', 'epoch', 'appended', 'truncated']);
  expect(fs.readFileSync(path.join(dir, 'currentEpoch'), 'utf8')).toBe('7');
});

test('a log that was replaced by a copy is rewritten', async () => {
  const disk = diskWith();
  await append(disk, 1, records(1, 1));
  const look = (): Promise<readonly string[]> => promised((done) => disk.restoreDeleted(done));
  expect(await look()).toEqual([]);
  fs.renameSync(path.join(dir, 'log.1'), path.join(dir, 'moved'));
  fs.copyFileSync(path.join(dir, 'moved'), path.join(dir, 'log.1'));
  await append(disk, 2, records(2, 2));
  expect(await look()).toContain(`${dir}/log.1`);
  expect(read('log.1').zxids).toEqual([1, 2]);
  await append(disk, 3, records(3, 3));
  await close(disk);
  expect(read('log.3').zxids).toEqual([3]);
});

/** Writes 3 MB from one buffer, which changes after each chunk. */
async function writeLarge(name: string): Promise<Buffer> {
  const file = await promised(new NodeStorage().create(path.join(dir, name)));
  const [chunk, all] = [Buffer.alloc(60_000), [] as Buffer[]];
  try {
    for (let i = 0; i < 50; i++) {
      all.push(Buffer.from(chunk.fill(i)));
      await promised(file.write(chunk));
    }
    await promised(file.sync());
    await promised(file.rename());
  } finally {
    await promised(file.discard());
  }
  return Buffer.concat(all);
}

test.each(['snapshot.1', 'snapshot.1.gz'])('%s is whole although its chunks share a buffer', async (name) => {
  const written = await writeLarge(name);
  const stored = fs.readFileSync(path.join(dir, name));
  expect(written.equals(name.endsWith('.gz') ? gunzipSync(stored) : stored)).toBe(true);
});

test('a snapshot is synced while it is written, and fails if only that sync fails', async () => {
  let syncedBytes = Infinity;
  vi.spyOn(fs, 'fsync').mockImplementationOnce((fd, done) => {
    syncedBytes = fs.fstatSync(fd).size;
    done(new Error('EIO'));
  });
  await expect(writeLarge('snapshot.1')).rejects.toThrow('EIO');
  expect(syncedBytes).toBeLessThan(2_000_000);
});
