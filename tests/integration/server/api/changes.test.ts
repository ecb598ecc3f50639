// The change stream of one server: its events, positions, permissions and limits. tests/faults/changes has an ensemble.

import { createHash, randomBytes } from 'node:crypto';
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { changes, perms } from '@corral/client';
import { logFilesIn } from '@corral/core';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Pages } from '../../../../packages/admin/src/api/changes/pages.ts';
import { parsePosition } from '../../../../packages/admin/src/api/changes/position.ts';
import { ages } from '../../../harness/aged.ts';
import { freePorts } from '../../../harness/ports.ts';
import { eventually } from '../../../harness/wait.ts';
import { Scene, failing, moment } from '../../cli/backups.ts';
import { changeLines, eventsOf } from './change-lines.ts';
import { Events, HttpClient } from './http.ts';

const authorization = 'digest bob:pässword';
const urlsOf = (scene: Scene): readonly string[] => scene.server!.adminUrls;
const positionOf = async (scene: Scene): Promise<string> =>
  (await eventsOf(urlsOf(scene), '/', { after: 'now', authorization }))[0].position;
const cli = (scene: Scene, since: string, ...args: string[]) =>
  scene.corral(['changes', '--admin', scene.admin, '--no-follow', '--since', since, ...args]);

async function restart(scene: Scene, meanwhile?: () => void): Promise<void> {
  await scene.stop();
  meanwhile?.();
  await scene.start();
}

describe('events', () => {
  it.each(ages(5))(
    'hold whole transactions and values, and nothing that failed or is outside the path: $age',
    async ({ agedTo }) => {
      const scene = await Scene.begin({}, agedTo);
      const zk = scene.client;
      const large = randomBytes(900_000);
      await zk.multi().create('/a', null).create('/ab', '').create('/a/é"', '\n', { mode: 'ephemeral' }).commit();
      await expect(zk.multi().set('/a', 'no').delete('/missing').commit()).rejects.toMatchObject({ code: 'NoNode' });
      const { mzxid, mtime } = await zk.set('/a', large);
      await zk.close();
      const [made, set, closed, ...rest] = (await eventsOf(urlsOf(scene), '/a')).filter((one) => one.type === 'txn');
      expect(made.changes).toEqual([
        { op: 'create', path: '/a', data: null, version: 0, kind: 'persistent' },
        { op: 'create', path: '/a/é"', data: Uint8Array.of(10), version: 0, kind: 'ephemeral' },
      ]);
      expect([set.zxid, set.time, large.equals(set.changes[0].data!)]).toEqual([mzxid, mtime, true]);
      expect([closed.changes, rest]).toEqual([[{ op: 'delete', path: '/a/é"' }], []]);
    },
  );

  it('resume from Last-Event-ID, and report the progress of a quiet path', async () => {
    const scene = await Scene.begin();
    const headers = { accept: 'text/event-stream', 'last-event-id': await positionOf(scene) };
    await scene.set('second');
    const response = await new HttpClient(urlsOf(scene)[0], headers).open(
      'GET',
      '/api/v1/changes?path=/value&after=oldest',
    );
    expect(response.headers['content-type']).toBe('text/event-stream');
    using events = new Events(response);
    const txn = (await events.until(({ event }) => event === 'txn')).at(-1)!;
    expect(txn.data).toMatchObject({ position: txn.id, changes: [{ data: 'second' }] });
    const { stat } = await scene.client.create('/other', '');
    await events.until(({ event, data }) => event === 'progress' && BigInt(data['zxid'] as string) === stat.czxid);
  });

  it('are printed one change per line, below the chroot, and start at a time', async () => {
    const scene = await Scene.begin();
    const time = await moment();
    await restart(scene);
    const zxid = await scene.set('a\nb\u001b');
    const { out, err } = await cli(scene, time, '-s', `127.0.0.1:${scene.server!.port}/value`);
    expect(out.replace(/^\S+ /, '')).toBe(`${zxid} setData / a\\u000ab\\u001b\n`);
    expect(await cli(scene, /--since (\S+)/.exec(err)![1])).toMatchObject({ code: 0, out: '' });
    expect((await cli(scene, '1h', '-o', 'ndjson')).out).toContain('"data":"first"');
  });
});

describe('a position', () => {
  it('of format 1 stays readable', () => {
    expect(parsePosition('1-0123456789abcdef-0x100000002-1800000000000')).toEqual({
      history: '0123456789abcdef',
      zxid: 0x100000002,
      time: 1.8e12,
    });
  });

  it('is refused if it is malformed, in the future, from another server or from before a rollback', async () => {
    const [scene, other] = [await Scene.begin(), await Scene.begin()];
    expect(await cli(scene, 'yesterday')).toMatchObject(failing(2, 'the position of an event'));
    for (const since of ['0xfff', '0xffffffffffffffff', '2999-01-01T00:00Z'])
      expect(await cli(scene, since)).toMatchObject(failing(2, 'in the future'));
    expect(await cli(scene, await positionOf(other))).toMatchObject(failing(1, 'another ensemble'));
    const copy = join(scene.dir, 'copy');
    await restart(scene, () => cpSync(scene.dataDir, copy, { recursive: true }));
    await scene.set('lost');
    const after = await positionOf(scene);
    await scene.stop();
    await scene.start({ dataDir: copy });
    await scene.set('same zxid');
    await expect(eventsOf(urlsOf(scene), '/', { after })).rejects.toMatchObject({ code: 'OtherHistory' });
  });

  it('before an epoch whose log is missing ends the stream, although the zxids show no gap', async () => {
    const scene = await Scene.begin();
    const ports = await freePorts(2);
    writeFileSync(join(scene.dataDir, 'myid'), '1');
    for (const path of ['/second', '/third']) {
      await scene.stop();
      await scene.start({ standaloneEnabled: false, 'server.1': `127.0.0.1:${ports.join(':')}` });
      await scene.client.create(path, '');
    }
    expect(await changeLines(urlsOf(scene), '/')).toEqual(['create /value first', 'create /second', 'create /third']);
    rmSync(join(scene.dataDir, 'version-2', 'log.100000001'));
    expect(await cli(scene, 'oldest')).toMatchObject(failing(1, 'missing or damaged'));
  });

  it.each(['purged', 'missing', 'damaged'])('before a log that is %s ends the stream at the gap', async (fault) => {
    const scene = await Scene.begin();
    for (const value of ['second', 'third']) await restart(scene).then(() => scene.set(value));
    await scene.server!.server.host.storeSnapshot();
    const dir = join(scene.dataDir, 'version-2');
    const [first, second] = logFilesIn(readdirSync(dir)).map(({ name }) => join(dir, name));
    if (fault === 'damaged')
      writeFileSync(second, readFileSync(second, 'latin1').replace('second', 'SECOND'), 'latin1');
    else for (const file of fault === 'missing' ? [second] : [first, join(dir, 'snapshot.0')]) rmSync(file);
    const isPurged = fault === 'purged';
    const ran = await cli(scene, '0x0');
    expect(ran).toMatchObject(failing(1, isPurged ? 'no longer retained' : 'missing or damaged'));
    expect(ran.out.match(/\S+$/gm)).toEqual(isPurged ? null : ['first']);
    expect(await cli(scene, '1h')).toMatchObject(failing(1, isPurged ? 'before the retained' : 'missing or damaged'));
  });
});

describe('a reader', () => {
  const own = [{ scheme: 'auth', id: '', perms: perms.all }];

  it('sees what its ACLs allow, also of deleted nodes, wherever it starts', async () => {
    const scene = await Scene.begin({ 'console.mask': '/a/masked' });
    const [zk, urls] = [scene.client, urlsOf(scene)];
    await zk.addAuth('digest', 'bob:pässword');
    await zk.multi().create('/a', '').create('/a/open', 'o').create('/a/masked', 'm').commit();
    await zk.multi().create('/a/own', 's', { acl: own }).create('/a/own/name', 'n').commit();
    await expect(eventsOf(urls, '/a/own')).rejects.toMatchObject({ code: 'NoAuth' });
    const after = await positionOf(scene);
    await zk.set('/a/own', 't');
    for (const path of ['/a/own/name', '/a/own', '/a/open']) await zk.delete(path);
    const made = 'create /a, create /a/open o, create /a/masked withheld';
    const deleted = ['delete /a/own', 'delete /a/open'];
    expect(await changeLines(urls, '/a')).toEqual([
      made,
      'create /a/own withheld',
      'setData /a/own withheld',
      ...deleted,
    ]);
    expect(await changeLines(urls, '/a', { authorization })).toEqual([
      made,
      'create /a/own s, create /a/own/name n',
      'setData /a/own t',
      'delete /a/own/name',
      ...deleted,
    ]);
    await zk.create('/a/own', 'open now');
    expect(await changeLines(urls, '/a', { after })).toEqual([
      'setData /a/own withheld',
      ...deleted,
      'create /a/own open now',
    ]);
  });

  it('needs no permission above its path, sees no value from before a grant, and is stopped by a revocation', async () => {
    const scene = await Scene.begin();
    const zk = scene.client;
    await zk.addAuth('digest', 'bob:pässword');
    for (const path of ['/', '/value']) await zk.setAcl(path, own);
    const after = await positionOf(scene);
    await scene.set('secret');
    await zk.setAcl('/value', 'open');
    const granted = await positionOf(scene);
    await scene.set('public');
    expect(await changeLines(urlsOf(scene), '/value', { after })).toEqual(['setAcl /value', 'setData /value public']);
    expect(await changeLines(urlsOf(scene), '/value', { after: granted })).toEqual(['setData /value public']);
    const following = changes(urlsOf(scene), '/value');
    await following.next();
    await zk.setAcl('/value', own);
    await expect(following.next()).rejects.toMatchObject({ code: 'NoAuth' });
  });

  it('sees only what the access rules allow', async () => {
    const scene = await Scene.begin();
    const zk = scene.client;
    await zk.addAuth('digest', 'bob:pässword');
    const after = await positionOf(scene);
    const member = `digest:bob:${createHash('sha1').update('bob:pässword').digest('base64')}`;
    const roles = {
      admin: { members: [member], rules: { '/': 'cdrwa', '/value': 'cdrwa', '/value/closed': 'cdrwa' } },
      all: { members: ['world'], rules: { '/value': 'r', '/value/closed': '' } },
    };
    await zk.create('/zookeeper/access', JSON.stringify({ enabled: true, roles }));
    await zk.multi().create('/value/open', 'o').create('/value/closed', 's').create('/value/closed/name', '').commit();
    expect(await changeLines(urlsOf(scene), '/value', { after })).toEqual([
      'reset access',
      'create /value/open o, create /value/closed withheld',
    ]);
    expect(await cli(scene, 'oldest', '/value/closed')).toMatchObject(failing(4, 'may not read /value/closed'));
  });

  it('that stalls makes the server stop reading the log, and then misses nothing', async () => {
    const scene = await Scene.begin({ forceSync: 'no' });
    for (let i = 0; i < 60; i++) await scene.set('x'.repeat(600_000));
    const pagesRead = vi.spyOn(Pages.prototype, 'after');
    onTestFinished(() => pagesRead.mockRestore());
    const stalled = changes(urlsOf(scene), '/', { after: 'oldest', follow: false });
    await stalled.next();
    await eventsOf(urlsOf(scene), '/quiet');
    expect(pagesRead.mock.calls.length).toBeLessThan(60 + 40);
    let count = 0;
    for await (const { type } of stalled) if (type === 'txn') count++;
    expect(count).toBe(61);
  });

  it('has up to 24 streams, and frees one by aborting it', async () => {
    const scene = await Scene.begin();
    const ended = new AbortController();
    const streams = Array.from({ length: 24 }, () => changes(urlsOf(scene), '/', { signal: ended.signal }));
    await Promise.all(streams.map((stream) => stream.next()));
    await expect(positionOf(scene)).rejects.toThrow('24 change streams open');
    ended.abort();
    expect((await streams[0].next()).done).toBe(true);
    await eventually(() => positionOf(scene));
  });

  it('is told about a wrong address, path or option', async () => {
    const scene = await Scene.begin({ 'console.mode': 'off' });
    const [port] = await freePorts(1);
    await expect(eventsOf([...urlsOf(scene), `http://127.0.0.1:${port}`], '/')).rejects.toThrow(
      /console\.mode[^]*ECONNREFUSED/,
    );
    expect(() => changes(scene.admin, '/')).toThrow('URLs of AdminServers');
    expect(() => changes(urlsOf(scene), 'a')).toThrow('path of changes is invalid');
    expect(() => changes(urlsOf(scene), '/', { folow: false } as never)).toThrow('did you mean "follow"');
  });
});
