// Random data directories against a plain list of states. An intact directory must answer every question. With a lost
// or damaged file, each answer must be right or an error.

import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { labelsInDirectory } from '@corral/storage';
import { HistoryError } from './archive.ts';
import type { Archive } from './archive.ts';
import { nodeAt, pathsFrom } from './nodes.ts';
import type { NodeState } from './nodes.ts';
import { DeleteLog } from './recovery/delete-log.ts';
import { deletionsIn } from './recovery/deletions.ts';
import { recoveryOf } from './recovery/recovery.ts';
import { replay, treeAt, zxidAt } from './replay.ts';
import { isWithin, subtreeScope } from './scope.ts';
import { Directory } from './testing/directory.ts';
import { isFull } from '../../../tests/harness/tier.ts';

const paths = ['/a', '/ab', '/a/b', '/a/é', '/a/b/c'];
const writes = fc.array(fc.tuple(fc.constantFrom(...paths), fc.boolean()), { minLength: 4, maxLength: 8 });
const rounds = fc.array(fc.tuple(writes, fc.nat(5)), { minLength: 2, maxLength: 4 });

function directoryOf(script: readonly [[string, boolean][], number][]): Directory {
  const directory = new Directory();
  for (const [some, event] of script) {
    for (let count = 0; count < 3; count++) directory.write('/ab');
    for (const [path, deletes] of some) directory.write(path, deletes);
    if (event < 4) directory.snapshot(event);
    else directory.elect(event === 5);
  }
  directory.write('/a');
  return directory;
}

const textOf = (node: NodeState | undefined): string | undefined => node && Buffer.from(node.data!).toString();

/** Compares all answers about /a with the model. Returns the number of errors and gaps. */
async function check({ states }: Directory, archive: Archive, since: 0 | 'oldest' = 0): Promise<number> {
  const [scope, own] = [subtreeScope('/a', Infinity), paths.filter((path) => isWithin(path, '/a'))];
  let refusals = 0;
  for (const { zxid, values } of states) {
    try {
      const { tree } = await treeAt(archive, scope, await zxidAt(archive, { zxid }));
      expect(own.map((path) => textOf(nodeAt(tree, path)))).toEqual(own.map((path) => values[path]));
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      refusals++;
    }
  }
  const found: unknown[][] = [];
  const range = { after: since === 0 ? 0 : undefined, upTo: archive.lastZxid };
  let start = range.after ?? archive.snapshots[0].zxid;
  const gaps = await replay(archive, scope, range, {
    beginsAfter: (zxid) => void (start = zxid),
    changed: ({ txn, path, before, after }) => void found.push([txn.zxid, path, textOf(before), textOf(after)]),
  });
  const expected = states.flatMap(({ zxid, values }, at) =>
    zxid <= start || zxid > range.upTo || gaps.some(({ after, upTo }) => zxid > after && zxid <= upTo)
      ? []
      : own.map((path) => [zxid, path, states[at - 1]?.values[path], values[path]]).filter(([, , a, b]) => a !== b),
  );
  expect(found).toEqual(expected);
  return refusals + gaps.length;
}

describe('a replay', () => {
  it('agrees with the model across epochs and fuzzy snapshots', async () => {
    const property = fc.property(rounds, fc.nat(), async (script, pick) => {
      const directory = directoryOf(script);
      const archive = await directory.open();
      expect(await check(directory, archive)).toBe(0);
      for (const purged of archive.snapshots.keys())
        await check(directory, { ...archive, snapshots: archive.snapshots.slice(purged) }, 'oldest');
      const { zxid, time } = directory.states[pick % directory.states.length];
      expect([await zxidAt(archive, { time }), await zxidAt(archive, { time: time + 1 })]).toEqual([zxid, zxid]);
    });
    await fc.assert(property, { numRuns: isFull ? 10 : 3 });
  });

  it('never bridges a lost, truncated or damaged file', async () => {
    const property = fc.property(rounds, fc.nat(), fc.nat(), fc.nat(2), async (script, pick, offset, harm) => {
      const directory = directoryOf(script);
      const archive = await directory.open((files) => {
        const file = files[pick % files.length];
        const bytes = readFileSync(file);
        bytes[offset % bytes.length] ^= 0x10;
        if (harm === 0) rmSync(file);
        else if (harm === 1) truncateSync(file, offset % bytes.length);
        else writeFileSync(file, bytes);
      });
      await check(directory, archive);
    });
    await fc.assert(property, { numRuns: isFull ? 25 : 8 });
  });

  it.each(['log.1', 'log.100000001', 'log.200000001'])('notices that %s, a whole epoch, is lost', async (name) => {
    const directory = directoryOf([[[], 4], [[], 4]]); // prettier-ignore
    writeFileSync(join(directory.dir, 'newestLog'), 'data/log.200000001\n');
    const archive = await directory.open(() => rmSync(join(directory.dir, name)));
    await expect(treeAt(archive, subtreeScope('/a', 0), archive.lastZxid)).rejects.toMatchObject({ kind: 'gap' });
  });

  it('refuses a zxid that an election skipped, and a subtree beyond its memory limit', async () => {
    const archive = await directoryOf([[[], 4]]).open();
    const scope = subtreeScope('/', Infinity);
    await expect(treeAt(archive, scope, 99)).rejects.toThrow('there is no transaction 0x63');
    await expect(treeAt({ ...archive, memoryMax: 100 }, scope, 1)).rejects.toMatchObject({ kind: 'tooLarge' });
  });
});

describe('a recursive delete', () => {
  const interludes: [string, (directory: Directory) => void, string[]][] = [
    ['spans a snapshot', (directory) => directory.snapshot(0), ['/a/x', '/a/y', '/a/z']],
    ["spans another session's delete", (directory) => directory.write('/a/z', true, 2n), ['/a/x', '/a/y', '/a/z']],
    ['begins after a long pause', (directory) => void (directory.time += 60_000), ['/a/y', '/a/z']],
    ['begins after another write of its session', (directory) => directory.write('/a/y'), ['/a/y', '/a/z']],
  ];
  it.each(['/a', '/a/0'])('that ends at %s has the same size and start with a full cache', async (last) => {
    const directory = new Directory();
    const all = ['/a', ...Array.from({ length: 300 }, (_, at) => `/a/${at}`)];
    const deleted = all.slice(all.indexOf(last)).reverse();
    for (const path of [...all, ...deleted]) directory.write(path, true);
    const [archive, log] = [{ ...(await directory.open()), memoryMax: 200_000 }, new DeleteLog('/')];
    await log.read(archive, undefined);
    const { found } = await deletionsIn(
      log,
      { grouped: last !== '/a', order: 'size' },
      labelsInDirectory(directory.dir),
    );
    const [nodes, previous] = [deleted.length, all.length];
    expect([log.hasDropped, found]).toMatchObject([true, [{ path: '/a', nodes, previous }]]);
    const recovery = await recoveryOf(archive, { path: '/a', deletion: previous + 1 });
    expect(recovery).toMatchObject({ at: previous, deleters: [{ nodes }], leftOut: [] });
  });

  it('is chosen alike with a full cache, after an earlier one was undone by a client', async () => {
    const directory = new Directory();
    directory.time = Date.now();
    const old = ['/a/old', ...Array.from({ length: 300 }, (_, at) => `/a/old/${at}`)];
    for (const path of ['/a', '/a/new', '/a/new/x', ...old, ...old.toReversed(), ...old]) directory.write(path, true);
    for (const path of ['/a/new/x', '/a/new']) directory.write(path, true, 2n);
    for (const memoryMax of [1e9, 200_000]) {
      const recovery = await recoveryOf({ ...(await directory.open()), memoryMax }, { path: '/a' });
      expect(recovery).toMatchObject({ deleters: [{ nodes: 2 }], leftOut: [] });
    }
  });

  it.each(interludes)('%s', async (_, interlude, children) => {
    const directory = new Directory();
    for (const path of ['/a', '/a/x', '/a/y', '/a/z', '/a/x']) directory.write(path, true);
    interlude(directory);
    for (const path of ['/a/y', '/a/z', '/a']) if (directory.states.at(-1)!.values[path]) directory.write(path, true);
    const archive = await directory.open();
    const log = new DeleteLog('/');
    await log.read(archive, undefined);
    const { found } = await deletionsIn(log, { grouped: false, order: 'newest' }, labelsInDirectory(directory.dir));
    const { tree } = await treeAt(archive, subtreeScope('/a', Infinity), found[0].previous);
    expect([...pathsFrom(tree, found[0].path)].sort()).toEqual(['/a', ...children]);
  });
});
