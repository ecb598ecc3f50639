// The files of the console.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { buildAdminApp } from '../../../../packages/admin/src/commands/admin-server.ts';
import { fakeStatus } from '../../../../packages/member/src/status/testing/fake-status.ts';
import { channelOf } from '../../../../packages/admin/src/api/web/channel.ts';
import { serveUi } from '../../../../packages/admin/src/api/web/ui.ts';
import { suiteDir } from '../../../harness/scoped.ts';

const dir = suiteDir();
mkdirSync(join(dir, 'ui/assets'), { recursive: true });
for (const name of ['secret.txt', 'ui/index.html', 'ui/assets/a-1.js', 'ui/assets/a-1.js.br', 'ui/assets/a-1.js.gz'])
  writeFileSync(join(dir, name), name);

async function get(url: string, headers: Record<string, string> = {}, directory = 'ui/') {
  const facts = fakeStatus();
  const extend = (scope: Parameters<typeof serveUi>[0]): void =>
    serveUi(scope, (request) => channelOf(request, facts.config), pathToFileURL(join(dir, directory)));
  await using app = await buildAdminApp(facts, { extend });
  return await app.inject({ url, headers });
}

it('a browser is led from the start page to the console, and every view is the same page', async () => {
  expect((await get('/', { accept: 'text/html' })).headers.location).toBe('./ui/');
  const link = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' };
  expect(await get('/ui/tree/app/config.json', link)).toMatchObject({
    body: 'ui/index.html',
    headers: { 'cache-control': 'no-cache', 'content-security-policy': expect.stringContaining("default-src 'self'") },
  });
});

it.each([
  ['gzip, deflate, br', 'br', '.br'],
  ['br;q=0, gzip', 'gzip', '.gz'],
  ['', undefined, ''],
])(
  'a browser that accepts "%s" gets that copy of an asset, cached as immutable',
  async (accepted, encoding, suffix) => {
    const { body, headers } = await get('/ui/assets/a-1.js', { 'accept-encoding': accepted });
    expect([body, headers['content-encoding']]).toEqual([`ui/assets/a-1.js${suffix}`, encoding]);
    expect(headers['cache-control']).toContain('immutable');
  },
);

it('no URL escapes the directory', async () => {
  for (const path of [
    '..%2Fsecret.txt',
    'assets%2F..%2F..%2Fsecret.txt',
    `${dir}/secret.txt`,
    `file:${dir}/secret.txt`,
  ])
    expect((await get(`/ui/${path}`)).body).not.toContain('secret');
  expect((await get('/ui/assets/old.js')).statusCode).toBe(404);
});

it('a console that is not built says how to build it', async () => {
  expect(await get('/ui/', {}, 'missing/')).toMatchObject({
    statusCode: 503,
    body: expect.stringContaining('npm run build'),
  });
});
