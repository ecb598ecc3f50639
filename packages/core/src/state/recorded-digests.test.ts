// Apache logs wrong digests from a create below a used-up sequence counter until it has no write in flight.

import { digestVersion, openAcl } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { SnapshotReader } from '../log/snapshot-reader.ts';
import type { Txn } from '../log/txn.ts';
import { MemoryReplica, plainOptions } from '../testing/memory-replica.ts';
import { RecordedDigests } from './recorded-digests.ts';
import { RestoredState } from './restored-state.ts';
import { snapshotOf } from './snapshots.ts';

const intMax = 2 ** 31 - 1;
type Step = readonly [txn: Txn, isRight: boolean];

const set: Txn = { kind: 'setData', code: 5, path: '/', data: null, version: 1 };

function create(parentCversion: number): Txn {
  const node = { path: `/n${parentCversion}`, data: null, acl: openAcl, ephemeral: false, ttlMs: 0 };
  return { kind: 'create', code: 1, ...node, parentCversion };
}

function loaded(creates: number): RestoredState {
  const before = RestoredState.fresh(plainOptions);
  before.tree.setCreates(before.tree.find('/'), creates, 0);
  const state = new RestoredState(plainOptions);
  const [source, reader] = [snapshotOf(before, plainOptions), new SnapshotReader(state)];
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) reader.push(chunk);
  state.snapshotDone({ zxid: 0 as Zxid });
  return state;
}

/** The mismatches that a replay and a learner count. */
function mismatches(creates: number, steps: readonly Step[]): number[] {
  const [replayed, learned] = [loaded(creates), loaded(creates)];
  const { stats } = new MemoryReplica().replica.pipeline.ctx;
  const digests = new RecordedDigests(true, 0);
  for (const [index, [txn, isRight]] of steps.entries()) {
    const header = { clientId: 1n as SessionId, cxid: 0, zxid: (index + 1) as Zxid, time: 0 };
    learned.apply(header, txn);
    const digest = { version: digestVersion, value: learned.tree.digest.value + (isRight ? 0n : 1n) };
    digests.agree(header.zxid, digest, { tree: learned.tree, stats });
    replayed.txn(header, txn, digest);
  }
  return [replayed.digestMismatches, stats.digestMismatches];
}

describe('a wrong digest', () => {
  const wrapping: Step[] = [
    [create(intMax), true],
    [create(-intMax - 1), false],
    [set, false],
  ];

  test('proves nothing after a create below a used-up counter, or a snapshot that has one', () => {
    expect(mismatches(intMax - 1, wrapping)).toEqual([0, 0]);
    expect(mismatches(intMax, [[set, false]])).toEqual([0, 0]);
  });

  test('counts before that, and again after a right one', () => {
    expect(mismatches(intMax - 1, [[create(intMax), false]])).toEqual([1, 1]);
    expect(mismatches(intMax - 1, [...wrapping, [set, true], [set, false]])).toEqual([1, 1]);
  });
});
