import { describe, expect, it } from 'vitest';
import type { LiveTree } from '@corral/history';
import { apiServer } from '../../server/api/http.ts';
import { corralBesideServer } from '../corral.ts';
import { aclTests, concurrencyTests, counterTests, item, replacing, scene, withoutGuards } from './suite.ts';

const corral = corralBesideServer();
const address = (): string => `127.0.0.1:${corral.port}`;
const leader = { address, large: 2_000_000_000 };

describe.each([
  ['reads', leader],
  ['ignores', { address, large: 1100, wrap: withoutGuards }],
])('the writer under a leader that %s guards', (_, one) => {
  counterTests(one);
  aclTests(one);
  concurrencyTests(one);
});

it.each([31, 2 | 16, 2])('writes no value under an ACL that is newer than the plan (perms %i)', async (perms) => {
  const { top, app, write } = await scene(leader);
  const acl = [{ scheme: 'ip', id: '127.0.0.1', perms: 31 }];
  await app.create(top, 'old', { acl });
  const opened = [
    { scheme: 'ip', id: '127.0.0.1', perms },
    { scheme: 'ip', id: '192.0.2.1', perms: 1 },
  ];
  const between = async (done: number) => void (done === 0 && (await app.setAcl(top, opened)));
  const run = { goal: { mode: 'copy' }, only: 'content', between } as const;
  await expect(write({ '': { data: 'secret', acl } }, run)).rejects.toThrow('has a newer ACL');
  const { tree } = corral.server.server.host.engine.inspect();
  expect(tree.version(tree.find(top))).toBe(0);
});

it('the leader refuses a node that is recreated after the last read', async () => {
  const { top, app, write, text } = await scene(leader);
  await app.create(top);
  const wrap = (tree: LiveTree): LiveTree => ({
    ...tree,
    send: (...request) =>
      app
        .multi()
        .delete(top)
        .create(top, 'new')
        .commit()
        .then(() => tree.send(...request)),
  });
  await expect(write({ '': { data: 'old' } }, { wrap })).rejects.toThrow('created again');
  expect(await text('')).toBe('new');
});

it('a counter comes back if a leader without guards takes over after the probes', async () => {
  const { write, take } = await scene(leader);
  let hasChanged = false;
  const wrap = (tree: LiveTree): LiveTree => ({
    ...tree,
    send: (...request) => (hasChanged ? withoutGuards(tree) : tree).send(...request),
  });
  await write({ '': { sequence: 99 } }, { wrap, between: () => Promise.resolve((hasChanged = true)) });
  expect(await take()).toBe(99);
});

it('fails if skipACL lets a client take a number from a closed parent', async () => {
  await using server = await apiServer({ skipACL: 'yes' });
  const { write, take } = await scene({ address: () => `127.0.0.1:${server.port}`, large: 1100, wrap: withoutGuards });
  const between = async (done: number) => done === 1 && (await take());
  await expect(write({ '': { sequence: 1100 } }, { between })).rejects.toThrow(
    'may have issued sequence numbers again',
  );
  expect(await take()).toBeGreaterThanOrEqual(1100);
});

it('the final comparison finds a wrong value', async () => {
  const { write } = await scene(leader);
  await expect(write({ '': { data: 'right' } }, { wrap: replacing(/right/, 'wrong') })).rejects.toThrow(
    'has other data',
  );
});

describe('the commands', () => {
  const run = async (line: string, file = ''): Promise<string> => {
    const { code, out, err } = await corral(line.split(' '), { files: { file } });
    expect(code, `${line}: ${err}`).toBe(0);
    return out;
  };
  const next = async (path: string): Promise<number> =>
    Number((await run(`create ${path}/n- -m persistentSequential`)).trim().slice(-10));

  it('carry a counter through export, import, cp, sync and mv', async () => {
    await run('import file /a', JSON.stringify({ corral: 1, nodes: [{ path: '/ids', sequence: 2e9 }] }));
    await run('import file /b', await run('export /a --as yaml'));
    for (const line of ['cp -r /b /c', 'sync /c /d', 'mv -r -y /d /e', 'cp -r --no-counters /e /f']) await run(line);
    expect([await next('/e/ids'), await next('/f/ids')]).toEqual([2e9, 0]);
  });

  it('finish a move that was interrupted after its first transaction, and copy no temporary ACL', async () => {
    const { top, write } = await scene({ ...leader, wrap: withoutGuards });
    const between = (done: number) => (done === 1 ? Promise.reject(new Error('interrupted')) : Promise.resolve());
    await expect(write({ '': { sequence: 1100 }, '/a': {} }, { between, goal: { mode: 'move' } })).rejects.toThrow(
      'interrupted',
    );
    for (const line of [`cp -r ${top} /held`, `mv -r /gone ${top}`, `get ${top}/a`]) await run(line);
    expect([await next(top), await next('/held')]).toEqual([1100, 1100]);
    expect((await corral(['mv', '-r', '/gone', top])).code).toBe(5);
  });

  it('take no counter from the names in an older export, and warn unless they are timestamps', async () => {
    const nodes = [`/queue${item(41)}`, '/dated/at-1700000000'].map((path) => ({ path }));
    const { err } = await corral(['import', 'file', '/old'], { files: { file: JSON.stringify({ corral: 1, nodes }) } });
    expect([err, await next('/old/queue')]).toEqual([
      expect.stringContaining('no sequence counter for /old/queue;'),
      1,
    ]);
  });

  it.each(['cp', 'sync', 'mv'])('%s warns only if it loses the type of a container', async (verb) => {
    await run(`create /${verb}`);
    await run(`create /${verb}-box --mode container`);
    expect((await corral([verb, `/${verb}`, `/${verb}-new`])).err).not.toContain('warning');
    expect(/warning: .*TTL/.test((await corral([verb, `/${verb}-box`, `/${verb}-box-new`])).err)).toBe(verb !== 'mv');
  });
});

// A producer takes a key without an item for an orphan, and would put its job again.
it("writes the items of all of a queue's shards before any of its keys", async () => {
  const { top, app, write } = await scene(leader);
  const shards = ['/items', '/items-0', '/items-1', '/items-10'];
  const keys = shards.flatMap((_, shard) => [0, 1, 2].map((n) => `/keys/k-${shard}-${n}`));
  const items = shards.flatMap((shard) => [0, 1, 2].map((n) => shard + item(n)));
  const paths = ['', '/keys', ...keys, '/taken', '/dead', ...shards, ...items];
  const nodes = paths.map((path) => [path, { sequence: shards.includes(path) ? 1100 : 0 }] as const);
  await write(Object.fromEntries(nodes), { wrap: withoutGuards });
  const czxidsOf = (some: readonly string[]): Promise<number[]> =>
    Promise.all(some.map(async (path) => Number((await app.exists(top + path))!.czxid)));
  expect(Math.max(...(await czxidsOf(items)))).toBeLessThan(Math.min(...(await czxidsOf(keys))));
});
