// The CLI, the HTTP API and the writer of subtrees on nodes whose versions are at 2^31, -2 and -1.

import { describe, expect, onTestFinished, test } from 'vitest';
import { sampled } from '../../harness/tier.ts';
import { runLine } from '../../integration/cli/corral.ts';
import { racedWrite } from '../../integration/cli/writer/raced-write.ts';
import { corralConsole } from '../../integration/server/api/backends.ts';
import { HttpClient } from '../../integration/server/api/http.ts';
import { atVersions, intMax, serverWithNodes } from './old-nodes.ts';

const versions = [intMax, -2, -1];
const names = ['touch', 'edit', 'acl', 'tried', 'mv', 'target', 'set', 'delete', 'put', 'removed', 'put-acl', 'open'];
const nodes = atVersions(versions, {
  ...Object.fromEntries(names.map((name) => [`/${name}`, { data: 'old' }])),
  '/tried/child': {},
  '/mv/child': { data: 'child' },
  '/target/extra': {},
});
const readable = [{ scheme: 'world', id: 'anyone', perms: 'ra' }];

describe.each(sampled(['corral', 'apache', 'apache310', 'apache38'], 2))('on %s', (kind) => {
  const shared = serverWithNodes(kind, nodes);
  const corral = (args: readonly string[], env: Record<string, string> = {}, exported = '') =>
    runLine(
      args,
      { env, files: { '/export.json': exported } },
      { CORRAL_SERVER: shared.server.connectString, CORRAL_CONFIG: '/nonexistent' },
    );
  const permsOf = async (path: string): Promise<number[]> =>
    (await shared.zk.getAcl(path)).acl.map(({ perms }) => perms);

  /** The server's own API, or that of `corral console` in front of Apache. */
  async function api(): Promise<HttpClient> {
    if (kind === 'corral') return new HttpClient(`http://127.0.0.1:${shared.server.adminPort}`);
    const running = await corralConsole(['-s', shared.server.connectString, '--write']);
    onTestFinished(async () => void (await running[Symbol.asyncDispose]()));
    return running.http;
  }

  /** The API with the present ETag in If-Match. */
  async function matching(route: 'GET /node' | 'GET /acl', path: string): Promise<HttpClient> {
    const http = await api();
    return http.with({ 'if-match': (await http.send(route, { query: { path } })).headers.etag! });
  }

  describe.each(versions)('at version %d', (version) => {
    const at = (name: string): string => `/${version}/${name}`;

    test('touch and edit write', async () => {
      expect(await corral(['touch', at('touch')])).toMatchObject({ code: 0 });
      expect((await shared.zk.exists(at('touch')))!.version).not.toBe(version);
      const env = { VISUAL: 'sed -i s/old/new/', PATH: process.env.PATH! };
      expect(await corral(['edit', at('edit')], env)).toMatchObject({ code: 0 });
      expect([await shared.zk.getText(at('touch')), await shared.zk.getText(at('edit'))]).toEqual(['old', 'new']);
    });

    test('acl add writes, or names the remedy', async () => {
      const add = () => corral(['acl', 'add', at('acl'), 'ip:127.0.0.1:r']);
      if (version === -1) {
        expect(await add()).toMatchObject({ code: 1, err: expect.stringContaining('corral acl set') as string });
        expect(await permsOf(at('acl'))).toEqual([31]);
        await corral(['acl', 'set', at('acl'), 'world:anyone:cdrwa']);
      }
      expect(await add()).toMatchObject({ code: 0 });
      expect(await permsOf(at('acl'))).toEqual([31, 1]);
    });

    test('a change of ACLs that is only tried changes nothing', async () => {
      const { err } = await corral(['acl', 'set', '-R', at('tried'), 'world:anyone:r']);
      expect(err, 'it stops at the confirmation').toContain('confirm with -y');
      const exported = { corral: 1, root: '/', nodes: [{ path: '', data: 'old', acl: readable }] };
      const dryRun = await corral(
        ['sync', 'file:/export.json', at('tried'), '--acl', '--dry-run'],
        {},
        JSON.stringify(exported),
      );
      expect(dryRun.code === 0, dryRun.err).toBe(version !== -1);
      expect([await permsOf(at('tried')), await permsOf(at('tried/child'))]).toEqual([[31], [31]]);
    });

    test('a sync that needs a conditional setACL writes all or nothing', async () => {
      const exported = { corral: 1, root: '/', nodes: [{ path: '', data: 'new', acl: readable }] };
      const { err } = await corral(
        ['sync', 'file:/export.json', at('open'), '--acl', '-y'],
        {},
        JSON.stringify(exported),
      );
      const outcome = [await shared.zk.getText(at('open')), await permsOf(at('open')), err.includes('ACL is -1')];
      expect(outcome, err).toEqual(version === -1 ? ['old', [31], true] : ['new', [17], false]);
    });

    test('mv moves, and import overwrites and prunes', async () => {
      expect(await corral(['mv', '-r', '-y', at('mv'), at('moved')])).toMatchObject({ code: 0 });
      expect([await shared.zk.exists(at('mv')), await shared.zk.getText(at('moved/child'))]).toEqual([null, 'child']);
      const exported = JSON.stringify({ corral: 1, root: '/', nodes: [{ path: '', data: 'new' }] });
      const imported = await corral(
        ['import', '/export.json', at('target'), '--on-conflict', 'overwrite', '--prune', '-y'],
        {},
        exported,
      );
      expect(imported).toMatchObject({ code: 0 });
      expect(await shared.zk.get(at('target'))).toMatchObject({ data: Buffer.from('new'), stat: { numChildren: 0 } });
    });

    test.each(['set', 'delete'] as const)("the writer's %s spares a write after its last read", async (op) => {
      await expect(racedWrite(shared.zk, op, at(op))).rejects.toThrow('has newer data');
      expect(await shared.zk.getText(at(op))).toBe('theirs');
    });

    test('of concurrent requests with one ETag, one writes', async () => {
      const query = { path: at('put') };
      const http = await matching('GET /node', query.path);
      const answers = await Promise.all(names.map((data) => http.send('PUT /node', { query, body: { data } })));
      const winners = names.filter((_, index) => answers[index].status !== 412);
      expect(winners).toEqual([await shared.zk.getText(query.path)]);
      const { headers } = await (await api()).send('GET /node', { query });
      expect(answers.find(({ status }) => status === 200)?.headers.etag).toBe(headers.etag);
      await (await api()).call('PUT /node', { query, body: { data: 'any version' }, ifMatch: -1 });
    });

    test('a request with an ETag deletes', async () => {
      await (await matching('GET /node', at('removed'))).call('DELETE /node', { query: { path: at('removed') } });
      expect(await shared.zk.exists(at('removed'))).toBeNull();
    });

    test('a request with an ETag sets an ACL, or is refused', async () => {
      const query = { path: at('put-acl') };
      const { status } = await (
        await matching('GET /acl', query.path)
      ).send('PUT /acl', { query, body: { acl: readable } });
      expect([status, await permsOf(query.path)]).toEqual(version === -1 ? [409, [31]] : [200, [17]]);
    });
  });
});
