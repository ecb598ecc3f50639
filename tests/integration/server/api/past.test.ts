import { connect } from '@corral/client';
import { accessPath } from '@corral/core';
import { perms } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { backends, serverWith } from './backends.ts';
import { apiServer } from './http.ts';
import { asSuper, closedAcl, createAll, multi, superDigest } from './operations.ts';

const writable = { 'console.mode': 'write' };
const everything = { query: { path: '/', recursive: true } };

describe('the history routes', () => {
  it.each(backends)(
    'find a recursive delete and its client, and restore it in several transactions: %s',
    async (backend) => {
      await using server = await serverWith(backend, writable);
      await using zk = await connect(`127.0.0.1:${server.port}`, { name: 'cleaner' });
      const paths = ['/a', '/a/b', ...Array.from({ length: 1200 }, (_, at) => `/a/b/${at}`)];
      await createAll(await server.wire(), paths, 'kept');
      await Promise.all(paths.toReversed().map((path) => zk.delete(path)));
      const deleted = async () => (await server.http.call('GET /history/deleted', { query: { path: '/' } })).deletions;
      const deletions = await deleted();
      expect(deletions).toMatchObject([{ path: '/a', nodes: 1202, client: { name: 'cleaner' } }]);
      const query = { path: '/a/b', at: deletions[0].previous };
      const plan = await server.http.call('GET /history/restore', { query });
      expect(plan).toMatchObject({ totals: { create: 1202 }, transactions: 2 });
      await server.http.call('POST /history/restore', { body: { ...query, plan: plan.id } });
      expect((await zk.children('/a/b')).children).toHaveLength(1200);
      expect(await deleted()).toEqual([]);
      const { revisions } = await server.http.call('GET /history', { query: { path: '/a/b/7', since: '1h' } });
      expect(revisions[0]).toMatchObject({ op: 'create', cause: 'restore', before: null, after: { data: 'kept' } });
    },
  );

  it.each(backends)('restore one version with its ACL, but not with an outdated plan: %s', async (backend) => {
    await using server = await serverWith(backend, writable);
    await using zk = await connect(`127.0.0.1:${server.port}`);
    const { http } = server;
    const { czxid } = (await zk.create('/a', 'one')).stat;
    await zk.multi().set('/a', 'two').create('/a/child').commit();
    await zk.setAcl('/a', [{ scheme: 'ip', id: '127.0.0.1', perms: 31 }]);
    const query = { path: '/a', at: `0x${czxid.toString(16)}`, recursive: false };
    const planned = async () => ({ body: { ...query, plan: (await http.call('GET /history/restore', { query })).id } });
    const outdated = await planned();
    await zk.set('/a', 'three');
    expect((await http.problem('POST /history/restore', outdated)).code).toBe('Conflict');
    expect(await http.call('POST /history/restore', await planned())).toMatchObject({ steps: 2, transactions: 2 });
    expect(await http.call('GET /node', { query: { path: '/a' } })).toMatchObject({
      data: 'one',
      stat: { numChildren: 1 },
    });
    await zk.setAcl('/a', 'readOnly');
    expect((await http.problem('GET /history/restore', { query })).code).toBe('NoAuth');
  });

  it.each(backends)('refuse a plan with one forbidden step, unless it restores that ACL too: %s', async (backend) => {
    await using server = await serverWith(backend, writable);
    await using zk = await connect(`127.0.0.1:${server.port}`);
    const mark = async () => ({ path: '/a', at: `0x${(await zk.set('/a', '')).mzxid.toString(16)}` });
    await createAll(await server.wire(), ['/a', '/a/b', '/a/z', '/a/z/last'], '');
    const open = await mark();
    await zk.setAcl('/a/z', [{ scheme: 'world', id: 'anyone', perms: perms.read | perms.delete | perms.admin }]);
    const closed = await mark();
    await zk.multi().delete('/a/b').delete('/a/z/last').commit();
    const refused = await server.http.problem('GET /history/restore', { query: closed });
    expect(refused).toMatchObject({ code: 'NoAuth', path: '/a/z/last' });
    const { id } = await server.http.call('GET /history/restore', { query: open });
    await server.http.call('POST /history/restore', { body: { ...open, plan: id } });
    expect(await zk.exists('/a/z/last')).not.toBeNull();
  });

  it('hide what the ACLs of that time, the present ACLs or console.mask hide', async () => {
    await using server = await apiServer({ ...superDigest, 'console.mask': '/masked' });
    const client = await server.wire();
    const createOnly = [...closedAcl, { perms: 12, id: { scheme: 'world', id: 'anyone' } }];
    await client.call('create', { path: '/shut', data: Buffer.from('secret-1'), acl: createOnly, flags: 0 });
    await createAll(client, ['/shut/secret-2', '/later'], 'secret-3');
    await client.create('/masked', 'secret-4');
    await client.call('setACL', { path: '/later', acl: closedAcl, version: -1 });
    await multi(client, [['delete', '/shut/secret-2'], ['delete', '/shut'], ['create', '/shut']]); // prettier-ignore
    const seen = [
      await server.http.call('GET /history', everything),
      await server.http.call('GET /history/deleted', { query: { path: '/' } }),
      await server.http.problem('GET /history/restore', { query: { path: '/shut', at: '0x3' } }),
      await server.http.problem('GET /history/restore', { query: { path: '/shut' } }),
    ];
    expect(JSON.stringify(seen)).not.toContain('secret');
    const all = JSON.stringify(await asSuper(server.http).call('GET /history', everything));
    expect([...new Set(all.match(/secret-\d/g))].sort()).toEqual(['secret-1', 'secret-2', 'secret-3']);
  });

  it('refuse to bring back a subtree with a node that the caller could not read', async () => {
    await using server = await apiServer(writable);
    const client = await server.wire();
    await client.create('/app', 'open');
    await client.call('create', { path: '/app/key', data: Buffer.from('secret'), acl: closedAcl, flags: 0 });
    await multi(client, [['delete', '/app/key'], ['delete', '/app']]); // prettier-ignore
    expect((await server.http.problem('GET /history/restore', { query: { path: '/app' } })).code).toBe('NoAuth');
  });

  it('hide what access rules hid, even after they are deleted', async () => {
    await using server = await apiServer(superDigest);
    await using zk = await connect(`zk://super:x@127.0.0.1:${server.port}`);
    const roles = { secret: { members: ['world'], rules: { '/': 'r', '/shut': '' } } };
    await zk.create(accessPath, JSON.stringify({ enabled: true, roles }));
    await zk.multi().create('/shut', 'secret').create('/open', 'public').commit();
    expect((await server.http.problem('GET /history', everything)).code).toBe('Forbidden');
    await zk.delete('/shut');
    await zk.delete(accessPath);
    const seen = JSON.stringify(await server.http.call('GET /history', everything));
    expect([seen.includes('public'), seen.includes('secret')]).toEqual([true, false]);
  });

  it('plan a restore while the queue of searches is full', async () => {
    await using server = await apiServer(writable);
    await createAll(await server.wire(), ['/a', '/b', '/c'], 'x'.repeat(500_000));
    const search = () => server.http.call('GET /history/deleted', { query: { path: '/' } });
    const searches = Array.from({ length: 40 }, search);
    await expect(Promise.all(searches)).rejects.toThrow('which is the limit');
    const plan = await server.http.call('GET /history/restore', { query: { path: '/a', at: '0x2' } });
    expect(plan.steps).toEqual([]);
    await Promise.allSettled(searches);
  });

  it('reject bad moments, and writes of a caller who may only read', async () => {
    await using server = await apiServer({ 'console.mode': 'read' });
    const problems = ['soon', '0x99', '1d'].map((at) =>
      server.http.problem('GET /history/restore', { query: { path: '/', at } }),
    );
    expect((await Promise.all(problems)).map(({ code }) => code)).toEqual(['BadRequest', 'NotFound', 'NotFound']);
    const body = { path: '/', at: '0x0', plan: '' };
    expect((await server.http.problem('POST /history/restore', { body })).code).toBe('Forbidden');
  });
});
