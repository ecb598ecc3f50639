// The log writer and recovery on the simulated disk. A random run rarely hits a given position in a sector, so these
// tests try them all.

import { LogScanner, LogWriter, PlainFiles, PlainStorage, appendRecord, markBytes, recover, run } from '@corral/core';
import { JuteWriter } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { Random } from '../base/random.ts';
import { CrashSignal, SimDisk } from './disk.ts';
import { SimFile, sectorBytes } from './sim-file.ts';

const ignore = (): void => undefined;
const firstLog = '/d/log.1';

class Server {
  readonly disk: SimDisk;
  readonly #files: PlainFiles;
  #writer!: LogWriter;
  /** A unique number for each transaction that was submitted and not lost, by zxid. */
  #submitted: number[] = [];
  #acknowledged = 0;
  #serial = 0;

  constructor(random: Random) {
    this.disk = new SimDisk(random);
    this.#files = new PlainFiles(this.disk);
    this.start();
  }

  /** Recovers, and checks the result against what was written. */
  start(): void {
    const found: number[] = [];
    const target = { session: ignore, acl: ignore, node: ignore, snapshotDone: ignore };
    const options = { snapDir: '/d', logDir: '/d', trustEmptySnapshot: true };
    recover(this.#files, options, () => ({ ...target, txn: ({ cxid }) => void found.push(cxid) }));
    expect(found).toEqual(this.#submitted.slice(0, Math.max(found.length, this.#acknowledged)));
    this.#submitted = found;
    this.#acknowledged = found.length;
    this.#writer = new LogWriter(new PlainStorage(this.#files, (change) => change()), '/d');
  }

  roll(): void {
    this.#writer.roll();
  }

  /** Appends a batch with values of these sizes. */
  append(sizes: readonly number[], fill = 7): void {
    const w = new JuteWriter();
    for (const size of sizes) {
      const zxid = this.#submitted.push(++this.#serial) as Zxid;
      const header = { clientId: 1n as SessionId, cxid: this.#serial, zxid, time: 1 };
      const data = new Uint8Array(size).fill(fill);
      appendRecord(w, header, { kind: 'setData', code: 5, path: '/a', data, version: 1 });
    }
    run(this.#writer.append((this.#acknowledged + 1) as Zxid, w.view()), (error) => {
      if (error !== undefined) throw error;
    });
    this.#acknowledged = this.#submitted.length;
  }

  get bytes(): Uint8Array {
    return this.disk.read(firstLog, 0, this.disk.size(firstLog));
  }
}

function scan(bytes: Uint8Array): string {
  const scanner = new LogScanner({ size: bytes.length, read: (at, length) => bytes.slice(at, at + length) });
  while (scanner.next() !== undefined);
  return scanner.ending.kind;
}

/** Every mix of the sectors of two versions of a file. The header is the older one, because its update may lag. */
function* mixes(before: Uint8Array, after: Uint8Array): Iterable<Uint8Array> {
  const first = Math.floor((before.length - markBytes) / sectorBytes) * sectorBytes;
  for (let subset = 0; subset < 2 ** Math.ceil((after.length - first) / sectorBytes); subset++) {
    const bytes = new Uint8Array(after.length);
    bytes.set(before);
    for (let at = first, rest = subset; rest > 0; at += sectorBytes, rest >>= 1)
      if (rest % 2 === 1) bytes.set(after.subarray(at, at + sectorBytes), at);
    yield bytes;
  }
}

it('a power loss can keep any subset of the sectors of an append', () => {
  const subsets = new Set<string>();
  for (let seed = 1; seed <= 2000; seed++) {
    const file = new SimFile();
    file.write(0, new Uint8Array(4 * sectorBytes).fill(1));
    file.power(new Random(seed));
    if (file.size === 4 * sectorBytes) subsets.add([0, 1, 2, 3].map((i) => file.durable[i * sectorBytes]).join());
  }
  expect(subsets.size).toBe(16);
});

it('every subset leaves a log that is whole or torn, wherever in a sector the batch begins', () => {
  const endings = new Set<string>();
  for (let shift = 0; shift < sectorBytes; shift++) {
    const server = new Server(new Random(1));
    server.append([shift]);
    const before = server.bytes;
    server.append([shift % 2 === 0 ? 700 : 5, 300, 10, 10, 200, 10, 10, 10]);
    for (const bytes of mixes(before, server.bytes)) endings.add(scan(bytes));
  }
  expect(endings).toEqual(new Set(['padding', 'torn']));
});

it('a blank sector before the offset in the header is damage, whatever remains of the last batch', () => {
  const server = new Server(new Random(1));
  server.append([700, 700, 700]);
  server.append([700]);
  const before = server.bytes;
  server.append([700, 10, 10, 700]);
  const endings = [...mixes(before, server.bytes)].map((bytes) => scan(bytes.fill(0, sectorBytes, 2 * sectorBytes)));
  expect(new Set(endings)).toEqual(new Set(['damaged']));
});

it.each(['a roll', 'a recovery'])('after %s, a blank sector in the last batch is damage', (cause) => {
  const server = new Server(new Random(1));
  server.append([700, 700, 700, 700]);
  if (cause === 'a roll') server.roll();
  else {
    server.disk.write(firstLog, server.bytes.length - markBytes, Uint8Array.of(0, 0, 0, 0, 9));
    server.start();
  }
  server.append([1]);
  expect(scan(server.bytes.fill(0, sectorBytes, 2 * sectorBytes))).toBe('damaged');
});

it('repeated power losses, also in a new log or a recovery, lose nothing acknowledged and bring nothing back', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const server = new Server(random);
    const serve = (): void => {
      server.start();
      for (;;) {
        if (random.chance(20)) server.roll();
        const sizes = Array.from({ length: random.between(1, 12) }, () => random.below(random.pick([50, 400, 5000])));
        server.append(sizes, random.pick([0, 7, 0x42]));
      }
    };
    for (let round = 0; round < 8; round++) {
      server.disk.crashAfter(random.between(1, 30));
      expect(serve, `seed ${seed}`).toThrow(CrashSignal);
      server.disk.power();
    }
    server.start();
  }
});
