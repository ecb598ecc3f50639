// One access policy for past values, whichever route or admin command asks.

import { createHash } from 'node:crypto';
import { perms } from '@corral/client';
import { usersFileLine } from '@corral/security';
import { tunnelTo } from '../../../harness/scoped.ts';
import { randomOf } from '../../../../packages/core/src/testing/random-history.ts';
import { expect, it } from 'vitest';
import { Scene } from '../../cli/backups.ts';
import { fileWith } from '../security/fixtures.ts';
import { changeLines } from './change-lines.ts';
import { HttpClient, apiServer } from './http.ts';
import { superDigest } from './operations.ts';

const own = [{ scheme: 'digest', id: `ann:${createHash('sha1').update('ann:pw').digest('base64')}`, perms: perms.all }];
const valuesIn = (answer: unknown): string[] => [...new Set(JSON.stringify(answer).match(/value-\d+/g))].sort();

/** Follows the cursor, because a page also ends at a deadline. */
async function revisionsOf(http: HttpClient, path: string, cursor?: string): Promise<unknown[]> {
  const { revisions, next } = await http.call('GET /history', { query: { path, limit: 200, cursor } });
  return next === null ? revisions : [...revisions, ...(await revisionsOf(http, path, next))];
}

it.each([1, 2, 3])(
  'shows the values that a model allows, in every route and from any start (seed %i)',
  async (seed) => {
    const random = randomOf(seed);
    const scene = await Scene.begin({ snapCount: 40 });
    const paths = ['/a', '/a/b', '/a/b/c', '/a/d', '/e'];
    const isOpen = new Map<string, boolean>();
    const closedLater = new Set<string>();
    const isReadable = (path: string): boolean =>
      paths.every((one) => !path.startsWith(one) || isOpen.get(one) !== false);
    const written: { path: string; value: string; zxid: bigint; wasReadable: boolean }[] = [];
    await scene.client.addAuth('digest', 'ann:pw');
    for (let step = 0; step < 200; step++) {
      const [zk, path, value] = [scene.client, paths[random(paths.length)], `value-${step}`];
      const [action, opens] = [random(3), random(3) > 0];
      if (path.length > 2 && !isOpen.has(path.slice(0, -2))) continue;
      if (!isOpen.has(path)) {
        await zk.create(path, '', { acl: opens ? 'open' : own });
        isOpen.set(path, opens);
      } else if (action === 0) {
        await zk.setAcl(path, opens ? 'open' : own);
        closedLater[opens ? 'delete' : 'add'](path);
        isOpen.set(path, opens);
      } else if (action === 1 && ![...isOpen.keys()].some((one) => one.startsWith(`${path}/`))) {
        await zk.delete(path);
        if (closedLater.delete(path)) for (const one of written) one.wasReadable &&= !one.path.startsWith(path);
        isOpen.delete(path);
        continue;
      }
      written.push({ path, value, zxid: (await zk.set(path, value)).mzxid, wasReadable: isReadable(path) });
      // A value that stayed would be published by the next setAcl.
      await zk.set(path, '');
    }
    written.push({ path: '/value', value: 'value-200', zxid: BigInt(await scene.set('value-200')), wasReadable: true });
    await scene.stop();
    await scene.start();
    const urls = scene.server!.adminUrls;
    const http = new HttpClient(urls[0]);
    const allowed = written.filter(({ path, wasReadable }) => wasReadable && isReadable(path));
    const expected = (after = 0n): string[] =>
      valuesIn(allowed.filter(({ zxid }) => zxid > after).map(({ value }) => value));
    for (const order of ['newest', 'oldest'] as const)
      expect(valuesIn(await http.call('GET /txns', { query: { order, limit: 500 } }))).toEqual(expected());
    const revisions = [...paths, '/value'].map((path) => revisionsOf(http, path));
    expect(valuesIn(await Promise.all(revisions))).toEqual(expected());
    for (const { zxid } of written.filter((_, at) => at % 20 === 0)) {
      const lines = await changeLines(urls, '/', { after: `0x${zxid.toString(16)}` });
      expect(lines).not.toContain('reset access');
      expect(valuesIn(lines)).toEqual(expected(zxid));
    }
    expect(valuesIn(await changeLines(urls, '/', { authorization: 'digest ann:pw' }))).toHaveLength(written.length);
  },
);

it.each(['delete', 'recreate', 'close'])('reveals no protected value or name after a %s', async (end) => {
  const scene = await Scene.begin();
  const zk = scene.client;
  await zk.addAuth('digest', 'ann:pw');
  await zk.create('/app/folder/value-1', '', { parents: 'persistent' });
  await zk.create('/app/reopened', 'value-2');
  await zk.create('/app/key', 'value-3', { mode: end === 'close' ? 'ephemeral' : 'persistent' });
  const at = await scene.set('');
  for (const name of ['folder', 'reopened', 'key']) await zk.setAcl(`/app/${name}`, own);
  await zk.setAcl('/app/reopened', 'open');
  for (const name of ['folder', 'reopened']) await zk.deleteTree(`/app/${name}`);
  await (end === 'close' ? zk.close() : zk.delete('/app/key'));
  if (end === 'recreate') await zk.create('/app/key').then(() => zk.setAcl('/app/key', 'open'));
  const urls = scene.server!.adminUrls;
  const http = new HttpClient(urls[0]);
  const history = await http.call('GET /history', { query: { path: '/app', recursive: true } });
  for (const answer of [history, await http.call('GET /txns', {}), await changeLines(urls, '/')])
    expect(valuesIn(answer)).toEqual(['value-2']);
  expect((await http.raw('GET', `/api/v1/history/restore?path=/app&recursive=true&at=${at}`)).status).toBe(403);
});

it('does not reset a stream for more hidden nodes than it can track', async () => {
  const scene = await Scene.begin();
  const zk = scene.client;
  await zk.addAuth('digest', 'ann:pw');
  await zk.create('/vault', '', { acl: own });
  for (let i = 0; i < 10; i++) await zk.create(`/vault/${String(i).repeat(500_000)}`, '', { acl: own });
  await zk.multi().create('/job', '').create('/job/state', 's').delete('/job/state').delete('/job').commit();
  expect((await changeLines(scene.server!.adminUrls, '/')).slice(1)).toEqual([
    'create /vault withheld',
    'create /job, create /job/state s, delete /job/state, delete /job',
  ]);
});

const changesUrl = '/api/v1/changes?follow=false';
const commands = ['txn_log', 'stored_snapshots', 'snapshot'].map((name) => `/commands/${name}`);
const underAcls = ['/api/v1/txns', '/api/v1/history?path=/', changesUrl];
const everyWay = [...commands, ...underAcls];
const unlimited = { 'admin.rateLimiterIntervalInMS': 0 };

async function served(http: HttpClient, authorization: string): Promise<string[]> {
  const urls: string[] = [];
  for (const url of everyWay) if ((await http.with({ authorization }).raw('GET', url)).status === 200) urls.push(url);
  return urls;
}

it('takes no right from a caller that logs in', async () => {
  await using server = await apiServer(unlimited);
  for (const login of ['ip', 'digest ann:pw']) {
    expect(await served(server.owner, login)).toEqual(everyWay);
    expect(await served(server.http, login)).toEqual(underAcls);
  }
});

it('makes no administrator of a login and an address that each lack a permission on the root', async () => {
  await using server = await apiServer(unlimited);
  const acl = [
    { scheme: 'world', id: 'anyone', perms: 'r' },
    { ...own[0], perms: 'cdwa' },
  ];
  await server.http.call('PUT /acl', { query: { path: '/' }, body: { acl } });
  expect(await served(server.http, 'digest ann:pw')).not.toContain('/commands/txn_log');
});

it('shows nothing without the login that the server requires', async () => {
  const users = fileWith(usersFileLine({ username: 'carol', password: 'pw' }));
  const settings = { ...unlimited, ...superDigest, sessionRequireClientSASLAuth: true, 'sasl.usersFile': users };
  await using server = await apiServer(settings);
  const { http } = server;
  expect(await served(http, 'sasl carol:pw')).toEqual(underAcls);
  expect(await served(http, 'digest super:x')).toEqual(commands);
  for (const login of ['ip', 'digest ann:pw', 'sasl carol:wrong']) expect(await served(http, login)).toEqual([]);
  expect((await http.with({ authorization: 'ip' }).raw('GET', '/commands/stat_reset')).status).toBe(200);
});

it('serves no route to another machine without TLS, even for the superuser', async () => {
  const settings = { ...unlimited, ...superDigest, 'console.users': `admin digest:${own[0].id}` };
  await using server = await apiServer({ ...settings, 'admin.trustLoopback': false });
  expect(await served(server.http, 'digest super:x')).toEqual(commands);
  for (const login of ['ip', 'digest ann:pw']) expect(await served(server.http, login)).toEqual([]);
});

it('lets the CLI read the past through a tunnel with the SASL login of the superuser', async () => {
  const scene = await Scene.begin();
  const users = fileWith(usersFileLine({ username: 'carol', password: 'pässword' }));
  await scene.stop();
  const sasl = { sessionRequireClientSASLAuth: true, 'sasl.usersFile': users, superUser: 'carol' };
  await scene.startServer({ ...unlimited, ...sasl });
  const where = ['--admin', await tunnelTo(scene.admin), '-s', `127.0.0.1:${scene.server!.port}`];
  for (const command of [
    ['history', '/value'],
    ['backup', 'run', scene.location],
    ['snapshot', 'save', `${users}.copy`],
  ]) {
    expect(await scene.corral([...command, ...where])).toMatchObject({ code: 4 });
    expect(await scene.corral([...command, ...where, '--auth', 'sasl:carol:pässword'])).toMatchObject({ code: 0 });
  }
});
