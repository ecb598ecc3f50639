// Logs whose checksums are right, or that hold nothing but zeros.

import { JuteWriter } from '@corral/protocol';
import { expect, test } from 'vitest';
import { RestoredState } from '../state/restored-state.ts';
import { plainOptions } from '../testing/memory-replica.ts';
import { appendRawRecord } from './log-codec.ts';
import { recover } from './recovery.ts';
import { MemoryFiles } from './testing/memory-files.ts';
import { history, logOf, snapshotOf } from './testing/sample.ts';
import { txnHeaderBytes, writeTxnPayload } from './txn-codec.ts';

function start(logs: Record<string, Uint8Array>): number {
  const files = new MemoryFiles();
  files.writeDurably('data/snapshot.0', snapshotOf(0, []));
  for (const [name, bytes] of Object.entries(logs)) files.writeDurably(`data/${name}`, bytes);
  return recover(files, { snapDir: 'data', logDir: 'data' }, () => new RestoredState(plainOptions)).lastZxid;
}

test('a zxid that is left out within one file refuses the start', () => {
  const log = logOf(history(5).toSpliced(2, 1));
  expect(() => start({ 'log.1': log })).toThrow(
    /log\.1 at offset \d+: transaction 0x4 comes right after 0x2 in the same/,
  );
});

test('a transaction of an unknown type refuses the start, but is no damage', () => {
  const [first, second] = history(2);
  const payload = new JuteWriter();
  writeTxnPayload(payload, second.header, second.txn);
  payload.setInt(txnHeaderBytes - 4, 999);
  const log = new JuteWriter();
  log.raw(logOf([first]));
  appendRawRecord(log, payload.view());
  const facts = {
    isDamage: false,
    problem: expect.stringMatching(/^transaction 0x2 is intact, but its type is unknown/),
  };
  expect(() => start({ 'log.1': log.toBytes() })).toThrow(
    expect.objectContaining({ facts: expect.objectContaining(facts) }),
  );
});

test('a new log without a header is dropped only if it holds nothing but zeros', () => {
  const log = logOf(history(3));
  const blank = new Uint8Array(100);
  expect(start({ 'log.1': log, 'log.4': blank })).toBe(3);
  expect(() => start({ 'log.1': log, 'log.4': blank.with(99, 1) })).toThrow(/log\.4/);
});
