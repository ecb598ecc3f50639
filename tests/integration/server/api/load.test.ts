// Top clients, top paths, growth and the per-namespace metrics of real servers.

import { createServer } from 'node:http';
import { connect } from '@corral/client';
import { formatSessionId, opcodes, ops, records } from '@corral/protocol';
import { expect, it } from 'vitest';
import { listening } from '../../../harness/scoped.ts';
import { until } from '../../../harness/wait.ts';
import { apiServer } from './http.ts';
import type { ApiServer } from './http.ts';
import { apiMembers } from './members.ts';
import { asSuper, closedAcl, createAll, multi, superDigest } from './operations.ts';

const named = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`);

const namespaces = ({ server }: ApiServer, kind: 'read' | 'write') =>
  [...server.facts.metrics.summarySet(`${kind}_per_namespace`).entries()].map(([key, one]) => [
    key,
    one.count,
    one.sum,
  ]);

it('counts every operation of a quiet server, also inside multis', async () => {
  await using server = await apiServer();
  const [writer, reader] = [await server.wire(), await server.wire()];
  await multi(writer, [
    ['create', '/a'],
    ['create', '/a/b', '12345'],
  ]);
  await reader.call('exists', { path: '/a/b', watch: true });
  await reader.exchange((to) => {
    records.requestHeader.write(to, { xid: 99, type: opcodes.multiRead });
    for (const [op, path] of [
      ['getChildren', '/a'],
      ['getData', '/missing'],
      ['getData', '/a/b'],
    ] as const) {
      records.multiHeader.write(to, { type: opcodes[op], done: false, err: -1 });
      ops[op].request.write(to, { path, watch: false });
    }
    records.multiHeader.write(to, { type: -1, done: true, err: -1 });
  });
  await reader.call('ping', {});
  await writer.set('/a/b', '123');
  await writer.set('/missing', '');
  const { total, clients, paths, growth } = await server.http.call('GET /load');
  expect(total).toMatchObject({ reads: 0.4, writes: 0.6, events: 0.1 });
  const session = formatSessionId(reader.sessionId);
  expect(clients[0]).toMatchObject({ session, reads: 0.4, events: 0.1, top: { path: '/a/b' } });
  expect(paths.map(({ path }) => path)).toEqual(['/a/b', null, '/a', '/missing']);
  expect(paths[0]).toMatchObject({ reads: 0.2, writes: 0.2, events: 0.1, bytes: 16.9, top: { session } });
  expect(growth.subtrees).toEqual([
    { path: '/', nodes: 2, bytes: 3 },
    { path: '/a', nodes: 1, bytes: 3 },
  ]);
  expect((await server.http.call('GET /load', { query: { session, by: 'writes' } })).paths).toMatchObject([
    { path: null },
  ]);
  expect(namespaces(server, 'read')).toEqual([['a', 3, 4 + 68 + (2 + 1 + 68) + (4 + 5 + 68)]]);
  expect(namespaces(server, 'write')).toEqual([['a', 3, 2 + (4 + 5) + (4 + 3)]]);
});

it('sums up many light siblings and overlong names, and bounds the namespaces', async () => {
  await using server = await apiServer();
  const client = await server.wire();
  await createAll(client, ['/queue', ...named('/queue/item-', 50), ...named('/n', 110)]);
  for (const path of Array<string>(20).fill(`/long/${'x'.repeat(10_000)}`)) await client.text(path);
  for (const path of ['', 'relative', '//', '/a//b/', '/'.repeat(300)]) await client.text(path);
  expect((await server.http.call('GET /load', { query: { limit: 3 } })).paths).toMatchObject([
    { path: '/', below: true, writes: 11 },
    { path: '/queue', below: true, writes: 5 },
    { path: '/long', below: true, reads: 2 },
  ]);
  expect(namespaces(server, 'write').slice(100)).toMatchObject([['other', 11, expect.any(Number)]]);
});

it('counts a hidden path for its visible ancestor, also after it is deleted', async () => {
  await using server = await apiServer(superDigest);
  await using owner = await connect(`127.0.0.1:${server.port}`);
  await owner.addAuth('digest', 'super:x');
  const client = await server.wire();
  await client.call('create', { path: '/vault', data: null, acl: closedAcl, flags: 0 });
  for (const path of ['/vault/SECRET', '/vault/SECRET/x']) await owner.create(path);
  const report = await server.http.call('GET /load');
  expect(report.paths).toContainEqual(expect.objectContaining({ path: '/vault', below: true, writes: 0.2 }));
  expect(JSON.stringify(report)).not.toContain('SECRET');
  for (const path of ['/vault/SECRET/x', '/vault/SECRET', '/vault']) await owner.delete(path);
  expect(JSON.stringify(await server.http.call('GET /load'))).not.toContain('SECRET');
  expect(JSON.stringify(await asSuper(server.http).call('GET /load'))).toContain('/vault/SECRET/x');
});

it('counts the reads that a client thread serves from its cache', async () => {
  await using server = await apiServer({ threads: 1 });
  const client = await server.wire();
  await createAll(client, ['/hot']);
  const { stats } = server.server.host.engine.inspect();
  let sent = 0;
  for (; stats.cachedReads < 0.7 * sent + 1; sent += 50)
    await Promise.all(named('', 50).map(() => client.text('/hot')));
  const counted = () => Number(namespaces(server, 'read')[0][1]);
  await until(() => counted() > 0.6 * sent);
  expect(counted()).toBeLessThan(1.5 * sent);
  expect((await server.http.call('GET /load')).clients).toMatchObject([{ top: { path: '/hot' } }]);
});

it('hides what another member shows to this server, but the caller may not see', async () => {
  let view = {};
  const third = createServer((_, response) => response.end(JSON.stringify({ ...view, server: 3 })));
  const start = await apiMembers();
  await start(2);
  const url = `http://${await listening(third)}`;
  const asking = await start(1, { ...superDigest, 'console.members': `3=${url}` });
  await until(() => asking.server.facts.serving().serving);
  const client = await asking.wire();
  await client.call('create', { path: '/vault', data: null, acl: closedAcl, flags: 0 });
  for (let round = 0; round < 3; round++) await client.text('/vault/SECRET');
  view = await asSuper(asking.http).call('GET /load/view');
  expect(view).toMatchObject({ clients: [{ top: { path: '/vault/SECRET' } }] });
  const report = await asking.http.call('GET /load');
  expect(report.servers).toEqual([1, 3]);
  expect(JSON.stringify(report)).not.toContain('SECRET');
});

it('adds up the members, counts a write once, and names a missing member', async () => {
  const start = await apiMembers();
  const other = await start(2);
  const asking = await start(1, { 'console.members': `2=${other.http.url}` });
  await until(() => [asking, other].every(({ server }) => server.facts.serving().serving));
  const [here, there] = [await asking.wire(), await other.wire()];
  await there.create('/a', '');
  await there.text('/a');
  await here.set('/a', 'x');
  const report = await asking.http.call('GET /load');
  expect(report).toMatchObject({ servers: [1, 2], unheard: [{ server: 3 }], clients: [{ server: 2 }, { server: 1 }] });
  expect(report.paths[0]).toMatchObject({
    path: '/a',
    reads: 0.1,
    writes: 0.2,
    top: { session: formatSessionId(there.sessionId) },
  });
  await there.sync();
  expect([asking, other].map((one) => namespaces(one, 'write').at(-1))).toEqual([
    ['a', 2, 5],
    ['a', 2, 5],
  ]);
});
