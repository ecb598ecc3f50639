import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { tunnelTo } from '../../../harness/scoped.ts';
import { tempDir } from '../../../harness/fixtures.ts';
import { corral as bin } from '../../../harness/places.ts';
import { flipByte } from '../../server/api/operations.ts';
import { failure, scene } from './scene.ts';

describe('reading the past', () => {
  it('shows who changed what, and what the live commands showed then', async () => {
    const { zk, corral, plain, zxid } = await scene();
    for (const path of ['/a', '/a/b', '/a/b/c', '/ab']) await zk.create(path, '{"n":1}');
    await zk.create('/a/e', null, { mode: 'ephemeral' });
    const reads = ['get /a', 'get /a/e', 'ls /', 'ls -R /a', 'tree /a --depth 1', 'export /'];
    const then = await Promise.all(reads.map((read) => plain(`${read} -o json`)));
    const at = zxid();
    await zk.set('/a', '{"n":2}');
    await zk.delete('/a/b/c');
    expect(await Promise.all(reads.map((read) => corral(`${read} -o json --at ${at}`)))).toEqual(then);
    expect((await corral('history /a --since 1h')).out).toMatch(/billing-1 .*\n {2}setData \/a\n {4}~ \.n: 1 -> 2\n$/);
    expect((await corral(`diff /a --from ${at}`)).out).toMatch(/^~ \/\n {2}~ \.n: 1 -> 2\n- \/b\/c /);
    expect((await corral('get /a --at now')).out).toBe('{"n":2}');
  });

  it('shows only the last changes with --limit, and says how many it leaves out', async () => {
    const { zk, corral } = await scene();
    await zk.create('/a', '{"n":0}');
    for (const n of [1, 2, 3]) await zk.set('/a', `{"n":${n}}`);
    const { out, err } = await corral('history /a --limit 2');
    expect(out.match(/\d -> \d/g)).toEqual(['1 -> 2', '2 -> 3']);
    expect(err).toContain('left out 2 earlier changes');
    expect(JSON.parse((await corral('history /a --limit 3 -o json')).out)).toMatchObject({ omitted: 1 });
    expect(await corral('history /a --limit 9')).toEqual(await corral('history /a'));
  });

  it.each(['history /a --limit', 'history /a --deleted --page', 'bench --nodes', 'barrier enter /a --parties'])(
    'names only the option that is 0 in %s',
    async (line) => {
      const { plain } = await scene();
      const { code, err } = await plain(`${line} 0${line.startsWith('barrier') ? ' -- true' : ''}`);
      expect([code, err]).toEqual([2, `corral: ${line.split(' ').at(-1)} must be at least 1\n`]);
    },
  );

  it('reads a data directory whose logs were all kept from before a SNAP', async () => {
    const { zk, plain, dataDir, snapshot } = await scene();
    await zk.create('/a', 'one');
    await snapshot();
    const copy = tempDir();
    cpSync(join(dataDir, 'version-2'), copy, { recursive: true });
    mkdirSync(join(copy, 'history'));
    for (const name of ['log.1', 'snapshot.0']) renameSync(join(copy, name), join(copy, 'history', name));
    expect((await plain(`history /a --data-dir ${copy}`)).out).toContain('create /a');
  });

  it('shows progress on a terminal', async () => {
    const { zk, corral } = await scene();
    for (const path of ['/a', '/b']) await zk.create(path, new Uint8Array(1_000_000));
    expect((await corral('history -r /', { screen: true })).err).toContain('1 MiB of snapshots and logs replayed');
  });

  it('names the cause of bad input, and writes nothing', async () => {
    const { zk, corral, plain, zxid, dataDir, http } = await scene();
    await zk.create('/a', 'first');
    await zk.set('/a', 'second');
    const before = zxid();
    const cases = [
      ['get /a --at 0x999', 5, 'in the future, or from another ensemble'],
      ['undo 0x500000001', 5, 'from another ensemble'],
      ['restore /a --at 0xffffffffffffffff', 5, 'after the last transaction'],
      ['restore /a --at 1d', 5, 'before the retained history'],
      ['get /a --at 2999-01-01T00:00Z', 5, 'after the end of the history'],
      ['get /a --at 12', 2, 'is ambiguous'],
      ['restore /a --at 0x1', 5, '/a did not exist at 0x1'],
      ['restore /a', 5, 'has no delete of /a'],
      ['restore /zookeeper/quota --at 0x1', 6, 'belongs to the server'],
      ['undo 0x1', 6, 'changed no node'],
      ['undo 0x0', 5, 'not a transaction'],
      ['history a/', 2, 'invalid path'],
      ['get /a', 2, 'need --at'],
      ['diff /a --to 0x1', 2, 'one with --from'],
    ] as const;
    for (const [line, code, text] of cases) expect(await corral(`${line} -y`), line).toMatchObject(failure(code, text));
    expect(await plain(`history /a --data-dir ${tempDir()}`)).toMatchObject(failure(2, 'has no snapshot'));
    flipByte(join(dataDir, 'version-2/log.1'), 'first');
    expect(await plain(`undo ${before} -y --data-dir ${dataDir}`)).toMatchObject(failure(1, 'is damaged'));
    expect(await corral('history /a')).toMatchObject(failure(1, '1 gap'));
    expect(zxid()).toBe(before);
    expect(await plain(`history /a --admin ${await tunnelTo(http.url)}`)).toMatchObject({
      ...failure(4, 'Not authorized'),
      out: '',
    });
  });
});

describe('the history of another ensemble', () => {
  it.each([
    ['is empty', []],
    ['has other nodes', ['/x']],
    ['has the same paths and zxids', ['/a']],
  ])('changes nothing on a server that %s', async (_, paths) => {
    const [source, target] = [await scene(), await scene()];
    await source.zk.create('/a');
    for (let count = 0; count < 20; count++) await source.zk.set('/a', 'foreign');
    await source.zk.create('/gone');
    await source.zk.delete('/gone');
    for (const path of paths) {
      await target.zk.create(path);
      for (let count = 0; count < 30; count++) await target.zk.set(path, 'own');
    }
    const before = (await target.plain('ls -R / -o json')).out;
    for (const line of [`undo ${source.zxid()}`, 'restore /gone', `restore / --at ${source.zxid()}`])
      expect(await target.plain(`${line} -y ${source.admin}`), line).toMatchObject(failure(6, 'another ensemble'));
    expect((await target.plain('ls -R / -o json')).out).toBe(before);
  });
});

describe('undo', () => {
  it('reverts a multi once, and refuses to undo the undo', async () => {
    const { zk, corral, zxid, text } = await scene();
    await zk.multi().create('/a', 'one').create('/b', 'kept').commit();
    await zk.multi().set('/a', 'two').delete('/b').create('/c').create('/c/d').commit();
    const undo = `undo ${zxid()}`;
    expect(await corral(undo)).toMatchObject(failure(2, 'confirm with -y'));
    expect((await corral(`${undo} -y --dry-run`)).out).toContain('1 create, 1 setData, 2 delete, in 1 transaction');
    expect(await text('/a')).toBe('two');
    await corral(`${undo} -y`);
    expect([await text('/a'), await text('/b'), await zk.exists('/c')]).toEqual(['one', 'kept', null]);
    expect(await corral(`${undo} -y`)).toMatchObject(failure(6, 'already undone'));
    const { mzxid } = (await zk.get('/a')).stat;
    expect(await corral(`undo ${mzxid.toString(16)} -y`)).toMatchObject(failure(6, 'itself an undo'));
  });

  it('overwrites no later change', async () => {
    const { zk, corral, zxid, text } = await scene();
    const undoAfter = async (write: Promise<unknown>, later: () => Promise<unknown>) => {
      await write;
      const line = `undo ${zxid()} -y`;
      await later();
      return corral(line);
    };
    const recreate = () => zk.multi().delete('/a/b').create('/a/b').set('/a/b', 'x').commit();
    expect(await undoAfter(zk.create('/a'), () => zk.create('/a/b'))).toMatchObject(failure(6, 'has new children'));
    expect(await undoAfter(zk.set('/a/b', 'x'), recreate)).toMatchObject(failure(6, 'created again'));
    expect(await undoAfter(zk.set('/a', '1'), () => zk.set('/a', '2'))).toMatchObject(failure(6, 'was changed by'));
    const acl = [{ scheme: 'ip', id: '127.0.0.1', perms: 31 }];
    expect(await undoAfter(zk.setAcl('/a', acl), () => zk.set('/a', '3'))).toMatchObject({ code: 0 });
    expect([await text('/a'), (await zk.getAcl('/a')).acl[0].scheme]).toEqual(['3', 'world']);
    expect(await undoAfter(zk.delete('/a/b'), () => zk.delete('/a'))).toMatchObject(failure(6, '/a has been deleted'));
  });

  it('notices a node that is recreated while the prompt waits', async () => {
    const { zk, corral, zxid, text } = await scene();
    await zk.create('/a', 'old');
    async function stdin(): Promise<string> {
      await zk.multi().delete('/a').create('/a', 'new').commit();
      return 'y';
    }
    expect((await corral(`undo ${zxid()}`, { tty: true, stdin })).code).toBe(6);
    expect(await text('/a')).toBe('new');
  });
});

describe('restore', () => {
  it('reverts a recursive delete with types, ACLs and sequence counters, also under a chroot', async () => {
    const { zk, corral, plain, env } = await scene();
    for (const path of ['/base', '/base/a']) await zk.create(path, null);
    await zk.create('/base/a/c', '', { mode: 'container' });
    await zk.create('/base/a/t', new Uint8Array([0, 255]), { mode: 'ttl', ttl: 1e9, acl: 'readOnly' });
    await zk.create('/base/a/e', '', { mode: 'ephemeral' });
    const enqueue = async () => (await zk.create('/base/a/c/q-', '', { mode: 'persistentSequential' })).path;
    for (let count = 0; count < 5; count++) await zk.delete(await enqueue());
    await enqueue();
    const exported = async () =>
      (await corral('export /base --at now --no-counters')).out.replaceAll(/"ctime": ?"[^"]*"/g, '');
    const before = await exported();
    await plain('rm -r -y /base/a');
    expect((await corral('history / --deleted')).out).toMatch(/delete \/base\/a \(4 nodes\)\n/);
    expect((await corral(`restore /a -y -s ${env.CORRAL_SERVER}/base`)).out).toContain(' /a/e cannot come back');
    expect(await exported()).toBe(before);
    expect(before).toContain('container');
    expect(await enqueue()).toBe('/base/a/c/q-0000000006');
  });

  it('keeps live ephemeral nodes and their parents', async () => {
    const { zk, corral, zxid } = await scene();
    const at = zxid();
    await zk.multi().create('/new').create('/held').create('/held/e', '', { mode: 'ephemeral' }).commit();
    expect((await corral(`restore / --at ${at} -y`)).out).toContain('/held stays');
    expect((await zk.children('/')).children.toSorted()).toEqual(['held', 'zookeeper']);
  });

  it('stops at a concurrent write, and resumes without overwriting it', async () => {
    const { zk, corral, zxid, text } = await scene({ 'jute.maxbuffer': 20_000 });
    const paths = ['/a', ...Array.from({ length: 30 }, (_, at) => `/a/${at}`)];
    const old = 'x'.repeat(2000);
    for (const path of paths) await zk.create(path, old);
    const line = `restore /a --at ${zxid()}`;
    for (const path of paths) await zk.set(path, 'wrong');
    expect(await corral(`${line} --unchanged-since 0xfff -y`)).toMatchObject(failure(2, 'would protect nothing'));
    let concurrent: Promise<unknown> | undefined;
    const first = await corral(`${line} -y`, { onOut: () => void (concurrent ??= zk.set('/a/15', 'later')) });
    await concurrent;
    expect(first).toMatchObject(failure(6, 'stopped after'));
    expect([await text('/a'), await text('/a/15')]).toEqual([old, 'later']);
    const resume = `restore /a -y ${/--at \S+ --unchanged-since \S+/.exec(first.err)![0]}`;
    expect(await corral(resume)).toMatchObject(failure(6, '/a/15 was changed by'));
    await zk.set('/a/15', old);
    expect(await corral(resume)).toMatchObject({ code: 0 });
    expect(new Set(await Promise.all(paths.map(text)))).toEqual(new Set([old]));
  });
});

it.each(['restore', 'cli'] as const)('%s writes although its reader has gone, as with `| head`', async (verb) => {
  const { zk, text, env, admin } = await scene();
  await zk.create('/a', 'one');
  await zk.delete('/a');
  const words = {
    restore: `/a -y -s ${env.CORRAL_SERVER} ${admin}`,
    cli: `-server ${env.CORRAL_SERVER} create /a one`,
  }[verb].split(' ');
  const child = spawn(process.execPath, [bin, verb, ...words], { stdio: ['ignore', 'pipe', 'ignore'] });
  child.stdout.destroy();
  expect(await once(child, 'exit')).toEqual([0, null]);
  expect(await text('/a')).toBe('one');
});
