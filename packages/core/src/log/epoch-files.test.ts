import { encodeText, zxidOf } from '@corral/protocol';
import { beforeEach, expect, test } from 'vitest';
import { bootMember } from '../hosting/boot.ts';
import { RestoredState } from '../state/restored-state.ts';
import { plainOptions } from '../testing/memory-replica.ts';
import { restoreEpochs } from './epoch-files.ts';
import type { EpochNumbers } from './epoch-files.ts';
import { RecoveryRefused } from './recovery-refused.ts';
import { MemoryFiles } from './testing/memory-files.ts';

const dir = 'data';
let files: MemoryFiles;
beforeEach(() => {
  files = new MemoryFiles();
});
const put = (name: string, text: string): Map<string, Uint8Array> =>
  files.content.set(`${dir}/${name}`, encodeText(text));
const restore = (epoch: number, counter: number, isEmpty = false): EpochNumbers =>
  restoreEpochs(files, dir, zxidOf(epoch, counter), isEmpty);

test('epoch files are synced when read, because later packets depend on them', () => {
  put('acceptedEpoch', '7');
  put('currentEpoch', '6');
  expect(restore(6, 3)).toMatchObject({ accepted: 7, current: 6, isLost: false });
  expect([...files.synced].sort()).toEqual([dir, `${dir}/acceptedEpoch`, `${dir}/currentEpoch`]);
});

test('data that was never a member of an ensemble counts from the epoch of its last transaction, from now on', () => {
  expect(restore(3, 9)).toMatchObject({ accepted: 3, current: 3, isLost: false });
  put('acceptedEpoch', '4');
  expect(restore(3, 9)).toMatchObject({ accepted: 4, current: 3, isLost: false });
});

test('a server that stopped during its first synchronization may not vote', () => {
  expect(restore(0, 0, true)).toMatchObject({ accepted: 0, current: 0, isLost: false });
  expect(files.list(dir)).toEqual([]);
  put('acceptedEpoch', '1');
  expect(restore(0, 0, true)).toMatchObject({ accepted: 1, current: 0, isLost: true });
  expect(restore(1, 4)).toMatchObject({ accepted: 1, current: 0, isLost: true });
  put('currentEpoch', '1');
  expect(restore(1, 4)).toMatchObject({ accepted: 1, current: 1, isLost: false });
});

test('without its history a server has no vote, whatever epochs it knows', () => {
  put('acceptedEpoch', '3');
  put('currentEpoch', '3');
  const options = { snapDir: dir, logDir: dir, initializeFile: `${dir}/initialize` };
  const aside = { maySetAside: true, asideName: 'aside', settingAside: () => undefined };
  expect(bootMember(files, { ...options, ...aside }, () => new RestoredState(plainOptions))).toMatchObject({
    epochs: { accepted: 3, current: 3, isLost: false },
    noVote: ['empty'],
  });
});

test('a current epoch below the last transaction means an interrupted synchronization, and is kept', () => {
  put('acceptedEpoch', '5');
  put('currentEpoch', '3');
  expect(restore(5, 2)).toMatchObject({ accepted: 5, current: 3, isLost: false });
});

test('an accepted epoch below the current or logged epoch is refused', () => {
  put('acceptedEpoch', '3');
  put('currentEpoch', '4');
  expect(() => restore(3, 1)).toThrow(RecoveryRefused);
  put('currentEpoch', '3');
  expect(() => restore(4, 1)).toThrow(/below epoch 4 of the last transaction/);
});

test('a file that holds no epoch is refused', () => {
  for (const text of ['', '-1', 'seven', '99999999999', '2097152']) {
    put('acceptedEpoch', text);
    expect(() => restore(0, 0), JSON.stringify(text)).toThrow(/is not an epoch/);
  }
});
