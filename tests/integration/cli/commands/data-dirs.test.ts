// Commands on whole data directories: import-zk, purge, doctor --fix.

import * as fs from 'node:fs';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it } from 'vitest';
import { startServer } from '@corral/server';
import { tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();
const golden = fileURLToPath(new URL('../../../../packages/storage/test-data/golden', import.meta.url));
const healthy = path.join(golden, 'apache-3.8.0-standalone');
let directory: string;
let data: string;
beforeEach(() => {
  directory = tempDir();
  data = path.join(directory, 'data');
});

const contentOf = (dir: string): [string, string][] =>
  fs
    .readdirSync(dir)
    .toSorted()
    .map((name) => [name, fs.readFileSync(path.join(dir, name)).toString('base64')]);

describe('corral import-zk', () => {
  it('copies what a server needs, and nothing of the original changes', async () => {
    const before = contentOf(path.join(healthy, 'version-2'));
    const dry = await corral(['import-zk', healthy, data, '--dry-run']);
    expect(dry).toMatchObject({ code: 0, err: '8 files, as of 0x461; nothing was copied\n' });
    expect(fs.existsSync(data)).toBe(false);
    const { code, err } = await corral(['import-zk', healthy, data]);
    expect({ code, err }).toMatchObject({ code: 0, err: expect.stringContaining(`corral server --data-dir ${data}`) });
    expect(contentOf(path.join(data, 'version-2'))).toEqual(before);
    expect(contentOf(path.join(healthy, 'version-2'))).toEqual(before);
    const server = await startServer({ clientPort: 0, dataDir: data });
    expect((await corral(['count', '/', '-s', `127.0.0.1:${server.port}`])).out).toBe('1047\n');
    await server.stop();
  });

  it('does not suggest a standalone start on the data of a member, which would be refused', async () => {
    const member = path.join(directory, 'member');
    fs.cpSync(healthy, member, { recursive: true });
    for (const name of ['currentEpoch', 'acceptedEpoch']) fs.writeFileSync(path.join(member, 'version-2', name), '0');
    const { code, err } = await corral(['import-zk', member, data]);
    expect({ code, err }).toMatchObject({ code: 0, err: expect.stringContaining('delete currentEpoch') });
    expect(err).not.toContain('corral server --data-dir');
  });

  it('asks for --data-log-dir when the logs are elsewhere', async () => {
    const [snapshots, logs] = [path.join(directory, 'data-only'), path.join(directory, 'logs')];
    fs.cpSync(healthy, snapshots, { recursive: true });
    fs.mkdirSync(path.join(logs, 'version-2'), { recursive: true });
    for (const name of fs.readdirSync(path.join(snapshots, 'version-2')).filter((name) => name.startsWith('log.')))
      fs.renameSync(path.join(snapshots, 'version-2', name), path.join(logs, 'version-2', name));
    const asked = expect.stringContaining('--data-log-dir') as string;
    expect(await corral(['import-zk', snapshots, data])).toMatchObject({ code: 2, err: asked });
    expect(fs.existsSync(data)).toBe(false);
    expect(await corral(['doctor', '--data-dir', snapshots])).toMatchObject({ err: asked });
    const { code, err } = await corral(['import-zk', snapshots, data, '--data-log-dir', logs]);
    expect({ code, err }).toMatchObject({ code: 0, err: expect.stringContaining('as of 0x461') as string });
    expect((await corral(['doctor', '--data-dir', snapshots, '--data-log-dir', logs])).err).toBe('');
    expect((await corral(['doctor', '--data-dir', snapshots, '--config', 'zoo.cfg'])).code).toBe(2);
  });

  it('refuses what is damaged, empty, or in use', async () => {
    const damaged = path.join(golden, 'damaged/flipped-payload-byte');
    expect(await corral(['import-zk', damaged, data])).toMatchObject({
      code: 1,
      err: expect.stringContaining('corral doctor --data-dir') as string,
    });
    expect((await corral(['import-zk', directory, data])).err).toContain('holds no data of ZooKeeper');
    expect((await corral(['import-zk', path.join(directory, 'none'), data])).err).toContain('does not exist');
    expect(fs.existsSync(data)).toBe(false);
    expect((await corral(['import-zk', healthy, damaged])).err).toContain('is in use');
  });
});

describe('corral log dump', () => {
  it('reports a directory given as the file', async () => {
    const { code, err } = await corral(['log', 'dump', directory]);
    expect({ code, err }).toEqual({ code: 2, err: 'corral: the input file: is a directory\n' });
  });
});

describe('corral purge', () => {
  it('deletes what three good snapshots make unnecessary, after asking', async () => {
    fs.cpSync(healthy, data, { recursive: true });
    const names = (): string[] => fs.readdirSync(path.join(data, 'version-2'));
    const all = names();
    expect(await corral(['purge', data, '-n'])).toMatchObject({
      code: 0,
      out: `${path.join(data, 'version-2/snapshot.0')}\n`,
      err: '1 file would be deleted\n',
    });
    expect((await corral(['purge', data])).code).toBe(2);
    expect((await corral(['purge', data, '--keep', '1', '-y'])).code).toBe(2);
    expect(names()).toEqual(all);
    expect((await corral(['purge', data, '-y'])).code).toBe(0);
    expect(all.filter((name) => !names().includes(name))).toEqual(['snapshot.0']);
    expect((await corral(['purge', data, '-n'])).out).toBe('');
  });
});

describe('corral doctor --fix', () => {
  it('deletes leftovers of interrupted writes and nothing else, of a stopped server', async () => {
    fs.cpSync(healthy, data, { recursive: true });
    const before = contentOf(path.join(data, 'version-2'));
    const leftover = path.join(data, 'version-2/.tmp-snapshot.5.0a1b2c3d');
    fs.writeFileSync(leftover, 'x');
    expect((await corral(['doctor', '--data-dir', data, '--fix', '-n'])).out).toMatch(`would delete ${leftover}\n`);
    expect(fs.existsSync(leftover)).toBe(true);
    expect((await corral(['doctor', '--data-dir', data, '--fix'])).out).toMatch(`deleted ${leftover}\n`);
    expect(contentOf(path.join(data, 'version-2'))).toEqual(before);
    const server = await startServer({ clientPort: 0, dataDir: data });
    expect((await corral(['doctor', '--data-dir', data, '--fix'])).err).toContain('is in use by another server');
    await server.stop();
    expect((await corral(['doctor', '--fix'])).code).toBe(2);
  });
});

describe('corral doctor --config', () => {
  const review = async (...written: string[]) => {
    const file = path.join(directory, 'zoo.cfg');
    fs.writeFileSync(file, [`dataDir=${data}`, 'clientPort=2181', ...written, ''].join('\n'));
    return corral(['doctor', '--config', file]);
  };

  it('reports for every key whether it is used', async () => {
    const { code, out } = await review('tickTime=2000', 'snapCount=5', 'ssl.allowReverseDnsLookup=true');
    expect(code).toBe(0);
    expect(out).toMatch(/^ok {7}.*zoo\.cfg:3: tickTime=2000$/m);
    expect(out).toMatch(/^note {5}.*ssl.allowReverseDnsLookup has no effect: /m);
    expect(fs.existsSync(data)).toBe(false);
  });

  it('exits with 1 when a server would not start with it', async () => {
    expect(await review('tickTime=soon')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^PROBLEM {2}.*zoo\.cfg:3: tickTime/) as string,
    });
  });
});
