// Single nodes over HTTP, and requests that are malformed or too large.

import { describe, expect, it, vi } from 'vitest';
import { Pace } from '@corral/member';
import { openAcl } from '../wire.ts';
import { bothBackends } from './backends.ts';
import { apiServer, problemIn } from './http.ts';
import { superDigest } from './operations.ts';

const both = await bothBackends({ extendedTypesEnabled: true, 'console.mask': '/secrets/**, *.key' });
const [{ server, http }] = both;

const annId = 'ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=';
const at = (path: string): { query: { path: string } } => ({ query: { path } });

describe('a huge ACL', () => {
  it('is read in slices, and arrives whole', async () => {
    const ids = Array.from({ length: 10_000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
    const acl = [...openAcl, ...ids.map((id) => ({ perms: 1, id: { scheme: 'ip', id } }))];
    await (await server.wire()).call('create', { path: '/guarded', data: null, acl, flags: 0 });
    using slices = vi.spyOn(Pace.prototype, 'beginSlice');
    const answer = await http.call('GET /acl', at('/guarded'));
    expect(answer.acl.map(({ id }) => id)).toEqual(['anyone', ...ids]);
    expect(answer.stat).toMatchObject({ aversion: 0 });
    expect(slices.mock.calls.length).toBeGreaterThan(1);
  });
});

describe.each(both)('a refused write, $backend', ({ http }) => {
  it('names the duplicate key of access rules', async () => {
    const body = { data: '{"enabled":true,"enabled":false,"roles":{}}' };
    expect((await http.problem('PUT /node', { ...at('/zookeeper/access'), body })).detail).toContain('appears twice');
  });

  it('names the missing parent', async () => {
    const { detail } = await http.problem('POST /node', { ...at('/no/child'), body: {} });
    expect(detail).toBe('the parent /no does not exist');
  });
});

describe.each(both)('an ACL, $backend', ({ http, isLocal }) => {
  it.each([
    ['r', 'ann:x'],
    ['a', annId],
  ])('shows a caller with the permission %s the user as %s, as getACL does', async (perms, shown) => {
    const ann = { scheme: 'digest', id: annId, perms: 'cdrwa' };
    const acl = [ann, { scheme: 'world', id: 'anyone', perms }];
    await http.call('POST /node', { ...at(`/hash-${perms}`), body: { acl } });
    expect((await http.call('GET /acl', at(`/hash-${perms}`))).acl).toEqual([{ ...ann, id: shown }, acl[1]]);
  });

  it.each([
    ['a password in place of the only admin hash', 'ann:secret', 'cdrwa', 'valid digest hash'],
    ['a masked hash', 'ann:x', 'r', 'masked hash'],
  ])('is refused with %s, by every route that takes one', async (_, id, perms, detail) => {
    const acl = [{ scheme: 'digest', id, perms }];
    await http.call('POST /node', { ...at(`/locks-${perms}`), body: {} });
    const problems = [
      await http.problem('PUT /acl', { ...at(`/locks-${perms}`), body: { acl } }),
      await http.problem('POST /node', { ...at('/locked'), body: { acl } }),
      await http.problem('POST /multi', { body: { ops: [{ op: 'create', path: '/locked', acl }] } }),
    ];
    for (const problem of problems) expect(problem.detail).toContain(detail);
    expect((await http.call('GET /acl', at(`/locks-${perms}`))).stat.aversion).toBe(0);
    expect((await http.problem('GET /node', at('/locked'))).code).toBe('NoNode');
  });

  it.runIf(isLocal)('is hidden by access rules, without revealing whether the node exists', async () => {
    await using own = await apiServer(superDigest);
    const owner = await own.wire();
    await owner.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:x') });
    for (const path of ['/closed', '/managed']) await owner.create(path, '');
    const roles = { all: { members: ['world'], rules: { '/': 'r', '/closed': '', '/managed': 'a' } } };
    expect((await owner.create('/zookeeper/access', JSON.stringify({ enabled: true, roles }))).err).toBe(0);
    const statusAt = async (path: string): Promise<number> => (await own.http.send('GET /acl', at(path))).status;
    const paths = ['/closed', '/closed/missing', '/zookeeper/access', '/managed', '/missing'];
    expect(await Promise.all(paths.map(statusAt))).toEqual([403, 403, 403, 200, 404]);
  });
});

describe.each(both)('a node, $backend', ({ server, http, isLocal }) => {
  it('is created, read, changed and deleted, and its ETag starts with the version', async () => {
    const created = await http.send('POST /node', { ...at('/a'), body: { data: '你好' } });
    expect([created.status, created.headers.etag]).toEqual([201, expect.stringMatching(/^"0-0x[0-9a-f]+"$/)]);
    const set = await http.call('PUT /node', { ...at('/a'), body: { data: 'two' }, ifMatch: 0 });
    expect(set.stat).toMatchObject({ version: 1, mzxid: set.zxid, ephemeralOwner: null });
    expect(await http.call('GET /node', at('/a'))).toMatchObject({ data: 'two', encoding: 'utf8', stat: set.stat });
    await http.call('DELETE /node', { ...at('/a'), ifMatch: 1 });
    expect(await http.problem('GET /node', at('/a'))).toMatchObject({ status: 404, code: 'NoNode', zkCode: -101 });
  });

  it('is not overwritten by a writer with an old version, which gets the current value', async () => {
    await http.call('POST /node', { ...at('/cas'), body: {} });
    const writes = ['x', 'y', 'z'].map((data) => http.send('PUT /node', { ...at('/cas'), body: { data }, ifMatch: 0 }));
    const losers = (await Promise.all(writes)).filter(({ status }) => status !== 200).map(problemIn);
    const conflict = { status: 412, code: 'BadVersion', current: await http.call('GET /node', at('/cas')) };
    expect(losers).toMatchObject([conflict, conflict]);
    expect(await http.problem('DELETE /node', { ...at('/cas'), ifMatch: 0 })).toMatchObject(conflict);
    const acl = [{ scheme: 'world', id: 'anyone', perms: 'ra' }];
    await http.call('PUT /acl', { ...at('/cas'), body: { acl }, ifMatch: 0 });
    expect(await http.problem('PUT /acl', { ...at('/cas'), body: { acl }, ifMatch: 0 })).toMatchObject({
      currentAcl: { acl, stat: { aversion: 1 } },
    });
  });

  it.each([
    [null, 'utf8'],
    ['', 'utf8'],
    ['\ufeffwith a byte order mark', 'utf8'],
    ['/wD+', 'base64'],
    ['AAAA', 'base64'],
  ] as const)('keeps the data %j as it is', async (data, encoding) => {
    const body = { data, encoding, mode: 'persistentSequential' } as const;
    const { path } = await http.call('POST /node', { ...at('/kept-'), body });
    expect(await http.call('GET /node', at(path))).toMatchObject({ data, encoding });
  });

  it('keeps a long text whose characters straddle the pieces of the answer', async () => {
    const data = `"${'😀",\\'.repeat(100_000)}`;
    await http.call('POST /node', { ...at('/long'), body: { data } });
    const { current } = await http.problem('DELETE /node', { ...at('/long'), ifMatch: 1 });
    expect([(await http.call('GET /node', at('/long'))).data === data, current?.data === data]).toEqual([true, true]);
  });

  it.runIf(isLocal)('reports its kind', async () => {
    const wire = await server.wire();
    await wire.call('create', { path: '/e', data: null, acl: openAcl, flags: 1 });
    await http.call('POST /node', { ...at('/c'), body: { mode: 'container' } });
    await http.call('POST /node', { ...at('/t'), body: { mode: 'ttl', ttlMs: 9_000_000 } });
    expect(await Promise.all(['/e', '/c', '/t'].map((path) => http.call('GET /node', at(path))))).toMatchObject([
      { kind: 'ephemeral', stat: { ephemeralOwner: `0x${wire.sessionId.toString(16)}` } },
      { kind: 'container' },
      { kind: 'ttl', ttlMs: 9_000_000 },
    ]);
  });

  it.runIf(isLocal)('hides masked data in every answer', async () => {
    for (const path of ['/secrets', '/secrets/db', '/tls.key'])
      await http.call('POST /node', { ...at(path), body: { data: 'hunter2' } });
    const answers = await Promise.all([
      http.send('GET /node', at('/secrets')),
      http.send('GET /node', at('/tls.key')),
      http.send('PUT /node', { ...at('/secrets/db'), body: { data: '' }, ifMatch: 7 }),
      http.send('GET /tree', { query: { path: '/secrets', include: 'data' } }),
    ]);
    for (const { text } of answers) expect(text).toContain('"data":null,"encoding":"utf8","masked":true');
    expect((await http.call('GET /search', { query: { contains: 'hunter' } })).matches).toEqual([]);
  });
});

describe.each(both)('a multi, $backend', ({ http }) => {
  it('does all of its operations or none, and names the one that failed', async () => {
    const ops = [
      { op: 'create', path: '/m' },
      { op: 'create', path: '/m/', mode: 'persistentSequential' },
      { op: 'set', path: '/m', data: 'x' },
    ] as const;
    const failed = await http.problem('POST /multi', {
      body: { ops: [...ops, { op: 'check', path: '/m', version: 0 }] },
    });
    expect(failed).toMatchObject({ code: 'BadVersion', index: 3, path: '/m' });
    const { results } = await http.call('POST /multi', { body: { ops: [...ops] } });
    expect(results).toMatchObject([
      { path: '/m' },
      { path: '/m/0000000000' },
      { stat: { version: 1, numChildren: 1 } },
    ]);
  });
});

describe.each(both)('bad input, $backend', ({ server, isLocal }) => {
  const http = isLocal ? server.owner : server.http;
  const node = '/api/v1/node?path=/bad';
  it.each([
    ['GET', '/api/v1/node', undefined, 400, 'query.path'],
    ['GET', '/api/v1/node?path=a', undefined, 400, 'must start with /'],
    ['GET', '/api/v1/node?path=/a/../b', undefined, 400, 'relative'],
    ['GET', '/api/v1/node?path=/%00', undefined, 400, 'U+0000'],
    ['GET', '/api/v1/node?path=/%ff', undefined, 400, 'U+fffd'],
    ['GET', '/api/v1/node?path=/&path=/a', undefined, 400, 'given twice'],
    ['GET', '/api/v1/node?path=/&__proto__=1', undefined, 400, 'unknown parameter; expected path, encoding'],
    ['GET', '/api/v1/tree?path=/&limit=1001', undefined, 400, 'query.limit'],
    ['GET', '/api/v1/tree?path=/&limit=ten', undefined, 400, 'expected number'],
    ['GET', '/api/v1/tree?path=/&cursor=nonsense', undefined, 400, 'query.cursor'],
    ['GET', '/api/v1/search?cursor=WyJhIiwtMV0', undefined, 400, 'query.cursor'],
    ['GET', '/api/v1/search?cursor=WyJhIiwxXQ', undefined, 409, 'search again'],
    ['GET', '/api/v1/search?regex=(', undefined, 400, 'query.regex'],
    ['GET', '/api/v1/search?regex=((abc){30}){30}', undefined, 400, 'too large'],
    ['GET', '/api/v1/events?topics=constructor', undefined, 400, 'expected some of'],
    ['GET', '/api/v1/events?topics=tree', undefined, 400, 'tree:/a/path'],
    ['GET', '/api/v1/nothing', undefined, 404, 'openapi.json'],
    ['GET', '/api/v1/%zz', undefined, 400, 'URL is malformed'],
    ['PATCH', node, '{}', 405, 'GET, POST, PUT, DELETE'],
    ['POST', node, undefined, 400, 'body'],
    ['POST', node, '{"data":', 400, 'not JSON'],
    ['POST', node, Uint8Array.of(34, 255, 34), 400, 'not UTF-8'],
    ['POST', isLocal ? '/api/v1/config' : node, '{"values":{"__proto__":"1"}}', 400, '__proto__'],
    ['POST', node, '{"data":1}', 400, 'body.data'],
    ['POST', node, '{"date":"x"}', 400, 'date'],
    ['POST', node, '{"data":"\\ud800"}', 400, 'surrogates'],
    ['POST', node, '{"data":"a b","encoding":"base64"}', 400, 'base64'],
    ['POST', node, '{"mode":"ephemeral"}', 400, 'body.mode'],
    ['POST', node, '{"ttlMs":5}', 400, 'ttlMs'],
    ['POST', node, '{"acl":[{"scheme":"no","id":"","perms":"r"}]}', 400, 'unknown scheme'],
    ['POST', '/api/v1/sync', '{"path":"/"}', 400, 'takes no body'],
  ])('%s %s with %s is a problem', async (method, path, body, status, detail) => {
    expect(problemIn(await http.raw(method, path, body))).toMatchObject({
      status,
      detail: expect.stringContaining(detail),
    });
  });

  it('is refused for a version that cannot be compared, and for a form', async () => {
    for (const version of ['x', '"1" "2"', '"1', '*, "1"'])
      expect(problemIn(await http.with({ 'if-match': version }).raw('DELETE', node)).status).toBe(400);
    expect(problemIn(await http.with({ 'if-match': '"1"' }).raw('POST', '/api/v1/sync')).status).toBe(400);
    for (const type of ['text/plain', 'application/x-www-form-urlencoded', ';'])
      expect(
        problemIn(await http.with({ 'content-type': type, 'user-agent': 'Mozilla/5.0' }).raw('POST', node, '{}'))
          .status,
      ).toBe(415);
  });

  it('is refused just above each size limit, and the session survives', async () => {
    const create = (bytes: number) => ({ ...at('/big'), body: { data: 'x'.repeat(bytes) } });
    const largest = 0xfffff - 51;
    expect(await http.problem('POST /node', create(largest + 1))).toMatchObject({ status: 413 });
    expect((await http.call('POST /node', create(largest))).stat.dataLength).toBe(largest);
    const kept = http.with({ connection: 'keep-alive' });
    for (const client of [kept, kept.with({ 'transfer-encoding': 'chunked' })]) {
      expect((await client.problem('POST /node', create(3 << 20))).detail).toMatch(/more than \d+ bytes/);
      expect(problemIn(await client.raw('POST', node, '['.repeat(1 << 20))).detail).toMatch(/more than 5000 values/);
    }
    expect((await http.call('GET /node', at('/big'))).data).toHaveLength(largest);
  });
});
