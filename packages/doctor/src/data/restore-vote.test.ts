import * as fs from 'node:fs';
import * as path from 'node:path';
import { appendRecord, bootMember, logFileHeader, snapshotOf } from '@corral/core';
import { JuteWriter, zxidOf } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { NodeFiles } from '@corral/storage';
import { expect, test, vi } from 'vitest';
import { tempDir } from '../../../platform/src/testing/temp-dirs.ts';
import { newState, tryStartup, voteFindings } from './doctor-vote.ts';
import { directoriesOf } from './doctor.ts';
import { planVote, restoreVote } from './restore-vote.ts';

const last = zxidOf(3, 1);

/** A member with one transaction and a separate dataLogDir. */
function member(digestError = 0) {
  const root = tempDir();
  const directories = { dataDir: path.join(root, 'data'), dataLogDir: path.join(root, 'logs') };
  const dirs = directoriesOf(directories);
  for (const dir of Object.values(dirs)) fs.mkdirSync(dir, { recursive: true });
  const at = (name: string): string => path.join(name.startsWith('log.') ? dirs.logDir : dirs.snapDir, name);
  const state = newState();
  state.finish();
  const source = snapshotOf(state, { digestEnabled: true, serializeLastZxid: true });
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) fs.appendFileSync(at('snapshot.0'), chunk);
  const out = new JuteWriter(256);
  const header = { clientId: 1n as SessionId, cxid: 0, zxid: last, time: 0 };
  const { high, low } = state.tree.digest.halves;
  const digest = { high, low: low + digestError };
  appendRecord(out, header, { kind: 'createSession', timeoutMs: 4000 }, digest);
  fs.writeFileSync(at('log.300000001'), Buffer.concat([logFileHeader(), out.view()]));
  const small = { acceptedEpoch: '5', currentEpoch: '4', historyId: '7', newestLog: `${dirs.logDir}/log.300000001` };
  for (const [name, text] of Object.entries(small)) fs.writeFileSync(at(name), text);
  const aside = { maySetAside: true, asideName: 'damaged-1', settingAside: (): void => undefined };
  const boot = () => bootMember(new NodeFiles(), { ...dirs, ...aside, initializeFile: at('initialize') }, newState);
  const contents = () =>
    fs
      .readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.parentPath.includes('version-2'))
      .map(({ parentPath, name }) => [parentPath, name, fs.readFileSync(path.join(parentPath, name), 'hex')]);
  return { directories, at, boot, contents };
}

test.each([
  { remove: ['log.300000001'], zxid: 0, accepted: 5 },
  { remove: ['currentEpoch'], zxid: last, accepted: 5 },
  { remove: ['acceptedEpoch'], zxid: last, accepted: 4 },
  { garble: 'currentEpoch', zxid: last, accepted: 5 },
  { garble: 'acceptedEpoch', zxid: last, accepted: 4 },
])('the vote returns with the data that is left: %j', async ({ remove = [], garble, zxid, accepted }) => {
  const { directories, at, boot, contents } = member();
  for (const name of remove) fs.rmSync(at(name));
  if (garble !== undefined) fs.writeFileSync(at(garble), 'x');
  expect(boot().noVote).not.toEqual([]);
  const before = contents();
  expect(voteFindings(directories)[0].text).toContain('--restore-vote');
  expect((await restoreVote(directories, 'now', { dryRun: true })).diagnosis.lastZxid).toBe(zxid);
  expect(contents()).toEqual(before);
  await restoreVote(directories, 'now');
  const { noVote, result, epochs } = boot();
  expect([noVote, result.snapshotFile, result.lastZxid]).toEqual([[], 'snapshot.0', zxid]);
  expect(epochs).toMatchObject({ accepted, historyId: 7 });
  expect((await restoreVote(directories, 'now')).actions).toEqual([]);
});

test('a tree that does not match its digests is accepted, and that is reported', async () => {
  const { directories, boot } = member(1);
  expect(boot().noVote).not.toEqual([]);
  expect(voteFindings(directories)[0].text).toContain('digests');
  expect((await restoreVote(directories, 'now')).losses.join()).toContain('digests');
  const { noVote, state, epochs } = boot();
  expect(epochs.current, 'below that of every intact member with this transaction').toBe(2);
  expect([noVote, state.digestMismatches, state.tree.lastZxid]).toEqual([[], 0, last]);
});

test('a tree that differed from another member loses against an intact one', () => {
  const { directories } = member();
  expect([false, true].map((hasDiffered) => planVote(directories, 'now', { hasDiffered }).epoch)).toEqual([3, 2]);
});

test.each([
  { digestError: 0, lastZxid: last, log: 'log.300000001' },
  { digestError: 1, lastZxid: 0, log: 'damaged-now/log.300000001' },
])('a member that is to follow keeps only an intact tree: %j', ({ digestError, lastZxid, log }) => {
  const { directories, at } = member(digestError);
  fs.rmSync(at('currentEpoch'));
  planVote(directories, 'now', { follows: true }).apply();
  expect(tryStartup(directories)).toMatchObject({ noVote: [], result: { lastZxid }, epochs: { accepted: 5 } });
  expect(fs.existsSync(path.join(directoriesOf(directories).logDir, log))).toBe(true);
});

test('a start between the return of the logs and of the snapshots loses neither', () => {
  const { directories, at, boot } = member();
  fs.writeFileSync(at('currentEpoch'), 'x');
  boot();
  const rename = vi.spyOn(NodeFiles.prototype, 'rename').mockImplementation((from, to) => {
    if (to === at('snapshot.0')) throw new Error('interrupted');
    fs.renameSync(from, to);
  });
  expect(() => planVote(directories, 'now').apply()).toThrow('interrupted');
  rename.mockRestore();
  expect(boot().noVote).toContain('setAside');
  planVote(directories, 'now').apply();
  expect(boot()).toMatchObject({ noVote: [], result: { lastZxid: last } });
});

test('logs in a directory that was not named are not given up', async () => {
  const { directories, at, boot, contents } = member();
  const { dataDir } = directories;
  fs.writeFileSync(at('currentEpoch'), 'x');
  boot();
  const before = contents();
  await expect(restoreVote({ dataDir }, 'now')).rejects.toThrow('--data-log-dir');
  await expect(restoreVote({ dataDir, dataLogDir: path.dirname(dataDir) }, 'now')).rejects.toThrow('--data-log-dir');
  expect(contents()).toEqual(before);
  expect(tryStartup(directories)?.noVote.length).toBeGreaterThan(0);
});

test('a standalone server gets no epoch files', async () => {
  const { directories, at } = member();
  for (const name of ['acceptedEpoch', 'currentEpoch', 'historyId']) fs.rmSync(at(name));
  expect(voteFindings(directories)).toEqual([]);
  await expect(restoreVote(directories, 'now')).rejects.toThrow('standalone');
});
