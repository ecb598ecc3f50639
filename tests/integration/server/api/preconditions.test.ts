// If-Match and If-None-Match on every route that has an ETag.

import { connect } from '@corral/client';
import { describe, expect, it } from 'vitest';
import { bothBackends } from './backends.ts';
import { apiServer } from './http.ts';
import { asSuper, superDigest } from './operations.ts';

const aclWith = (perms: string) => [{ scheme: 'world', id: 'anyone', perms }];

describe.each(await bothBackends())('$backend', ({ server, http, isLocal }) => {
  const create = async (path: string, perms = 'cdrwa'): Promise<string> =>
    (await http.send('POST /node', { query: { path }, body: { acl: aclWith(perms) } })).headers.etag!.slice(1, -1);
  let nodes = 0;

  describe.each([
    ['GET', 'node', undefined],
    ['GET', 'acl', undefined],
    ['PUT', 'node', '{"data":"new"}'],
    ['PUT', 'acl', JSON.stringify({ acl: aclWith('r') })],
    ['DELETE', 'node', undefined],
  ])('%s /%s of a node that was deleted and created again', (method, route, body) => {
    const unchanged = method === 'GET' ? 304 : 412;
    it.each([
      ['if-match', ['"NEW"', 'NEW', 'W/"NEW"', '"OLD", "a,b" ,"NEW"', '*', '"0"', '0', 'W/"0"', '-1', '"7", "0"'], 200],
      ['if-match', ['"OLD"', '"1"', '"x"', '""', '"*"', '"4294967295"', '"OLD", "1"'], 412],
      ['if-none-match', ['"OLD"', '"x"'], 200],
      ['if-none-match', ['*', 'W/"NEW"', '"OLD", "NEW"'], unchanged],
    ])('%s: %j gets %i', async (header, values, status) => {
      for (const value of values) {
        const query = { path: `/n${nodes++}` };
        const old = await create(query.path);
        await http.call('DELETE /node', { query });
        const client = http.with({ [header]: value.replace('OLD', old).replace('NEW', await create(query.path)) });
        expect((await client.raw(method, `/api/v1/${route}?path=${query.path}`, body)).status, value).toBe(status);
        if (status === 412)
          expect((await http.call('GET /node', { query })).stat).toMatchObject({ version: 0, aversion: 0 });
      }
    });
  });

  it.runIf(isLocal)('a precondition needs no read permission, and does not hide other errors', async () => {
    const put = async (path: string, tag: string): Promise<number> =>
      (await http.with({ 'if-match': `"${tag}"` }).send('PUT /node', { query: { path }, body: { data: '' } })).status;
    const tag = await create('/write-only', 'w');
    await create('/read-only', 'r');
    const racing = await Promise.all([1, 2, 3].map(() => put('/write-only', tag)));
    expect(racing.sort((a, b) => a - b)).toEqual([200, 412, 412]);
    expect([await put('/read-only', tag), await put('/missing', tag)]).toEqual([403, 404]);
  });

  it('If-Match never writes to a node that replaces the tagged one at the same time', async () => {
    await using other = await connect(`127.0.0.1:${server.server.port}`);
    for (let round = 0; round < 30; round++) {
      const path = `/replaced${round}`;
      const tagged = http.with({ 'if-match': `"${await create(path)}"` });
      await Promise.all([
        tagged.send('PUT /node', { query: { path }, body: { data: 'stale' } }),
        other.multi().delete(path).create(path, '').commit(),
      ]);
      expect(await other.exists(path)).toMatchObject({ version: 0 });
    }
  });

  it('a concurrent write does not fail a precondition that still holds', async () => {
    await create('/busy');
    const put = () =>
      http.with({ 'if-none-match': '"x"' }).send('PUT /node', { query: { path: '/busy' }, body: { data: '' } });
    expect(await Promise.all([put(), put(), put()])).toMatchObject([{ status: 200 }, { status: 200 }, { status: 200 }]);
  });

  it.each([
    ['if-none-match', '*', 412, 201],
    ['if-none-match', '"TAG"', 412, 201],
    ['if-none-match', '"x"', 409, 201],
    ['if-match', '*', 409, 412],
    ['if-match', '"TAG"', 409, 412],
    ['if-match', '"x"', 412, 412],
  ])('POST /node with %s: %s gets %i if the node exists, else %i', async (header, value, ifPresent, ifAbsent) => {
    const path = `/n${nodes++}`;
    const client = http.with({ [header]: value.replace('TAG', await create(path)) });
    const post = async (to: string, body = '{}') => (await client.raw('POST', `/api/v1/node?path=${to}`, body)).status;
    expect(await post(path)).toBe(ifPresent);
    expect(await post(`${path}/new`)).toBe(ifAbsent);
    expect(await post(path, '{"mode":"persistentSequential"}')).toBe(ifAbsent);
    expect((await http.call('GET /node', { query: { path } })).stat.numChildren).toBe(ifAbsent === 201 ? 1 : 0);
  });

  it('HEAD returns the ETag, and starts no stream or snapshot', async () => {
    const tag = await create('/head');
    expect(await http.raw('HEAD', '/api/v1/node?path=/head')).toMatchObject({
      status: 200,
      headers: { etag: `"${tag}"` },
    });
    expect((await http.with({ 'if-none-match': '*' }).raw('HEAD', '/api/v1/node?path=/head')).status).toBe(304);
    for (const route of ['events', 'storage/backup']) {
      expect((await http.raw('HEAD', `/api/v1/${route}`)).status).toBe(405);
      expect(await http.raw('OPTIONS', `/api/v1/${route}`)).toMatchObject({
        status: 200,
        headers: { allow: 'GET, OPTIONS' },
      });
    }
  });
});

it('the first change of the ACL of /zookeeper/config takes its tag, although that has version -1', async () => {
  await using server = await apiServer(superDigest);
  const query = { path: '/zookeeper/config' };
  const http = asSuper(server.http);
  const { etag } = (await http.send('GET /acl', { query })).headers;
  expect(etag).toMatch(/^"-1-/);
  const put = () => http.with({ 'if-match': etag }).send('PUT /acl', { query, body: { acl: aclWith('rw') } });
  expect([(await put()).status, (await put()).status]).toEqual([200, 412]);
});
