import * as fs from 'node:fs';
import * as path from 'node:path';
import { SnapshotNode, SnapshotWriter, run, writeSnapshot } from '@corral/core';
import type { Compression, SnapshotSource, StoredFile } from '@corral/core';
import type { Zxid } from '@corral/protocol';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { Purger, startPurging } from './purge.ts';
import { NodeStorage } from './node-storage.ts';
import { readSnapshotFile, verifySnapshot } from './snapshot-files.ts';
import { promised } from './task.ts';

let dir: string;
beforeEach(() => {
  dir = tempDir();
});

const encoder = new TextEncoder();

type Source = Pick<SnapshotSource, 'next'>;
const write = (to: string, zxid: number, { next }: Source, compression?: Compression): Promise<StoredFile> => {
  const source: SnapshotSource = { zxid: zxid as Zxid, next, abandon: () => undefined };
  return promised((done) => run(writeSnapshot(new NodeStorage(), to, source, compression), done));
};

function treeOf(nodes: number): Source {
  const writer = new SnapshotWriter('file', 4096);
  writer.begin([], []);
  const node = new SnapshotNode();
  for (let number = 0; number < nodes; number++) {
    node.bytes = encoder.encode(number === 0 ? '' : `/node${number}`);
    node.pathEnd = node.bytes.length;
    node.dataBytes = encoder.encode('some data');
    node.dataLength = node.dataBytes.length;
    writer.node(node);
  }
  writer.finish({ zxid: 5 as Zxid, digest: 1n, lastZxid: 5 as Zxid });
  return { next: () => writer.drain() ?? null };
}

const nowhere = { session: () => undefined, acl: () => undefined, node: () => undefined };

describe('writing a snapshot', () => {
  test.each([
    ['none', 'snapshot.1f'],
    ['gz', 'snapshot.1f.gz'],
  ] as const)('with compression %s it reads back', async (compression, name) => {
    const written = await write(dir, 0x1f, treeOf(5000), compression);
    expect(fs.readdirSync(dir)).toEqual([name]);
    expect(written).toEqual({ path: `${dir}/${name}`, bytes: fs.statSync(written.path).size });
    expect(await readSnapshotFile(written.path, nowhere)).toMatchObject({ nodes: 5000, lastZxid: 5 });
  });

  test('does not block the event loop', async () => {
    let turns = 0;
    const timer = setInterval(() => (turns += 1), 0);
    await write(dir, 1, treeOf(100_000));
    clearInterval(timer);
    expect(turns).toBeGreaterThan(3);
  });

  test('a failing source rejects and leaves no file', async () => {
    let calls = 0;
    const source: Source = {
      next: () => {
        if (++calls > 3) throw new Error('the tree is gone');
        return new Uint8Array(1000);
      },
    };
    await expect(write(dir, 1, source)).rejects.toThrow('the tree is gone');
    calls = 0;
    await expect(write(dir, 1, source, 'gz')).rejects.toThrow('the tree is gone');
    expect(fs.readdirSync(dir)).toEqual([]);
  });

  test('a missing final checksum is detected', async () => {
    const chunks = [new Uint8Array(100)];
    await expect(write(dir, 1, { next: () => chunks.pop() ?? null })).rejects.toThrow('final checksum');
    expect(fs.readdirSync(dir)).toEqual([]);
  });

  test('a file in the place of the directory rejects', async () => {
    fs.writeFileSync(path.join(dir, 'none'), '');
    await expect(write(path.join(dir, 'none'), 1, treeOf(1))).rejects.toThrow('is not a directory');
  });
});

test('verifying finds damage, compressed or not, and lets disk errors through', async () => {
  for (const compression of ['none', 'gz'] as const) {
    const { path: file } = await write(dir, 1, treeOf(300), compression);
    expect(await verifySnapshot(file)).toBe(true);
    const bytes = fs.readFileSync(file);
    bytes[bytes.length >> 1] ^= 1;
    fs.writeFileSync(file, bytes);
    expect(await verifySnapshot(file)).toBe(false);
    fs.writeFileSync(file, bytes.subarray(0, bytes.length >> 1));
    expect(await verifySnapshot(file)).toBe(false);
  }
  await expect(verifySnapshot(path.join(dir, 'none'))).rejects.toThrow('ENOENT');
});

const pathsOf = (...names: string[]): string[] => names.map((name) => `${dir}/${name}`);

describe('purging', () => {
  const prepare = async (): Promise<void> => {
    for (const zxid of [0, 10, 20, 30, 40]) await write(dir, zxid, treeOf(3));
    for (const name of ['log.1', 'log.b', 'log.15', 'log.1f', 'log.29']) fs.writeFileSync(path.join(dir, name), 'x');
  };

  test('keeps the newest valid snapshots and the logs after the oldest of them', async () => {
    await prepare();
    expect(await new Purger({ snapDir: dir, logDir: dir, keep: 3 }).run()).toEqual(
      pathsOf('snapshot.0', 'snapshot.a', 'log.1'),
    );
    // log.b may continue past snapshot 20 (hex 14), so it stays.
    expect(fs.readdirSync(dir).sort()).toEqual(
      ['log.15', 'log.1f', 'log.29', 'log.b', 'snapshot.14', 'snapshot.1e', 'snapshot.28'].sort(),
    );
  });

  test('a damaged snapshot makes it keep an older one', async () => {
    await prepare();
    fs.truncateSync(path.join(dir, 'snapshot.28'), 100);
    expect(await new Purger({ snapDir: dir, logDir: dir, keep: 1 }).run()).toEqual(pathsOf('snapshot.0'));
  });

  test('runs immediately and then at the interval; zero disables it', () => {
    const purge = vi.fn();
    startPurging(1, purge)();
    startPurging(0, purge)();
    expect(purge).toHaveBeenCalledTimes(1);
  });
});
