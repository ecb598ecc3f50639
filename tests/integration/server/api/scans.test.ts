// A member's own scans for `corral console`: when it uses them, and that they show what a walk with its login finds.

import type { RouteInput, RouteOutput } from '@corral/api';
import { connect } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import { opcodes } from '@corral/protocol';
import { afterAll, describe, expect, it } from 'vitest';
import { corralConsole } from './backends.ts';
import { apiServer, createAll } from './http.ts';
import type { HttpClient } from './http.ts';

async function filled(settings: FlatSettings = {}) {
  const server = await apiServer(settings);
  afterAll(() => server[Symbol.asyncDispose]());
  const address = `127.0.0.1:${server.port}`;
  const values = { 'Needle-x': 'a Zebra', 'k7/cfg': 'İİ ΟΔΟΣΤΡΩΜΑ Ärger', 'k7/more': '', heavy: 'x'.repeat(5000) };
  await using zk = await connect(address);
  for (const [name, data] of Object.entries(values)) await zk.create(`/app/${name}`, data, { parents: 'persistent' });
  for (const user of ['ann', 'bob']) {
    await using owner = await connect(address, { auth: [{ scheme: 'digest', id: `${user}:pw` }] });
    await owner.create(`/app/${user}`, `secret of ${user}`, { acl: [{ scheme: 'auth', id: '', perms: 31 }] });
    await owner.create(`/app/${user}/inner`, 'secret');
  }
  await createAll(await server.wire(), ['/many', ...Array.from({ length: 300 }, (_, n) => `/many/${n}`)]);
  return { ...server, address };
}

const [open, walked, masking] = await Promise.all([
  filled(),
  filled({ 'console.mode': 'off' }),
  filled({ 'console.mask': '/app/Needle*' }),
]);

async function search(http: HttpClient, query: RouteInput<'GET /search'>['query']) {
  const pages = [await http.call('GET /search', { query: { ...query } })];
  for (let { next } = pages[0]; next !== null; { next } = pages.at(-1)!)
    pages.push(await http.call('GET /search', { query: { ...query, cursor: next } }));
  const matches = pages.flatMap((page) =>
    page.matches.map(({ path, excerpt }) => [path, excerpt ?? []].flat().join(': ')),
  );
  return { pages, found: { matches: matches.sort(), closed: pages.reduce((sum, { closed }) => sum + closed, 0) } };
}

const sums = ({ path, total, children, others, closed }: RouteOutput<'GET /space'>) => ({
  ...{ path, total, others, closed },
  children: children.toSorted((a, b) => a.name.localeCompare(b.name)),
});

describe.each([
  { login: [], secrets: 0, isDirect: true },
  { login: ['ann:pw'], secrets: 2, isDirect: true },
  { login: ['ann:wrong'], secrets: 0, isDirect: true },
  // HTTP carries only one of these.
  { login: ['ann:pw', 'bob:pw'], secrets: 4, isDirect: false },
  { login: ['ann:wrong', 'ann:pw'], secrets: 2, isDirect: false },
])('with the login $login', ({ login, secrets, isDirect }) => {
  it.each([
    ['', '/app'],
    ['/app', '/'],
  ])('the chroot "%s" shows what a walk finds', async (chroot, path) => {
    const auth = login.flatMap((one) => ['--auth', `digest:${one}`]);
    await using direct = await corralConsole(['-s', open.address + chroot, ...auth]);
    await using walking = await corralConsole(['-s', walked.address + chroot, ...auth]);
    for (const query of [
      { contains: 'secret' },
      { limit: 2 },
      { glob: '/k7/*' },
      { regex: '^/app' },
      { minBytes: 1 },
    ]) {
      const [got, wanted] = await Promise.all([direct, walking].map(({ http }) => search(http, { path, ...query })));
      expect(got.found).toEqual(wanted.found);
      expect([got.pages[0].byMember === true, wanted.pages[0].byMember]).toEqual([isDirect, undefined]);
      if ('contains' in query) expect(got.found.matches).toHaveLength(secrets);
    }
    const input = { query: { path, by: 'each' } } as const;
    const space = await direct.http.call('GET /space', input);
    expect(sums(space)).toEqual(sums(await walking.http.call('GET /space', input)));
    expect(space.byMember === true).toBe(isDirect);
  });
});

it("sends no request per node to a member that scans, and reports the console's own errors", async () => {
  await using own = await corralConsole(['-s', open.address, '--scan-rate', '1']);
  const { stats } = open.server.host.engine.inspect();
  const before = stats.operations(opcodes.exists);
  expect((await search(own.http, { path: '/many' })).found.matches).toHaveLength(301);
  expect((await own.http.call('GET /space', { query: { path: '/many' } })).total.nodes).toBe(301);
  expect(stats.operations(opcodes.exists) - before).toBeLessThan(20);
  expect((await own.http.problem('GET /space', { query: { path: '/app/ann' } })).detail).toContain('--auth');
  expect((await own.http.problem('GET /search', { query: { regex: '(' } })).code).toBe('BadRequest');
  expect((await own.http.problem('GET /search', { query: { chroot: '/app' } })).code).toBe('BadRequest');
});

it('counts the values that console.mask hides from a search, which corral console still finds', async () => {
  const query = { path: '/app', contains: 'Zebra' };
  expect(await masking.http.call('GET /search', { query })).toMatchObject({ matches: [], masked: 1 });
  const below = { contains: 'Zebra', chroot: '/app' };
  expect(await masking.http.call('GET /search', { query: below })).toMatchObject({ matches: [], masked: 1 });
  await using own = await corralConsole(['-s', masking.address]);
  expect((await search(own.http, query)).found.matches).toEqual(['/app/Needle-x: a Zebra']);
});

describe.each(['server', 'walk'])('a scan by the %s', (backend) => {
  const apiOf = async (...args: string[]) =>
    backend === 'walk'
      ? corralConsole(['-s', walked.address, ...args])
      : { http: open.http, async [Symbol.asyncDispose]() {} };

  it.each([
    [{ glob: 'needle*' }, '/app/Needle-x'],
    [{ regex: 'NEEDLE' }, '/app/Needle-x'],
    [{ contains: 'zebra' }, '/app/Needle-x: a Zebra'],
    [{ contains: 'äRGER' }, '/app/k7/cfg: İİ ΟΔΟΣΤΡΩΜΑ Ärger'],
    [{ contains: 'οδος' }, '/app/k7/cfg: İİ ΟΔΟΣΤΡΩΜΑ Ärger'],
    [{ contains: 'RGER' }, '/app/k7/cfg: İİ ΟΔΟΣΤΡΩΜΑ Ärger'],
  ])('ignores the case of %j only if asked', async (query, match) => {
    await using api = await apiOf();
    expect((await search(api.http, { path: '/app', ...query })).found.matches).toEqual([]);
    expect((await search(api.http, { path: '/app', ...query, ignoreCase: true })).found.matches).toEqual([match]);
  });

  it('lists the largest subtree by each measure', async () => {
    await using api = await apiOf();
    const { total, children, others } = await api.http.call('GET /space', {
      query: { path: '/app', by: 'each', limit: 1 },
    });
    expect(children.map(({ name }) => name)).toEqual(expect.arrayContaining(['heavy', 'k7']));
    expect(children.reduce((sum, { nodes }) => sum + nodes, 1 + others.nodes)).toBe(total.nodes);
  });

  it('counts its progress in nodes of the subtree', async () => {
    await using api = await apiOf('--scan-rate', '150');
    const { pages } = await search(api.http, { path: '/many', limit: 250 });
    expect(pages[0].progress).toMatchObject({ total: 301 });
    expect(pages[0].progress.scanned).toBeLessThan(301);
    expect(pages.at(-1)!.progress).toEqual({ scanned: 301, total: 301 });
  });
});

it('continues the sums of a slow walk, and counts no node twice for a repeated request', async () => {
  await using own = await corralConsole(['-s', walked.address, '--scan-rate', '150']);
  const ask = (cursor?: string) => own.http.call('GET /space', { query: { path: '/many', paged: true, cursor } });
  const first = await ask();
  expect(first.progress).toEqual({ scanned: first.total.nodes, total: 301 });
  let pages = await Promise.all([ask(first.next), ask(first.next)]);
  while (pages.every(({ next }) => next !== undefined)) pages = [await ask(first.next)];
  expect(pages.find(({ next }) => next === undefined)!.total.nodes).toBe(301);
  expect((await own.http.problem('GET /space', { query: { cursor: first.next } })).code).toBe('Conflict');
});
