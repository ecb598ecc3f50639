// The same disk work on a simulated disk and on a real one: after the same random operations, both have the same files
// with the same bytes. The simulator's results about crashes depend on this.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Disk, PlainFiles, PlainStorage, appendRawRecord, writeTxnPayload } from '@corral/core';
import type { SnapshotSource } from '@corral/core';
import { JuteWriter, encodeText, zxidOf } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { NodeStorage, promised } from '@corral/storage';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SimDisk } from '../src/disk/disk.ts';
import { Random } from '../src/base/random.ts';

const simDir = '/data';
/** Enough of a snapshot for a disk: what it holds is not read here. */
const snapshotOf = (zxid: Zxid): SnapshotSource => {
  const chunks = [encodeText(`state at ${zxid}`), Uint8Array.of(0, 0, 0, 1, 0x2f)];
  return { zxid, next: () => chunks.shift() ?? null, abandon: () => undefined };
};

class Pair {
  readonly dir = mkdtempSync(join(tmpdir(), 'corral-disk-'));
  readonly #disks: readonly Disk[];
  #op = 0;

  constructor() {
    onTestFinished(async () => {
      await this.do((disk, _op, done) => disk.close(done));
      rmSync(this.dir, { recursive: true });
    });
    const simulated = new PlainStorage(new PlainFiles(new SimDisk(new Random(1))), (change) => change());
    const sides = [[simulated, simDir] as const, [new NodeStorage(), this.dir] as const];
    this.#disks = sides.map(([storage, dir]) => {
      storage.files.writeDurably(`${dir}/snapshot.0`, new Uint8Array(0));
      return new Disk(storage, { snapDir: dir, logDir: dir });
    });
  }

  async do(work: (disk: Disk, op: number, done: (error: Error | undefined) => void) => void): Promise<void> {
    const op = ++this.#op;
    for (const disk of this.#disks) await promised<void>((done) => work(disk, op, done));
  }

  roll(): void {
    for (const disk of this.#disks) disk.roll();
  }

  /** Name and content of each file, of either side. */
  files(): object[] {
    return this.#disks.map(({ storage: { files }, dirs: { logDir } }) => {
      const names = files.list(logDir).sort();
      const contentOf = (name: string): string =>
        hex(files.read(`${logDir}/${name}`, 0, files.size(`${logDir}/${name}`))).replace(openHeader, '$1 open ');
      // One of these files holds a path, which differs in its directory only.
      const directory = hex(encodeText(logDir));
      return Object.fromEntries(names.map((name) => [name, contentOf(name).replaceAll(directory, '')]));
    });
  }
}

/** The durable offset in the header of an open log may lag, by a different amount on each side. */
const openHeader = /^(5a4b4c4700000002)[4-7][0-9a-f]{15}/;
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function records(first: Zxid, count: number, size: number): Uint8Array {
  const out = new JuteWriter(256);
  for (let i = 0; i < count; i++) {
    const w = new JuteWriter(256);
    const header = { clientId: 1n as SessionId, cxid: i, zxid: (first + i) as Zxid, time: 1 };
    writeTxnPayload(w, header, {
      kind: 'setData',
      code: 5,
      path: '/a',
      data: encodeText('x'.repeat(size)),
      version: i,
    });
    appendRawRecord(out, w.toBytes());
  }
  return out.toBytes();
}

describe('the disk work of the simulation and of the server', () => {
  it.each([1, 2, 3, 4, 5, 6])('leaves the same files, by random operations %i', async (seed) => {
    const pair = new Pair();
    const random = new Random(seed);
    let last = zxidOf(1, 0);
    // An installed snapshot replaces the logs, so no cut leads to a point before it.
    let floor = zxidOf(1, 1);
    for (let step = 0; step < 25; step++) {
      const kind = random.below(12);
      if (kind === 0) pair.roll();
      else if (kind === 1) await pair.do((disk, op, done) => disk.writeEpoch(op, 'currentEpoch', step, done));
      else if (kind === 2) await pair.do((disk, _op, done) => disk.snapshot(snapshotOf(last), done));
      else if (kind === 3) {
        await pair.do((disk, op, done) => disk.install(op, snapshotOf(last), undefined, done));
        if (last > floor) floor = last;
      } else if (kind <= 5 && last > floor) {
        last = (floor + random.between(0, last - floor)) as Zxid;
        await pair.do((disk, op, done) => disk.truncate(op, last, done));
      } else {
        const [count, first] = [random.between(1, 4), (last + 1) as Zxid];
        const batch = records(first, count, random.between(0, 700));
        await pair.do((disk, op, done) => disk.append(op, first, batch, done));
        last = (last + count) as Zxid;
      }
      const [simulated, real] = pair.files();
      expect(simulated).toEqual(real);
    }
  });
});
