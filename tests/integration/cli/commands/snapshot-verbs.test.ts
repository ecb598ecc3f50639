// Snapshots of a running server: saved, compared with what came later, restored whole and in part.

import { mkdir, readFile, readdir, stat, symlink, truncate, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { listening, suiteDir } from '../../../harness/scoped.ts';
import { corralBesideServer, withAdmin } from '../corral.ts';
import type { Ran } from '../corral.ts';

const corral = corralBesideServer({ ...withAdmin, 'admin.rateLimiterIntervalInMS': 0, extendedTypesEnabled: true });
const directory = suiteDir();

const admin = (): string[] => ['--admin', new URL(corral.server.adminUrls[0]).host];
const save = async (): Promise<string> => (await corral(['snapshot', 'save', directory, ...admin()])).out.trim();

describe('corral snapshot', () => {
  it('saves a snapshot, and shows later changes', async () => {
    await corral(['create', '-p', '/app/config', 'on']);
    await corral(['create', '/app/gone', 'x']);
    await corral(['create', '/app/lease', 'x', '-m', 'ttl', '--ttl', '1h']);
    const before = await save();
    expect(before).toMatch(/\/snapshot\.[0-9a-f]+$/);
    await corral(['set', '/app/config', 'off']);
    await corral(['rm', '/app/gone']);
    const after = await save();
    const found = await corral(['snapshot', 'diff', before, after]);
    expect(found).toMatchObject({ code: 1, err: 'corral: 2 differences\n' });
    expect(found.out).toBe('~ /app/config\n  - "on"\n  + "off"\n- /app/gone  "x"\n');
    expect(await corral(['diff', `file:${after}#/app`, '/app'])).toEqual({ code: 0, out: '', err: '' });
    const parts = JSON.parse((await corral(['du', `file:${before}#/app`, '-o', 'json'])).out) as object[];
    expect(parts[0]).toEqual({ path: '/app', bytes: 4, nodes: 4 });
    expect(parts).toContainEqual({ path: '/app/config', bytes: 2, nodes: 1 });
    expect((await corral(['export', `file:${before}#/app/lease`])).out).toContain('"type": "ttl"');
    expect((await readdir(directory)).filter((name) => name.includes('.part'))).toEqual([]);
  });

  it('reports a missing directory and the rate limit', async () => {
    const nowhere = await corral(['snapshot', 'save', `${join(directory, 'none')}/`, ...admin()]);
    expect(nowhere).toMatchObject({ code: 2, err: expect.stringContaining('create it first') as string });
    const strict = createServer((_, response) => response.writeHead(429).end('{"error":"Rate limit exceeded"}'));
    const at = await listening(strict);
    const { err } = await corral(['snapshot', 'save', directory, '--admin', at]);
    expect(err).toContain('admin.rateLimiterIntervalInMS');
  });

  it('restores a subtree through a client, and everything through the AdminServer after confirmation', async () => {
    await corral(['create', '-p', '/shop/till', 'open']);
    const saved = await save();
    await corral(['rm', '-r', '-y', '/shop']);
    expect((await corral(['sync', `file:${saved}#/shop`, '/shop'])).code).toBe(0);
    expect((await corral(['get', '/shop/till'])).out).toBe('open');
    await corral(['set', '/shop/till', 'closed']);
    const asked = await corral(['snapshot', 'restore', saved, ...admin()]);
    expect(asked).toMatchObject({ code: 2, err: expect.stringContaining('confirm with -y') as string });
    expect((await corral(['get', '/shop/till'])).out).toBe('closed');
    expect((await corral(['snapshot', 'restore', saved, '-y', ...admin()])).out).toContain('nodes restored');
    expect((await corral(['get', '/shop/till'])).out).toBe('open');
  });

  it('restores a snapshot that is read in many pieces', async () => {
    const value = (number: number): string => String(number).repeat(700_000);
    for (const number of [1, 2, 3]) await corral(['create', '-p', `/large/${number}`, value(number)]);
    const saved = await save();
    await corral(['rm', '-r', '-y', '/large']);
    expect(await corral(['snapshot', 'restore', saved, '-y', ...admin()])).toMatchObject({ code: 0, err: '' });
    expect((await corral(['get', '/large/2'])).out === value(2)).toBe(true);
    await corral(['rm', '-r', '-y', '/large']);
  });

  it('sends no damaged file, and writes no file without a response', async () => {
    const saved = await save();
    await truncate(saved, 100);
    expect(await corral(['snapshot', 'restore', saved, '-y', ...admin()])).toMatchObject({ code: 2 });
    expect(await corral(['diff', `file:${saved}`, '/'])).toMatchObject({ code: 2 });
    const target = join(directory, 'other');
    const codes = async (...lines: string[][]): Promise<number[]> => {
      const ran: Ran[] = [];
      for (const line of lines) ran.push(await corral(['snapshot', ...line]));
      return ran.map(({ code }) => code);
    };
    expect(
      await codes(
        ['save', target, '--admin', '127.0.0.1:1'],
        ['save', target, ...admin(), '--auth', 'bogus:x'],
        ['save', '/no/such/folder/x', ...admin()],
        ['restore', target, ...admin()],
      ),
    ).toEqual([3, 4, 2, 2]);
    expect(await readdir(directory)).not.toContain('other');
  });

  it('accepts only a zxid from the response as the file name', async () => {
    await corral(['create', '/k', '\nkey of a stranger\n']);
    const genuine = await readFile(await save());
    const secret = join(directory, 'secret');
    const into = join(directory, 'into');
    await mkdir(into);
    await writeFile(secret, 'mine');
    for (const reported of [
      '/../../secret',
      '../secret',
      '0x1/../../secret',
      '0x',
      '1',
      '0x1g',
      '0x11111111111111111',
      undefined,
    ]) {
      const server = createServer((_request, response) => {
        response.writeHead(200, reported === undefined ? {} : { last_zxid: reported });
        response.end(genuine);
      });
      const at = await listening(server);
      const { code, err } = await corral(['snapshot', 'save', into, '--admin', at]);
      expect({ reported, code, err }).toMatchObject({ code: 1, err: expect.stringContaining('not a zxid') as string });
    }
    expect(await readFile(secret, 'utf8')).toBe('mine');
    expect(await readdir(into)).toEqual([]);
  });

  it('asks no second member while the first is up and still writes its snapshot', async () => {
    const slow = createServer(({ url }, response) => void (url!.endsWith('ruok') && response.end('{"error":null}')));
    const both = `${await listening(slow)},${admin()[1]}`;
    const { code, err } = await corral(['snapshot', 'save', directory, '--admin', both, '--timeout', '3s']);
    expect([code, err]).toEqual([3, expect.stringContaining('raise --timeout')]);
  });

  it('replaces no existing file, link or directory without --force', async () => {
    await corral(['create', '/once-more']);
    const saved = await save();
    expect(await save()).toBe(saved);
    const link = join(directory, 'link');
    await symlink(join(directory, 'nowhere'), link);
    await writeFile(saved, 'mine');
    for (const target of [directory, saved, link]) {
      const { code, err } = await corral(['snapshot', 'save', target, ...admin()]);
      expect({ target, code, err }).toMatchObject({ code: 2, err: expect.stringContaining('--force') as string });
    }
    expect(await readFile(saved, 'utf8')).toBe('mine');
    expect((await corral(['snapshot', 'save', saved, '--force', ...admin()])).code).toBe(0);
    expect((await corral(['snapshot', 'inspect', saved])).code).toBe(0);
    expect((await stat(saved)).mode & 0o777).toBe(0o600);
    expect((await readdir(directory)).filter((name) => name.includes('.part'))).toEqual([]);
  });
});
