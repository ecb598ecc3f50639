// Disk operations run in request order, and none runs after an error.

import { JuteWriter, zxidOf } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, test, vi } from 'vitest';
import type { SnapshotSource } from '../contract/effects.ts';
import { appendRecord } from '../log/log-codec.ts';
import { LogScanner, logSourceOf } from '../log/log-scanner.ts';
import { listedPaths, newestLogFiles } from '../log/newest-log.ts';
import { SnapshotWriter } from '../log/snapshot-writer.ts';
import { MemoryFiles } from '../log/testing/memory-files.ts';
import { Disk } from './disk.ts';
import { PlainStorage } from './plain-disk.ts';
import { purge } from './purge.ts';
import { run, wait } from './steps.ts';
import type { Steps } from './steps.ts';

const dir = '/data';

/** A disk whose changes the test runs one at a time. */
class Bench {
  readonly files = new MemoryFiles();
  readonly #changes: (() => void)[] = [];
  readonly disk: Disk;
  readonly log: string[] = [];

  constructor(logDir = dir) {
    this.disk = new Disk(new PlainStorage(this.files, (change) => this.#changes.push(change)), {
      snapDir: dir,
      logDir,
    });
  }

  /** A callback that records its name, or the error. */
  readonly as = (name: string) => (error: Error | undefined) => void this.log.push(error?.message ?? name);

  advance(changes = Infinity): void {
    for (let left = changes; left > 0; left--) {
      const change = this.#changes.shift();
      if (change === undefined) return;
      change();
    }
  }

  /** The history and the epochs. */
  get names(): string[] {
    const names = this.files.list(dir).sort();
    return names.filter((name) => name !== 'newestLog');
  }

  zxids(name: string): number[] {
    const path = `${dir}/${name}`;
    const scanner = new LogScanner({ size: this.files.size(path), read: (at, n) => this.files.read(path, at, n) });
    const found: number[] = [];
    for (let record = scanner.next(); record !== undefined; record = scanner.next()) found.push(record.zxid);
    return found;
  }
}

function records(first: number, last: number): Uint8Array {
  const w = new JuteWriter();
  for (let zxid = first; zxid <= last; zxid++) {
    const header = { clientId: 1n as SessionId, cxid: zxid, zxid: zxid as Zxid, time: 1 };
    appendRecord(w, header, { kind: 'setData', code: 5, path: '/a', data: new Uint8Array(9), version: zxid });
  }
  return w.toBytes();
}

function snapshotAt(zxid: number): SnapshotSource {
  const writer = new SnapshotWriter('file');
  writer.begin([], []);
  writer.finish({ zxid: zxid as Zxid });
  return { zxid: zxid as Zxid, next: () => writer.drain() ?? null, abandon: () => undefined };
}

test('operations complete in request order, and the oldest pending one is known', () => {
  const { disk, log, as, advance, ...rest } = benchOf();
  disk.append(1, 1 as Zxid, records(1, 2), as('append'));
  disk.writeEpoch(2, 'acceptedEpoch', 3, as('epoch'));
  disk.append(3, 3 as Zxid, records(3, 3), as('append'));
  disk.truncate(4, 2 as Zxid, as('truncate'));
  expect([disk.oldestPending, log]).toEqual([1, []]);
  const seen = new Set<string>();
  while (!disk.isIdle) {
    advance(1);
    seen.add(`${log.length}:${disk.oldestPending}`);
  }
  expect(log).toEqual(['append', 'epoch', 'append', 'truncate']);
  expect([...seen]).toEqual(['0:1', '1:2', '2:3', '3:4', '4:Infinity']);
  expect(rest.bench.names).toEqual(['acceptedEpoch', 'acceptedEpoch.copy', 'log.1']);
});

function benchOf() {
  const bench = new Bench();
  return { bench, disk: bench.disk, log: bench.log, as: bench.as, advance: (n?: number) => bench.advance(n) };
}

test('after a roll the next append finishes the old file and starts a new one', () => {
  const { bench, disk, as } = benchOf();
  disk.append(1, 1 as Zxid, records(1, 2), as('append'));
  disk.roll();
  disk.append(2, 3 as Zxid, records(3, 3), as('append'));
  disk.append(3, 4 as Zxid, records(4, 4), as('append'));
  bench.advance();
  expect(bench.names).toEqual(['log.1', 'log.3']);
  expect([bench.zxids('log.1'), bench.zxids('log.3')]).toEqual([
    [1, 2],
    [3, 4],
  ]);
});

test('after an error nothing more is written, and every later operation fails', () => {
  const { bench, disk, log, as } = benchOf();
  disk.append(1, 1 as Zxid, records(1, 1), as('append'));
  bench.advance();
  bench.files.broken.add(`${dir}/log.1`);
  disk.append(2, 2 as Zxid, records(2, 2), as('append'));
  disk.writeEpoch(3, 'currentEpoch', 1, as('epoch'));
  bench.advance();
  bench.files.broken.clear();
  disk.append(4, 3 as Zxid, records(3, 3), as('append'));
  expect(log.length).toBe(3); // never synchronously
  bench.advance();
  expect(log).toEqual(['append', 'EIO: /data/log.1', 'EIO: /data/log.1', 'EIO: /data/log.1']);
  expect([bench.names, bench.zxids('log.1')]).toEqual([['log.1'], [1]]);
});

test('a snapshot that cannot be written stops nothing, and leaves nothing that looks like one', () => {
  const { bench, disk, log, as } = benchOf();
  const cut = { ...snapshotAt(1), next: () => null };
  disk.snapshot(cut, as('snapshot'));
  disk.append(1, 1 as Zxid, records(1, 1), as('append'));
  bench.advance();
  expect(log.sort()).toEqual(['append', 'the snapshot lacks its final checksum']);
  expect(bench.names).toEqual(['log.1']);
});

test('a purge leaves a snapshot to begin with, wherever the history is cut meanwhile', () => {
  const outcomes = new Set<string>();
  for (let changes = 0; changes < 12; changes++) {
    const { bench, disk, log, as } = benchOf();
    for (const zxid of [0, 1, 2, 3]) disk.snapshot(snapshotAt(zxid), as('snapshot'));
    disk.append(1, 1 as Zxid, records(1, 4), as('append'));
    bench.advance();
    disk.purge(2, as('purge'));
    bench.advance(changes);
    disk.truncate(2, 1 as Zxid, as('truncate'));
    bench.advance();
    expect(log.slice(-2).sort()).toEqual(['purge', 'truncate']);
    outcomes.add(`${bench.names.filter((name) => name !== 'log.1').join(' ')}: ${bench.zxids('log.1').join(' ')}`);
  }
  // If the truncation comes first, nothing is old enough to purge. If the purge does, the truncation is impossible.
  expect([...outcomes].sort()).toEqual(['snapshot.0 snapshot.1: 1', 'snapshot.1: 1', 'snapshot.2 snapshot.3: 1 2 3 4']);
});

test.each(['SNAP', 'TRUNC'])('a purge succeeds although a %s removes the snapshot that it verifies', (kind) => {
  const { bench, disk, log, as } = benchOf();
  for (const zxid of [0, 1, 2, 3]) disk.snapshot(snapshotAt(zxid), as('snapshot'));
  disk.append(1, 1 as Zxid, records(1, 4), as('append'));
  bench.advance();
  const { storage } = disk;
  const verify = storage.verifySnapshot.bind(storage);
  let goOn = (): void => undefined;
  vi.spyOn(storage, 'verifySnapshot').mockImplementationOnce((path) => (done) => (goOn = () => verify(path)(done)));
  disk.purge(2, as('purge'));
  bench.advance();
  if (kind === 'SNAP') disk.install(2, snapshotAt(zxidOf(2, 1)), undefined, as(kind));
  else disk.truncate(2, 1 as Zxid, as(kind));
  bench.advance();
  goOn();
  bench.advance();
  expect(log.slice(-2)).toEqual([kind, 'purge']);
  expect(bench.names).toEqual(kind === 'SNAP' ? ['snapshot.200000001'] : ['log.1', 'snapshot.0', 'snapshot.1']);
});

test('a purge relies on a new snapshot only once its name is durable', () => {
  const { bench, disk, log, as } = benchOf();
  disk.snapshot(snapshotAt(0), as('snapshot'));
  bench.advance();
  const syncDir = vi.spyOn(disk.storage, 'syncDir').mockReturnValue(() => undefined);
  disk.snapshot(snapshotAt(1), as('never durable'));
  bench.advance();
  syncDir.mockReturnValue((done) => done(new Error('EIO')));
  disk.purge(1, as('purge'));
  bench.advance();
  expect([log, bench.names]).toEqual([
    ['snapshot', 'EIO'],
    ['snapshot.0', 'snapshot.1'],
  ]);
});

test('a purge fails if it cannot read a snapshot that exists', () => {
  const { bench, disk, log, as } = benchOf();
  for (const zxid of [0, 1, 2]) disk.snapshot(snapshotAt(zxid), as('snapshot'));
  bench.advance();
  vi.spyOn(disk.storage, 'verifySnapshot').mockReturnValueOnce((done) => done(new Error('EIO')));
  disk.purge(2, as('purge'));
  bench.advance();
  expect([log.at(-1), bench.names.length]).toEqual(['EIO', 3]);
});

test('an installed snapshot replaces the history before it', () => {
  const { bench, disk, as } = benchOf();
  disk.snapshot(snapshotAt(0), as('snapshot'));
  disk.append(1, 1 as Zxid, records(1, 4), as('append'));
  disk.install(2, snapshotAt(zxidOf(2, 1)), undefined, as('install'));
  disk.append(3, zxidOf(2, 2), records(zxidOf(2, 2), zxidOf(2, 2)), as('append'));
  bench.advance();
  expect(bench.names).toEqual(['log.200000002', 'snapshot.200000001']);
});

test('steps resume after each task, and can catch its error', () => {
  function* work(): Steps<string> {
    let sum = 0;
    for (let i = 0; i < 100_000; i++) sum += yield* wait<number>((done) => done(undefined, 1));
    try {
      yield (done) => done(new Error('lost'));
    } catch (error) {
      return `${sum} ${(error as Error).message}`;
    }
    return 'never';
  }
  let result: unknown;
  run(work(), (error, value) => (result = error ?? value));
  expect(result).toBe('100000 lost');
});

test('files deleted externally are recreated, including the content of the open log', () => {
  const { bench, disk, as } = benchOf();
  bench.files.writeDurably(`${dir}/snapshot.0`, new Uint8Array(1));
  disk.rememberFiles();
  disk.writeEpoch(1, 'currentEpoch', 7, as('epoch'));
  disk.append(2, 1 as Zxid, records(1, 3), as('append'));
  bench.advance();
  const restored = (): readonly string[] => {
    let found: readonly string[] | undefined;
    disk.restoreDeleted((_error, paths) => (found = paths));
    bench.advance();
    return found!;
  };
  expect(restored()).toEqual([]);
  const before = new Map(bench.files.content);
  for (const name of ['snapshot.0', 'currentEpoch', 'newestLog']) bench.files.remove(`${dir}/${name}`);
  expect(restored()).toEqual([`${dir}/currentEpoch`, `${dir}/newestLog`, `${dir}/snapshot.*`]);
  before.delete(`${dir}/snapshot.0`); // for which the caller writes another one
  expect(bench.files.content).toEqual(before);
});

test('a log truncated externally is recreated from what is left, with the metadata files', () => {
  const { bench, disk, as } = benchOf();
  disk.writeEpoch(1, 'currentEpoch', 7, as('epoch'));
  disk.append(2, 1 as Zxid, records(1, 3), as('append'));
  bench.advance();
  bench.files.truncate(`${dir}/log.1`, 100);
  bench.files.writeDurably(`${dir}/currentEpoch`, new Uint8Array([0x36]));
  let found: readonly string[] | undefined;
  disk.restoreDeleted((_error, paths) => (found = paths));
  disk.append(3, 4 as Zxid, records(4, 4), as('append'));
  bench.advance();
  expect(found).toEqual([`${dir}/currentEpoch`, `${dir}/currentEpoch.copy`, `${dir}/newestLog`, `${dir}/log.1`]);
  expect(bench.files.content.get(`${dir}/currentEpoch`)).toEqual(new Uint8Array([0x37]));
  expect(bench.zxids('log.4')).toEqual([4]);
});

test('a failed check for deleted files does not mark the disk as failed', () => {
  const { bench, disk, as } = benchOf();
  vi.spyOn(disk.storage, 'names').mockReturnValueOnce((done) => done(new Error('too many open files')));
  disk.restoreDeleted(as('looked'));
  disk.append(1, 1 as Zxid, records(1, 1), as('appended'));
  bench.advance();
  expect(bench.log).toEqual(['too many open files', 'appended']);
});

test.each([
  ['TRUNC', 2],
  ['SNAP', 2],
  ['SNAP', zxidOf(2, 1)],
])('no snapshot of discarded transactions outlives a %s to %d, however they interleave', (kind, to) => {
  for (const snapshotsFirst of [true, false])
    for (let changes = 0; changes < 25; changes++) {
      const bench = new Bench();
      const { disk, log, as } = bench;
      disk.snapshot(snapshotAt(0), as('base'));
      disk.append(1, 1 as Zxid, records(1, 5), as('append'));
      bench.advance();
      const snapshots = () => [3, 4, 5].forEach((zxid) => disk.snapshot(snapshotAt(zxid), as('snapshot')));
      const discard = () =>
        kind === 'TRUNC'
          ? disk.truncate(2, to as Zxid, as(kind))
          : disk.install(2, snapshotAt(to), undefined, as(kind));
      (snapshotsFirst ? snapshots : discard)();
      bench.advance(changes);
      // From here on the discarded state is gone from memory too.
      if (log.includes(kind)) break;
      (snapshotsFirst ? discard : snapshots)();
      bench.advance();
      expect(log).toContain(kind);
      expect(log).toHaveLength(6);
      expect(
        bench.names.filter((name) => /^snapshot\.[345]/.test(name)),
        `after ${changes} changes`,
      ).toEqual([]);

      disk.snapshot(snapshotAt(6), as('later'));
      bench.advance();
      expect(bench.names).toContain('snapshot.6');
    }
});

test('a snapshot gets its name only after the configuration files that were requested before it', () => {
  const bench = new Bench();
  const { disk, log, as } = bench;
  for (let op = 1; op <= 5; op++) disk.writeEpoch(op, 'acceptedEpoch', op, () => undefined);
  disk.work(6, () => expect(bench.names).not.toContain('snapshot.7'), as('config'));
  disk.snapshot(snapshotAt(7), as('snapshot'));
  bench.advance();
  expect(log).toEqual(['config', 'snapshot']);
});

test('a truncation cancels a snapshot that waits for a configuration file, or for another snapshot', () => {
  const bench = new Bench();
  const { disk, log, as } = bench;
  disk.work(1, () => undefined, as('config'));
  for (const zxid of [1, 2, 7]) disk.snapshot(snapshotAt(zxid), () => undefined);
  disk.truncate(2, 2 as Zxid, as('truncate'));
  disk.work(3, () => undefined, as('config'));
  disk.snapshot(snapshotAt(8), () => undefined);
  bench.advance();
  expect([log, bench.names]).toEqual([
    ['config', 'truncate', 'config'],
    ['snapshot.1', 'snapshot.2'],
  ]);
});

const isOpen = ({ files }: Bench, path: string): boolean =>
  new LogScanner(logSourceOf(files, path)).openFrom !== undefined;

test('closing finishes the log after the pending operations', () => {
  const { bench, disk, log, as } = benchOf();
  disk.append(1, 1 as Zxid, records(1, 2), as('append'));
  disk.snapshot(snapshotAt(2), () => undefined);
  disk.close(as('close'));
  expect(disk.queueLength).toBe(3);
  bench.advance();
  expect([log, disk.queueLength]).toEqual([['append', 'close'], 0]);
  expect([bench.zxids('log.1'), isOpen(bench, `${dir}/log.1`)]).toEqual([[1, 2], false]);
});

test('after a failure, closing fails, and releasing abandons the snapshot and leaves the log as it is', () => {
  const { bench, disk, log, as } = benchOf();
  const path = `${dir}/log.1`;
  disk.append(1, 1 as Zxid, records(1, 1), as('append'));
  bench.advance();
  bench.files.broken.add(path);
  disk.append(2, 2 as Zxid, records(2, 2), as('append'));
  disk.close(as('close'));
  bench.advance();
  bench.files.broken.clear();
  const before = bench.files.content.get(path)!.slice();
  disk.snapshot(snapshotAt(1), as('snapshot'));
  disk.release(as('release'));
  bench.advance();
  expect(log).toEqual(['append', `EIO: ${path}`, `EIO: ${path}`, expect.stringContaining('has halted'), 'release']);
  expect([bench.names, bench.files.content.get(path), isOpen(bench, path)]).toEqual([['log.1'], before, true]);
});

test('with a log directory of its own, a new log is listed there before its append completes', () => {
  const bench = new Bench('/logs');
  const { disk, files, log } = bench;
  disk.append(1, 1 as Zxid, records(1, 1), bench.as('append'));
  while (log.length === 0) bench.advance(1);
  expect(newestLogFiles(files, disk.dirs)).toEqual(['/logs/newestLog.pending']);
  expect(listedPaths(files, disk.dirs)).toEqual(['/logs/log.1']);
  bench.advance();
  expect(newestLogFiles(files, disk.dirs)).toEqual([`${dir}/newestLog`]);
  expect(listedPaths(files, disk.dirs)).toEqual(['/logs/log.1']);
});

test("the files of a stopped server are purged without the disk's queues", () => {
  const { bench, disk, as } = benchOf();
  for (const zxid of [1, 2, 3]) {
    disk.append(zxid, zxid as Zxid, records(zxid, zxid), as('append'));
    disk.snapshot(snapshotAt(zxid), as('snapshot'));
    bench.advance();
    disk.roll();
  }
  run(purge(disk.storage, disk.dirs, 2), as('purge'));
  bench.advance();
  expect(bench.names).toEqual(['log.2', 'log.3', 'snapshot.2', 'snapshot.3']);
});
