// A copy is either exact or fails: nested subtrees, ephemeral nodes, edited files and out-of-range numbers.

import { chmod, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { describe, expect, it } from 'vitest';
import { suiteDir } from '../../../harness/scoped.ts';
import { corralBesideServer, withAdmin } from '../corral.ts';
import { writeAtomically } from '../../../../packages/cli/src/lib/atomic-file.ts';

const corral = corralBesideServer({ ...withAdmin, extendedTypesEnabled: true });
const directory = suiteDir();

const refused = (words: string) => ({ code: 2, err: expect.stringContaining(words) as string });
const inFile = (...nodes: readonly object[]) => ({ files: { file: JSON.stringify({ corral: 1, root: '/', nodes }) } });

describe('nested subtrees', () => {
  it('cannot be synchronized, under any address of the server', async () => {
    await corral(['create', '-p', '/whole/part/leaf', 'data']);
    await corral(['create', '/whole/other', 'data']);
    const { port } = corral;
    const lines = [
      ['/whole', '/whole/copy'],
      ['/whole/part', '/whole'],
      ['/', '/whole/copy'],
      [`localhost:${port}/whole`, `127.0.0.1:${port}/whole/copy`],
      [`localhost:${port}/whole/part`, '/whole'],
      [`127.0.0.1:${port}/whole`, '/part', '-s', `localhost:${port}/whole`],
      ['/', `127.0.0.1:${port}/whole`, '-s', `localhost:${port}/whole/part`],
      ['/whole', '/whole/copy', '--watch'],
    ];
    for (const line of lines)
      expect(await corral(['sync', '-y', ...line]), line.join(' ')).toMatchObject(refused('is inside'));
    expect((await corral(['ls', '-R', '/whole'])).out).toBe('/whole/other\n/whole/part\n/whole/part/leaf\n');
  });

  it('are allowed on different servers', async () => {
    await using other = await startOther();
    await corral(['create', '-p', '/app/config', 'data']);
    expect((await corral(['sync', '/app', `${other.connectString}/backup/app`])).code).toBe(0);
    expect((await corral(['sync', '/', `${other.connectString}/all`])).code).toBe(0);
    expect((await corral(['get', '/all/app/config', '-s', other.connectString])).out).toBe('data');
  });
});

const startOther = async () => (await import('@corral/testing')).startServer({ tcp: true, leaks: 'ignore' });

describe('ephemeral nodes', () => {
  it('are never overwritten, and never make a copy fail halfway', async () => {
    await using client = await connect(`127.0.0.1:${corral.port}`);
    await client.create('/live', '');
    await client.create('/live/own', 'theirs', { mode: 'ephemeral' });
    await client.create('/live/extra', '');
    await client.create('/live/extra/own', '', { mode: 'ephemeral' });
    await client.create('/still/a/deep', '', { parents: 'persistent' });
    await client.create('/still/own', 'ours');
    const file = inFile({ path: '/a' }, { path: '/own', data: 'ours' });
    for (const [line, around] of [
      [['sync', '/still', '/live', '-y'], {}],
      [['sync', '/still/a', '/live', '-y'], {}],
      [['import', 'file', '/live', '--on-conflict', 'overwrite'], file],
    ] as const)
      expect(await corral(line, around), line.join(' ')).toMatchObject(refused('ephemeral'));
    expect((await corral(['ls', '-R', '/live'])).out).toBe('/live/extra\n/live/extra/own\n/live/own\n');
    expect(await corral(['cp', '/still/own', '/live/own', '--overwrite'])).toMatchObject(refused('ephemeral'));
  });
});

describe('an export file', () => {
  it('preserves node lifetimes', async () => {
    await corral(['create', '/timed', '']);
    await corral(['create', '/timed/short', 'x', '-m', 'ttl', '--ttl', '1h']);
    await corral(['create', '/timed/box', 'x', '-m', 'container']);
    const { out } = await corral(['snapshot', 'save', directory, '--admin', new URL(corral.server.adminUrls[0]).host]);
    for (const format of ['json', 'yaml', 'ndjson']) {
      const text = (await corral(['export', `file:${out.trim()}#/timed`, '--as', format])).out;
      expect(text).toMatch(/"?type"?: ?"?ttl"?,?\s*"?ttl"?: ?3600000/);
      expect((await corral(['import', 'file', `/timed-${format}`], { files: { file: text } })).code).toBe(0);
      expect((await corral(['get', `/timed-${format}/short`])).out).toBe('x');
    }
  });

  it('may name children before their parents', async () => {
    expect((await corral(['import', 'file', '/order'], inFile({ path: '/a/b' }, { path: '/a', data: 'x' }))).code).toBe(
      0,
    );
    expect((await corral(['get', '/order/a'])).out).toBe('x');
  });

  it.each([
    [{ path: '/x', date: 'misspelt' }, 'date'],
    [{ path: '/x', data: 5 }, 'data must be a string'],
    [{ path: '/x', data: '!!!', encoding: 'base64' }, 'base64'],
    [{ path: '/x', data: 'é', encoding: 'latin1' }, 'encoding'],
    [{ path: '/x', type: 'ephemeral' }, 'type'],
    [{ path: '/x', type: 'ttl' }, 'ttl'],
    [{ path: '/x', ttl: 5 }, 'ttl'],
    [{ path: '/x', type: 'ttl', ttl: -5 }, 'ttl'],
    [{ path: '/x', acl: 'open' }, 'acl'],
    [{ path: '/x', acl: [] }, '"acl" is empty'],
    [{ path: '/x', acl: [{ scheme: 'world', id: 'anyone' }] }, 'perms'],
    [{ path: '/x', ctime: 'never' }, 'ctime'],
    ...[-1, 1.5, '7', 2 ** 31].map((sequence): [object, string] => [{ path: '/x', sequence }, 'sequence must be']),
    [{ path: '/fine' }, 'twice'],
    [null, 'object'],
  ])('with %j is refused as a whole', async (node, words) => {
    const around = inFile({ path: '/fine' }, node!);
    const found = await corral(['import', 'file', '/refused'], around);
    expect(found).toMatchObject(refused(words));
    expect(found.err).not.toMatch(/is not a function|Cannot read|first argument/);
    expect((await corral(['stat', '/refused'])).code).toBe(5);
  });

  it('is written atomically', async () => {
    const file = join(directory, 'kept');
    await writeFile(file, 'before');
    await chmod(file, 0o640);
    await symlink(file, join(directory, 'link'));
    await writeAtomically(join(directory, 'link'), 'after');
    expect([await readFile(file, 'utf8'), (await stat(file)).mode & 0o777]).toEqual(['after', 0o640]);
    await expect(writeAtomically('/dev/full', 'x')).rejects.toMatchObject({ code: 'ENOSPC' });
    await expect(writeAtomically(directory, 'x')).rejects.toMatchObject({ code: 'EISDIR' });
  });
});

it('sync writes the children of a node whose old and new ACL both forbid that', async () => {
  await corral(['create', '/half', '', '--acl', 'world:anyone:ra']);
  const acl = [{ scheme: 'ip', id: '192.0.2.1', perms: 'cdrwa' }];
  expect(await corral(['sync', '--acl', 'file', '/half'], inFile({ path: '', acl }, { path: '/a' }))).toMatchObject({
    code: 0,
  });
  expect([(await corral(['get', '/half/a'])).code, (await corral(['get', '/half'])).code]).toEqual([0, 4]);
});

it('a node named zookeeper below a chroot is a node like any other', async () => {
  await corral(['create', '-p', '/rooted/zookeeper/mine', 'x']);
  const { out } = await corral(['export', '/', '-s', `127.0.0.1:${corral.port}/rooted`]);
  expect(out).toContain('"/zookeeper/mine"');
});

it('out-of-range numbers are rejected, not truncated', async () => {
  await corral(['create', '/number', '']);
  for (const version of ['4294967296', '4294967295', '99999999999999999999'])
    for (const line of [
      ['rm', '/number'],
      ['set', '/number', 'x'],
    ])
      expect((await corral([...line, '--version', version])).code, version).toBe(2);
  for (const line of [
    ['quota', 'set', '/number', '--nodes', '99999999999999999999'],
    ['quota', 'set', '/number', '--bytes', '99999999999999999G'],
    ['lock', '/number', '--wait', '99999999999999h', '--', 'true'],
    ['semaphore', '/number', '-n', '99999999999999999999', '--', 'true'],
    ['queue', 'put', '/number', 'x', '--delay', '999999999h'],
  ])
    expect((await corral(line)).code, line.join(' ')).toBe(2);
  expect((await corral(['get', '/number'])).code).toBe(0);
});
