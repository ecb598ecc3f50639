import { Disk } from '@corral/core';
import { zxidOf } from '@corral/protocol';
import { expect, test } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { NodeStorage } from './node-storage.ts';
import { promised } from './task.ts';

test('preallocation counts as progress of the log, because an append may wait for it', async () => {
  const dir = tempDir();
  const stepsWith = async (preallocBytes: number, counter: number): Promise<number> => {
    const storage = new NodeStorage({ forceSync: false, preallocBytes, warn: () => undefined });
    const disk = new Disk(storage, { snapDir: dir, logDir: dir });
    await promised((done) => disk.append(1, zxidOf(1, counter), new Uint8Array(100), done));
    await promised((done) => disk.close(done));
    return storage.logSteps;
  };
  expect([await stepsWith(0, 1), await stepsWith(1 << 20, 2)]).toEqual([0, 1]);
});
