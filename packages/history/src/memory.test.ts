// What a replay keeps in memory follows its scope, and counts toward a limit.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Turns } from '@corral/platform';
import type { Acl } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { observed } from './archive.ts';
import type { Archive } from './archive.ts';
import { gapBetween, runAfter } from './continuity.ts';
import { nodeAt } from './nodes.ts';
import { recoveryOf } from './recovery/recovery.ts';
import { treeAt } from './replay.ts';
import { subtreeScope } from './scope.ts';
import { Directory } from './testing/directory.ts';
import { failsTrial } from './trial-replay.ts';

const paths = Array.from({ length: 200 }, (_, at) => `/t/${at}`);
/** Each counts 20 kB, so that all take four times `aclBytesMax`. */
const aclOf = (name: string): Acl[] => [{ perms: 1, id: { scheme: 'digest', id: name.padEnd(10_000, '=') } }];
const aclBytesMax = 1e6;
const wholeTree = subtreeScope('/', Infinity);

function withOwnAcls(suffix = ''): Directory {
  const directory = new Directory();
  for (const path of ['/app', '/t']) directory.write(path);
  for (const path of paths) {
    directory.acl = aclOf(path + suffix);
    directory.write(path);
  }
  directory.snapshot(0);
  return directory;
}

/** Counts how often a snapshot is opened. */
function counting(archive: Archive, opened: { count: number }): Archive {
  const snapshots = archive.snapshots.map((snapshot) => ({
    ...snapshot,
    read: () => (opened.count++, snapshot.read()),
  }));
  return { ...archive, snapshots };
}

describe('a snapshot with many ACLs', () => {
  it.each(['/app', '/t/0', '/t/199'])('gives %s its ACL without a copy of the others', async (path) => {
    const directory = withOwnAcls();
    let peak = 0;
    const onMemory: Archive['onMemory'] = (bytes, part) => void (peak = Math.max(peak, part === 'acls' ? bytes : 0));
    const archive = { ...(await directory.open()), aclBytesMax, onMemory };
    const { tree } = await treeAt(archive, subtreeScope(path, 0), archive.lastZxid);
    expect(nodeAt(tree, path)).toEqual(nodeAt(directory.tree, path));
    expect(peak).toBeGreaterThan(0);
    expect(peak).toBeLessThan(aclBytesMax);
  });

  it('gives every node its ACL, and is refused if those do not fit', async () => {
    const archive = await withOwnAcls().open();
    const { tree } = await treeAt(archive, wholeTree, archive.lastZxid);
    expect(paths.map((path) => nodeAt(tree, path)!.acl)).toEqual(paths.map(aclOf));
    await expect(treeAt({ ...archive, aclBytesMax }, wholeTree, archive.lastZxid)).rejects.toThrow(
      'the past ACLs of this subtree need more than 1.0 MB',
    );
  });

  it('fits if the live tree still has them', async () => {
    const directory = withOwnAcls();
    const archive = { ...(await directory.open()), aclBytesMax, liveAcls: directory.tree.acls };
    const { tree } = await treeAt(archive, wholeTree, archive.lastZxid);
    expect(nodeAt(tree, '/t/199')!.acl).toBe(nodeAt(directory.tree, '/t/199')!.acl);
  });

  it('is read once if no skipped ACL is needed', async () => {
    const opened = { count: 0 };
    const archive = counting(await withOwnAcls().open(), opened);
    await treeAt(archive, subtreeScope('/t/0', 0), archive.lastZxid);
    expect(opened.count).toBe(1);
  });

  it.each(['purged', 'replaced'])('is not used if it is %s between the two reads', async (event) => {
    const directory = withOwnAcls();
    const [archive, other] = [await directory.open(), await withOwnAcls('x').open()];
    const [empty, snapshot] = archive.snapshots;
    let reads = 0;
    const read = (): AsyncIterable<Uint8Array> => {
      if (++reads === 2 && event === 'purged') rmSync(join(directory.dir, `snapshot.${snapshot.zxid.toString(16)}`));
      return (reads === 2 && event === 'replaced' ? other.snapshots[1] : snapshot).read();
    };
    const changing = { ...archive, snapshots: [empty, { ...snapshot, read }] };
    const { tree } = await treeAt(changing, subtreeScope('/t/199', 0), archive.lastZxid);
    expect([reads, nodeAt(tree, '/t/199')!.acl]).toEqual([2, aclOf('/t/199')]);
  });

  it('does not keep a trial from finding a lost transaction', async () => {
    const directory = withOwnAcls();
    const archive = { ...(await directory.open()), aclBytesMax };
    const header = { clientId: 1n, cxid: 0, zxid: 2 ** 32 + 1, time: 0 };
    const next = { header, txn: { kind: 'delete', code: 2, path: '/t/lost' } } as Parameters<typeof failsTrial>[3];
    expect(await failsTrial(archive, archive.lastZxid, undefined, next)).toBe(true);
  });
});

it('ACLs from the log count, also those of deleted nodes that a restore remembers', async () => {
  const directory = withOwnAcls();
  const archive = await directory.open();
  const fromLog = { ...archive, aclBytesMax, snapshots: archive.snapshots.slice(0, 1) };
  await expect(treeAt(fromLog, wholeTree, archive.lastZxid)).rejects.toMatchObject({ kind: 'tooLarge' });

  const churn = new Directory();
  churn.write('/t');
  for (const path of paths) {
    churn.acl = aclOf(path);
    churn.write(path);
    churn.write(path, true, 2n);
  }
  const request = { path: '/t', noDefault: true, include: ['all'] };
  expect((await recoveryOf(await churn.open(), request)).deleters).toMatchObject([{ nodes: paths.length }]);
  await expect(recoveryOf({ ...(await churn.open()), aclBytesMax }, request)).rejects.toThrow('the past ACLs');
});

it('eight readers that reach a change of epochs together prove it once', async () => {
  const directory = new Directory();
  directory.write('/a');
  directory.elect(false);
  const base = await directory.open();
  const next = await runAfter(base, 1);
  const bytesFor = async (readers: number): Promise<number> => {
    let bytes = 0;
    const archive = observed({ ...base, proven: new Set(), proofs: new Turns() }, (more) => void (bytes += more));
    const gaps = await Promise.all(Array.from({ length: readers }, () => gapBetween(archive, 1, next, [])));
    expect(new Set(gaps)).toEqual(new Set([undefined]));
    return bytes;
  };
  expect(await bytesFor(8)).toBe(await bytesFor(1));
});
