// The simulated disk and the log reader must agree on what a power loss can leave. Otherwise a run reports corruption
// that was never injected, and only one seed in many thousands shows it.

import { LogScanner, appendRecord, durableMark, logFileHeader, markBytes } from '@corral/core';
import { JuteWriter } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { Random } from '../base/random.ts';
import { SimFile, sectorBytes } from './sim-file.ts';

/** Records with values of these sizes, numbered from `first`. */
function records(first: number, sizes: readonly number[]): Uint8Array {
  const w = new JuteWriter();
  for (const [i, size] of sizes.entries()) {
    const header = { clientId: 1n as SessionId, cxid: 1, zxid: (first + i) as Zxid, time: 1 };
    appendRecord(w, header, { kind: 'setData', code: 5, path: '/a', data: new Uint8Array(size).fill(7), version: 1 });
  }
  return w.view();
}

/** Writes a batch and its mark as a server does; returns where the next batch goes. */
function append(file: SimFile, position: number, batch: Uint8Array): number {
  const end = position + batch.length;
  file.write(position, batch);
  file.write(end, durableMark(end, position));
  return end;
}

it('leaves a log that is whole or torn, wherever in a sector the interrupted batch begins', () => {
  const endings = new Set<string>();
  const damaged = new Set<number>();
  for (let shift = 0; shift < sectorBytes; shift++) {
    const first = Uint8Array.from([...logFileHeader(), ...records(1, [shift])]);
    const isMarkSplit = (first.length % sectorBytes) + markBytes > sectorBytes;
    for (let seed = 1; seed <= (isMarkSplit ? 200 : 5); seed++) {
      const random = new Random(shift * 1000 + seed);
      const file = new SimFile();
      const position = append(file, 0, first);
      file.sync();
      const sizes = Array.from({ length: 1 + random.below(8) }, () => random.below(400));
      append(file, position, records(2, sizes));
      file.power(random);
      const scanner = new LogScanner(file);
      expect(scanner.next()?.zxid).toBe(1);
      while (scanner.next() !== undefined);
      endings.add(scanner.ending.kind);
      if (scanner.ending.kind === 'damaged') damaged.add(position % sectorBytes);
    }
  }
  expect([...damaged]).toEqual([]);
  expect(endings).toEqual(new Set(['padding', 'torn']));
});
