// A start on every state in which a new server can have stopped: it always leaves files on which the next start succeeds.

import { formatEnsembleConfig, parseMember, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryFiles } from '../log/testing/memory-files.ts';
import { RestoredState } from '../state/restored-state.ts';
import { snapshotOf } from '../state/snapshots.ts';
import { plainOptions } from '../testing/memory-replica.ts';
import { bootMember, bootStandalone, secureStart } from './boot.ts';
import type { Restored } from './boot.ts';
import { ConfigFiles } from './config-files.ts';
import { PlainStorage } from './plain-disk.ts';
import { run } from './steps.ts';
import { openHeader } from '../log/open-header.ts';
import * as sample from '../log/testing/sample.ts';

const dir = '/data';
const dirs = { snapDir: dir, logDir: dir };
const initializeFile = `${dir}/initialize`;
const makeState = (): RestoredState => new RestoredState(plainOptions);
const aside = { maySetAside: true, asideName: 'aside', settingAside: () => undefined };

function secure(files: MemoryFiles, restored: Restored): void {
  const core = { snapshotSource: () => snapshotOf(restored.state, plainOptions) };
  const storage = new PlainStorage(files, (change) => change());
  run(secureStart(storage, dir, restored.isNew, core, initializeFile), (error) => {
    if (error !== undefined) throw error;
  });
}

function startMember(files: MemoryFiles): Restored {
  const restored = bootMember(files, { ...dirs, ...aside, initializeFile }, makeState);
  secure(files, restored);
  return restored;
}

const filesWith = (content: Record<string, string>): MemoryFiles => {
  const files = new MemoryFiles();
  for (const [name, text] of Object.entries(content))
    files.writeDurably(`${dir}/${name}`, new TextEncoder().encode(text));
  return files;
};

test('a member of a new ensemble has a vote, and writes the snapshot that its log is added to', () => {
  const files = filesWith({ initialize: '' });
  expect(startMember(files)).toMatchObject({ isNew: true, noVote: [], isEmpty: false });
  expect(files.list(dir).sort()).toEqual([
    'acceptedEpoch',
    'acceptedEpoch.copy',
    'currentEpoch',
    'currentEpoch.copy',
    'snapshot.0',
  ]);
  expect(startMember(files)).toMatchObject({ isNew: false, noVote: [], isEmpty: false });
});

test('an empty member of any other ensemble has no vote, and waits for the snapshot of a leader', () => {
  const files = filesWith({});
  expect(startMember(files)).toMatchObject({ isNew: false, noVote: ['empty'], isEmpty: true });
  expect(files.list(dir)).toEqual([]);
});

test('a member declared new after accepting an epoch keeps that epoch, and still needs a snapshot', () => {
  const files = filesWith({ initialize: '', acceptedEpoch: '3' });
  expect(startMember(files)).toMatchObject({
    isNew: true,
    noVote: ['lostEpoch'],
    isEmpty: false,
    epochs: { accepted: 3 },
  });
  expect(files.list(dir).sort()).toEqual(['acceptedEpoch', 'acceptedEpoch.copy', 'snapshot.0']);
  expect(startMember(files)).toMatchObject({ isNew: false, noVote: ['lostEpoch'], epochs: { accepted: 3 } });
});

test('a standalone server gives the data of a member a new history id, and refuses data that was set aside', () => {
  const standalone = { ...dirs, leftEnsemble: () => 77 };
  const files = filesWith({ historyId: '5' });
  secure(files, bootStandalone(files, standalone, makeState));
  expect(new TextDecoder().decode(files.content.get(`${dir}/historyId`))).toBe('77');
  const withoutHistory = filesWith({ currentEpoch: '-1' });
  expect(() => bootStandalone(withoutHistory, standalone, makeState)).toThrow('has set its damaged history aside');
});

test.each([
  [{}, 5],
  [{ acceptedEpoch: '4', currentEpoch: '4' }, 5],
  [{ acceptedEpoch: '5', currentEpoch: '5' }, undefined],
])('a standalone server in a later epoch, with the files %j, is the only voter of epoch %s', (content, onlyVoter) => {
  const files = filesWith(content);
  files.writeDurably(`${dir}/snapshot.500000007`, sample.snapshotOf(5 * 2 ** 32 + 7, []));
  bootStandalone(files, { ...dirs, leftEnsemble: () => 1 }, makeState);
  expect(startMember(files).epochs.onlyVoter).toBe(onlyVoter);
});

test('the configuration that was written last counts, and a proposed one only while it is newer', () => {
  const first: EnsembleConfig = { version: zxidZero, members: new Map([[1, parseMember(1, 'a:2888:3888;2181')]]) };
  const at = (version: number): EnsembleConfig => ({ ...first, version: version as Zxid });
  const configs = new ConfigFiles(new MemoryFiles(), dir);
  const versions = (): unknown[] => {
    const { config, nextConfig } = configs.read(first);
    expect(formatEnsembleConfig(config)).toContain('server.1=a:2888:3888');
    return [config.version, nextConfig?.version];
  };
  expect(versions()).toEqual([0, undefined]);
  configs.write('next', at(5));
  expect(versions()).toEqual([0, 5]);
  configs.write('active', at(5));
  expect(versions()).toEqual([5, undefined]);
});

test('a log that ends before its durable offset is never served, wherever it ends', () => {
  const log = sample.logOf(sample.history(3));
  openHeader(log.length, log);
  for (let end = 16; end <= log.length; end++)
    for (const left of [log.slice(0, end), log.slice().fill(0, end)]) {
      const files = new MemoryFiles();
      files.writeDurably(`${dir}/snapshot.0`, sample.snapshotOf(0, []));
      files.writeDurably(`${dir}/log.1`, left);
      const start = (forceSync: boolean) =>
        bootStandalone(files, { ...dirs, forceSync, leftEnsemble: () => 1 }, makeState);
      if (end < log.length) expect(() => start(true)).toThrow(/durable up to offset.*corral doctor --repair/);
      start(end === log.length);
      expect(() => start(true)).not.toThrow();
    }
});

test('a standalone server refuses a missing log that its snapshot covers only in part', () => {
  const files = filesWith({ newestLog: `${dir}/log.1\n` });
  files.writeDurably(`${dir}/snapshot.2`, sample.snapshotOf(2, []));
  expect(() => bootStandalone(files, { ...dirs, leftEnsemble: () => 1 }, makeState)).toThrow(/log.1: .*--repair/);
});
