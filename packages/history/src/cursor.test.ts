// The cursor and the path index on random logs of many blocks: the index changes no answer, whatever its state.

import { readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appendRecord, logFileHeader, logFileName, snapshotOf } from '@corral/core';
import type { SingleTxn, Txn } from '@corral/core';
import { JuteWriter, openAcl, parentPath, zxidOf, zxidZero } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { LogReader } from '@corral/storage';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { observed, replayState } from './archive.ts';
import type { Archive } from './archive.ts';
import { gapsOf } from './cursor.ts';
import { directoryArchive } from './directory.ts';
import { replay, zxidAt } from './replay.ts';
import { changesScope, familyScope, subtreeScope } from './scope.ts';
import type { Scope } from './scope.ts';
import { isFull } from '../../../tests/harness/tier.ts';

const paths = ['/', '/a', '/ab', '/a/b', '/a/é', '/a/b/c'];
const kinds = ['setData', 'setAcl', 'delete', 'multi', 'close', 'closeUnlisted', 'error'] as const;
type Step = readonly [path: string, kind: (typeof kinds)[number]];
const session = 1n as SessionId;

/** A missing node is created. /a/é is ephemeral. */
function txnOf({ tree }: ReturnType<typeof replayState>, [path, kind]: Step, data: Uint8Array): Txn {
  const [node, parent] = [tree.find(path), path === '/' ? 0 : tree.find(parentPath(path))];
  const owned = [...tree.ephemeralsOf(session)].map((one) => tree.path(one));
  if (kind.startsWith('close')) return { kind: 'closeSession', paths: kind === 'close' ? owned : null };
  if (kind === 'error' || parent < 0) return { kind: 'error', code: -101 };
  const fields = { path, data, acl: openAcl };
  const write: SingleTxn =
    node < 0
      ? {
          kind: 'create',
          code: 1,
          ...fields,
          ephemeral: path === '/a/é',
          parentCversion: tree.cversion(parent) + 1,
          ttlMs: 0,
        }
      : { kind: 'setData', code: 5, ...fields, version: tree.version(node) + 1 };
  if (kind === 'multi') return { kind, parts: [{ kind: 'check', path: '/', version: -1 }, write] };
  if (node >= 0 && kind === 'setAcl') return { kind, ...fields, version: tree.aversion(node) + 1 };
  return node >= 0 && kind === 'delete' && tree.childCount(node) === 0 ? { kind, code: 2, path } : write;
}

/** Writes and indexes one log per epoch. A write of a whole block to /noise follows each step. */
async function directoryOf(epochs: readonly (readonly Step[])[]): Promise<string> {
  const dir = tempDir();
  const state = replayState('on');
  state.tree.addSystemNodes();
  const source = snapshotOf(state, { digestEnabled: true, serializeLastZxid: true }, 'file', zxidZero);
  for (let chunk = source.next(); chunk !== null; chunk = source.next())
    writeFileSync(join(dir, 'snapshot.0'), chunk, { flag: 'a' });
  for (const [epoch, steps] of epochs.entries()) {
    const log = new JuteWriter(256);
    for (const [at, step] of steps.flatMap((one): Step[] => [one, ['/noise', 'setData']]).entries()) {
      const header = { clientId: session, cxid: 0, zxid: zxidOf(epoch + 1, at + 1), time: 1000 * epoch + at };
      const txn = txnOf(state, step, Buffer.alloc(at % 2 === 0 ? 1 : 66_000, 1 + at));
      state.apply(header, txn);
      appendRecord(log, header, txn, state.tree.digest.halves);
    }
    writeFileSync(join(dir, logFileName(zxidOf(epoch + 1, 1))), Buffer.concat([logFileHeader(), log.view()]));
  }
  const reader = new LogReader({ snapDir: dir, logDir: dir }, 'write');
  for (const file of await reader.files('live')) await reader.fileReader.index(file, Infinity);
  return dir;
}

const open = (dir: string): ReturnType<typeof directoryArchive> =>
  directoryArchive({ snapDir: dir, logDir: dir }, Infinity);

async function changesIn(archive: Archive, scope: Scope): Promise<unknown[]> {
  const found: unknown[] = [];
  const range = { after: 0, upTo: archive.lastZxid };
  expect(await replay(archive, scope, range, { changed: (one) => void found.push(one) })).toEqual([]);
  return found;
}

const sets = (path: string): Step[] => Array.from({ length: 20 }, () => [path, 'setData']);

it('finds no gap whichever transaction begins an epoch, and the same changes as without the index', async () => {
  const steps = fc.array(fc.tuple(fc.constantFrom(...paths), fc.constantFrom(...kinds)), {
    minLength: 1,
    maxLength: 4,
  });
  const property = fc.property(fc.array(steps, { minLength: 4 }), fc.constantFrom(...paths), async (epochs, top) => {
    const archive = await open(await directoryOf([paths.map((path) => [path, 'setData']), ...epochs]));
    expect(await gapsOf(archive)).toEqual([]);
    const plain = { ...archive, isIndexed: false, log: (after: number) => archive.log(after) };
    const names = { ...subtreeScope(top, Infinity), omitsData: true };
    for (const scope of [changesScope(top, 0), subtreeScope('/a', Infinity), familyScope(new Set([top])), names])
      expect(await changesIn(archive, scope)).toEqual(await changesIn(plain, scope));
  });
  await fc.assert(property, { numRuns: isFull ? 10 : 4 });
});

it('finds by the digests a lost epoch that wrote other nodes than the next one', async () => {
  const dir = await directoryOf([[['/a', 'setData']], [['/ab', 'setData']], [['/a/b', 'setData']]]);
  rmSync(join(dir, 'log.200000001'));
  expect(await gapsOf(await open(dir))).toMatchObject([{ after: zxidOf(1, 2), upTo: zxidOf(3, 0) }]);
});

it('reads less than a twentieth of the log for a quiet node, or for a time', async () => {
  let bytes = 0;
  const dir = await directoryOf([[...sets('/a'), ['/a/b', 'setData'], ...sets('/a'), ...sets('/ab')]]);
  const archive = observed(await open(dir), (more) => void (bytes += more));
  expect(await changesIn(archive, changesScope('/a/b', 0))).toHaveLength(1);
  expect(await zxidAt(archive, { time: 101 })).toBe(zxidOf(1, 102));
  expect(bytes).toBeLessThan(readFileSync(join(dir, 'log.100000001')).length / 20);
});

it.each<[string, (file: string, other: Buffer) => void]>([
  ['cut', (file) => truncateSync(file, 100)],
  ['zeroed in part', (file) => writeFileSync(file, readFileSync(file).fill(0, 70, 102))],
  ['of another log with the same zxids', (file, other) => writeFileSync(file, other)],
])('does not trust an index that is %s', async (_, harm) => {
  const [dir, other] = [await directoryOf([sets('/a'), sets('/a')]), await directoryOf([sets('/b'), sets('/b')])];
  const names = readdirSync(dir).filter((name) => name.startsWith('index.'));
  expect(names).toHaveLength(2);
  for (const name of names) harm(join(dir, name), readFileSync(join(other, name)));
  expect(await changesIn(await open(dir), changesScope('/a', 0))).toHaveLength(40);
});

it('names a record that was damaged after it was indexed, and reads on', async () => {
  const dir = await directoryOf([sets('/a')]);
  const file = join(dir, 'log.100000001');
  writeFileSync(file, readFileSync(file).fill(0xff, 100_000, 100_001));
  expect(await gapsOf(await open(dir))).toMatchObject([{ after: zxidOf(1, 3), upTo: zxidOf(1, 4) }]);
});
