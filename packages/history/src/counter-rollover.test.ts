// The history of a standalone server whose zxid counter has run into the next epoch.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appendRecord, logFileHeader, logFileName, snapshotFileName, snapshotOf } from '@corral/core';
import type { Txn } from '@corral/core';
import { JuteWriter, openAcl } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { LogReader } from '@corral/storage';
import { describe, expect, it } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { replayState } from './archive.ts';
import { recordAt } from './continuity.ts';
import { gapsOf, isGap, readBackward } from './cursor.ts';
import type { LocalArchive } from './cursor.ts';
import { directoryArchive } from './directory.ts';
import { undoGoal } from './goals.ts';
import { replay } from './replay.ts';
import { changesScope } from './scope.ts';

const boundary = 2 ** 32;
const base = (boundary - 3) as Zxid;
type Logs = readonly (readonly number[])[];

/** One indexed log for each list of zxids, which are relative to `boundary`. Each transaction creates a node. */
async function archiveOf(logs: Logs, lost?: number): Promise<LocalArchive> {
  const dir = tempDir();
  const state = replayState('off');
  state.tree.addSystemNodes();
  state.tree.digest.settle();
  const source = snapshotOf(state, { digestEnabled: true, serializeLastZxid: true }, 'file', base);
  for (let chunk = source.next(); chunk !== null; chunk = source.next())
    writeFileSync(join(dir, snapshotFileName(base)), chunk, { flag: 'a' });
  for (const [index, offsets] of logs.entries()) {
    const log = new JuteWriter(256);
    for (const offset of offsets) {
      const header = { clientId: 1n as SessionId, cxid: 0, zxid: (boundary + offset) as Zxid, time: 1000 + offset };
      const node = { path: `/n${offset}`, data: null, acl: openAcl, ephemeral: false, ttlMs: 0 };
      const txn: Txn = { kind: 'create', code: 1, ...node, parentCversion: state.tree.cversion(0) + 1 };
      state.apply(header, txn);
      appendRecord(log, header, txn, state.tree.digest.halves);
    }
    const file = join(dir, logFileName((boundary + offsets[0]) as Zxid));
    if (index !== lost) writeFileSync(file, Buffer.concat([logFileHeader(), log.view()]));
  }
  const dirs = { snapDir: dir, logDir: dir };
  const reader = new LogReader(dirs, 'write');
  for (const file of await reader.files('live')) await reader.fileReader.index(file, Infinity);
  return directoryArchive(dirs, Infinity);
}

describe.each<[string, Logs]>([
  ['counter 0 inside a log', [[-2, -1, 0, 1, 2]]],
  ['counter 0 in a log of its own', [[-2, -1], [0], [1, 2]]],
  ['counter 0 before the first epoch of an ensemble', [[-2, -1, 0], [boundary + 1]]],
  ['counter 0 skipped inside a log', [[-2, -1, 1, 2]]],
  [
    'counter 0 skipped between two logs',
    [
      [-2, -1],
      [1, 2],
    ],
  ],
])('a history with %s', (_, logs) => {
  const offsets = logs.flat();

  it('is read whole in both directions', async () => {
    const archive = await archiveOf(logs);
    const range = { after: base, upTo: archive.lastZxid };
    const paths: string[] = [];
    const gaps = await replay(archive, changesScope('/', Infinity), range, {
      changed: ({ path }) => void paths.push(path),
    });
    expect([gaps, paths]).toEqual([[], offsets.map((offset) => `/n${offset}`)]);
    let count = 0;
    for await (const item of readBackward(archive, range)) count += isGap(item) ? NaN : item.last - item.first + 1;
    expect(count).toBe(offsets.length);
  });

  it('finds and undoes each transaction', async () => {
    const archive = await archiveOf(logs);
    for (const offset of offsets) {
      expect((await recordAt(archive, boundary + offset))?.zxid).toBe(boundary + offset);
      expect((await undoGoal(archive, boundary + offset)).revisions).toMatchObject([{ path: `/n${offset}` }]);
    }
  });
});

it('a skipped zxid is no transaction', async () => {
  const archive = await archiveOf([[-2, -1, 1, 2]]);
  expect(await recordAt(archive, boundary)).toBeUndefined();
  await expect(undoGoal(archive, boundary)).rejects.toThrow('is the start of an epoch, not a transaction');
});

it('a lost log that held only the transaction with counter 0 is a gap', async () => {
  const archive = await archiveOf([[-2, -1], [0], [1, 2]], 1);
  expect(await gapsOf(archive)).toMatchObject([{ after: boundary - 1, upTo: boundary }]);
});
