import type { Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { recordHistory } from '../log/newest-log.ts';
import { recover } from '../log/recovery.ts';
import { history, logOf, snapshotOf } from '../log/testing/sample.ts';
import { compactHistory } from './compact.ts';
import { MemoryDisk } from './memory-disk.ts';
import { PlainFiles, PlainStorage } from './plain-disk.ts';
import { run } from './steps.ts';

const dirs = { snapDir: 'data', logDir: 'data' };
const ignore = (): void => undefined;
const nowhere = { session: ignore, acl: ignore, node: ignore, snapshotDone: ignore, txn: ignore };

function filled(): PlainFiles {
  const files = new PlainFiles(new MemoryDisk());
  for (const zxid of [0, 4]) files.writeDurably(`data/snapshot.${zxid}`, snapshotOf(zxid, []));
  files.writeDurably('data/log.1', logOf(history(5)));
  files.writeDurably('data/log.6', logOf(history(9).slice(5)));
  recordHistory(files, dirs);
  return files;
}

function compact(files: PlainFiles, snapshot = snapshotOf(9, [])): Error | undefined {
  const chunks = [snapshot];
  const source = { zxid: 9 as Zxid, next: () => chunks.pop() ?? null, abandon: ignore };
  let failure: Error | undefined;
  run(
    compactHistory(new PlainStorage(files, (change) => change()), dirs, source, 'none'),
    (error) => (failure = error),
  );
  return failure;
}

it.each([0, 1, 2, 3, 4, 5, 6])('loses nothing in a crash after change %d, and can be repeated', (change) => {
  const files = filled();
  let left = change;
  files.disk.syncDir = () => {
    if (left-- === 0) throw new Error('crash');
  };
  expect(compact(files)?.message).toBe('crash');
  expect(recover(files, dirs, () => nowhere)).toMatchObject({ lastZxid: 9, missingFile: undefined });
  expect(compact(files)).toBeUndefined();
  expect(files.list('data').sort()).toEqual(['newestLog', 'snapshot.9']);
});

it('keeps the history if the new snapshot is damaged', () => {
  const files = filled();
  expect(compact(files, snapshotOf(9, []).fill(7, 20, 24))?.message).toContain('damaged');
  expect(recover(files, dirs, () => nowhere)).toMatchObject({ lastZxid: 9, snapshotFile: 'snapshot.4' });
});
