// Lists, searches and sums: complete, in order, and in short slices, also while the tree changes.

import type { RouteInput, RouteOutput } from '@corral/api';
import type { Steps } from '@corral/member';
import { describe, expect, it } from 'vitest';
import { Pace, Scans, scanLimits } from '../../../../packages/member/src/scans.ts';
import { Listing } from '../../../../packages/admin/src/api/tree/listings.ts';
import { TreeReader } from '../../../../packages/admin/src/api/tree/reader.ts';
import { searchOf } from '../../../../packages/admin/src/api/tree/search.ts';
import { space } from '../../../../packages/admin/src/api/tree/space.ts';
import type { Caller } from '../../../../packages/admin/src/api/web/callers.ts';
import { bothBackends } from './backends.ts';
import { createAll } from './http.ts';
import type { HttpClient } from './http.ts';

const both = await bothBackends();
const [{ server, wire }] = both;
const { host } = server.server;
const { tree } = host.engine.inspect();

/** Distinct names in no order. */
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${(i * 7919) % 100_003}`);
const below = (path: string, list: readonly string[]): string[] => list.map((name) => `${path}/${name}`);
const remove = (path: string, client = wire): Promise<unknown> => client.call('delete', { path, version: -1 });
const namesIn = ({ children }: RouteOutput<'GET /tree'>): string[] => children.map(({ name }) => name);

const wide = names(60_000);
const sorted = wide.toSorted();
for (const one of both) await createAll(one.wire, ['/wide', ...below('/wide', wide)]);

async function listAll(
  http: HttpClient,
  query: RouteInput<'GET /tree'>['query'],
  between?: () => Promise<unknown>,
): Promise<string[]> {
  const all: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await http.call('GET /tree', { query: { ...query, cursor } });
    all.push(...namesIn(page));
    cursor = page.next ?? undefined;
    await between?.();
  } while (cursor !== undefined);
  return all;
}

async function searchAll(
  http: HttpClient,
  query: RouteInput<'GET /search'>['query'],
): Promise<RouteOutput<'GET /search'>[]> {
  const pages = [await http.call('GET /search', { query: { ...query } })];
  for (let { next } = pages[0]; next !== null; { next } = pages.at(-1)!)
    pages.push(await http.call('GET /search', { query: { ...query, cursor: next } }));
  return pages;
}

const found = async (http: HttpClient, query: RouteInput<'GET /search'>['query']): Promise<string[]> =>
  (await searchAll(http, query)).flatMap(({ matches }) => matches.map(({ path }) => path)).sort();

/** Ends a slice after a fixed number of units, regardless of time. */
class CountingPace extends Pace {
  readonly #unitsPerSlice: number;
  #units = 0;

  constructor(unitsPerSlice: number) {
    super();
    this.#unitsPerSlice = unitsPerSlice;
  }

  override isDue(units: number): boolean {
    this.#units += units;
    if (this.#units < this.#unitsPerSlice) return false;
    this.#units = 0;
    return true;
  }
}

async function runWith<T>(steps: Steps<T>, between: () => unknown): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    await between();
  }
}

const reader = (): TreeReader =>
  new TreeReader({ host, caller: { identities: [] } as unknown as Caller, isMasked: () => false });

describe.each(both)('the children of a node, $backend', ({ http, wire, isLocal }) => {
  it('are reached at any position, with their total and a filter', async () => {
    const page = await http.call('GET /tree', { query: { path: '/wide', offset: 54_321, limit: 3 } });
    expect([page.total, page.offset, namesIn(page)]).toEqual([60_000, 54_321, sorted.slice(54_321, 54_324)]);
    const next = await http.call('GET /tree', { query: { path: '/wide', cursor: page.next!, limit: 1 } });
    expect([next.offset, namesIn(next)]).toEqual([54_324, [sorted[54_324]]]);
    expect(await listAll(http, { path: '/wide', filter: '777' })).toEqual(
      sorted.filter((name) => name.includes('777')),
    );
    expect(await http.call('GET /tree', { query: { path: '/wide', offset: 1e9 } })).toMatchObject({
      children: [],
      next: null,
    });
  });

  it('are reached by a name, or by the next one where there is no such child', async () => {
    const at = async (from: string) => (await http.call('GET /tree', { query: { path: '/wide', from } })).offset;
    expect([await at(sorted[54_321]), await at(`${sorted[54_321]}!`), await at('z')]).toEqual([54_321, 54_322, 60_000]);
  });

  it('are each listed once while others come and go', async () => {
    const all = names(1500);
    const going = all.slice(0, 40);
    await createAll(wire, ['/busy', ...below('/busy', all)]);
    const listed = await listAll(http, { path: '/busy', limit: 50 }, async () => {
      const name = going.pop()!;
      await remove(`/busy/${name}`, wire);
      await wire.create(`/busy/${name}-new`, '');
    });
    const staying = new Set(all.slice(40));
    expect(listed.filter((name) => staying.has(name))).toEqual([...staying].sort());
    expect(listed).toEqual([...new Set(listed)].sort());
    const now = (await wire.call('getChildren', { path: '/busy', watch: false })).response!.children!;
    expect(await listAll(http, { path: '/busy', limit: 1000 })).toEqual(now.toSorted());
  });

  it.runIf(isLocal)('stay sorted when their indexes are given to other nodes in the middle of the sort', async () => {
    const staying = names(600);
    await createAll(wire, ['/sorting', ...below('/sorting', staying)]);
    const listing = new Listing(tree, tree.find('/sorting'), { order: 'name' });
    await runWith(listing.build(undefined, new CountingPace(300)), async () => {
      const [name] = staying.splice((staying.length * 31) % 97, 1);
      await remove(`/sorting/${name}`);
      await wire.create(`/sorting/${staying.length % 2 === 0 ? 'a' : 'z'}${name}`, '');
    });
    expect(staying.length).toBeLessThan(550);
    const listed = [...listing.nodes].filter((node) => listing.has(node)).map((node) => tree.path(node));
    expect(listed).toEqual(below('/sorting', staying.sort()));
  });

  it('come in the order of their creation if asked, with the start of their data', async () => {
    for (const path of ['/line', '/line/z', '/line/a', '/line/m']) await wire.create(path, '界'.repeat(400));
    expect(await listAll(http, { path: '/line', order: 'created', limit: 1 })).toEqual(['z', 'a', 'm']);
    const [{ content, stat }] = (await http.call('GET /tree', { query: { path: '/line', include: 'data' } })).children;
    expect([stat?.dataLength, content]).toMatchObject([1200, { data: '界'.repeat(341), truncated: true }]);
  });

  it('come in natural order if asked, by cursor and by name', async () => {
    const names = ['2', '10', 'z-0000000001', 'a-0000000002'];
    for (const path of ['/natural', ...names.toSorted().map((name) => `/natural/${name}`)]) await wire.create(path, '');
    const query = { path: '/natural', order: 'natural', limit: 1 } as const;
    expect(await listAll(http, query)).toEqual(names);
    expect((await http.call('GET /tree', { query: { ...query, from: names[3] } })).offset).toBe(3);
  });

  it('fill shorter pages when their names are huge, and the cursor still fits in a URL', async () => {
    const huge = ['a', 'b', 'c', 'd', 'e'].map((end) => 'x'.repeat(200_000) + end);
    for (const path of ['/huge', ...below('/huge', huge)]) await wire.create(path, '');
    expect((await http.call('GET /tree', { query: { path: '/huge' } })).children).toHaveLength(2);
    expect((await listAll(http, { path: '/huge' })).map((name) => name.at(-1)).join('')).toBe('abcde');
    expect(await searchAll(http, { path: '/huge', glob: '*a' })).toMatchObject([{ matches: [], tooLong: 5 }]);
  });
});

describe.each(both)('a search, $backend', ({ http, wire, isLocal }) => {
  it('reports its progress, and finds every match once', async () => {
    // A remote search costs a request per node, so it gets a smaller tree.
    const top = isLocal ? '/wide' : '/narrow';
    if (!isLocal)
      await createAll(wire, [
        top,
        ...below(
          top,
          wide.filter((name) => name.length <= 4),
        ),
      ]);
    const pages = await searchAll(http, { regex: `^${top}/n\\d{2}$`, ...(!isLocal && { path: top, limit: 20 }) });
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.findIndex(({ scanned, total }) => scanned === total)).toBe(pages.length - 1);
    const expected = below(top, sorted).filter((path) => /n\d\d$/.test(path));
    expect(pages.flatMap(({ matches }) => matches.map(({ path }) => path)).sort()).toEqual(expected);
    expect(await found(http, { path: top, glob: 'n??', limit: 7 })).toEqual(expected);
  });

  it('combines conditions on path, data and Stat', async () => {
    await createAll(wire, ['/s', '/s/a.json', '/s/d', '/s/d/b.json', '/s2']);
    await wire.set('/s/d/b.json', `${'-'.repeat(100)}needle`);
    await wire.create('/s/e', 'needle', 1);
    const path = '/s';
    expect(await found(http, { path, glob: '/s/*.json' })).toEqual(['/s/a.json']);
    expect(await found(http, { path, glob: '/s/**/*.json' })).toEqual(['/s/a.json', '/s/d/b.json']);
    expect(await found(http, { path, contains: 'needle' })).toEqual(['/s/d/b.json', '/s/e']);
    expect(await found(http, { path, owner: `0x${wire.sessionId.toString(16)}` })).toEqual(['/s/e']);
    expect(await found(http, { path, kind: 'persistent', minBytes: 6 })).toEqual(['/s/d/b.json']);
    expect(await found(http, { path, modifiedAfter: Date.now() })).toEqual([]);
    expect(await found(http, { path, modifiedBefore: Date.now() + 1 })).toHaveLength(5);
    const [{ matches }] = await searchAll(http, { path: '/s/d', contains: 'needle' });
    expect(matches[0].excerpt).toBe(`${'-'.repeat(40)}needle`);
  });

  it('terminates for an expression with catastrophic backtracking', async () => {
    await createAll(wire, ['/evil', `/evil/${'a'.repeat(600)}!`]);
    expect(await found(http, { path: '/evil', regex: '(a+)+$' })).toEqual([]);
    expect(await found(http, { path: '/evil', glob: `${'*a'.repeat(30)}b` })).toEqual([]);
  });

  it('counts a path as too long if a large pattern could take long on it', async () => {
    const [fits, over] = [`/long/${'a'.repeat(350)}`, `/long/${'a'.repeat(450)}`];
    await createAll(wire, ['/long', fits, over]);
    const [page] = await searchAll(http, { path: '/long', regex: 'a[ab]{200}$' });
    expect(page).toMatchObject({ matches: [{ path: fits }], tooLong: 1 });
    expect(await found(http, { path: '/long', regex: 'a[ab]{70}$' })).toEqual([fits, over]);
  });
});

describe.each(both)('the space of a subtree, $backend', ({ http, wire, isLocal }) => {
  it('is the sum of its parts, listed or not', async () => {
    await createAll(wire, ['/p', '/p/a', '/p/b', '/p/b/1', '/p/b/1/2', '/p/c'], 'xx');
    await wire.set('/p/c', 'x'.repeat(100));
    await wire.call('getData', { path: '/p/b/1', watch: true });
    expect(await http.call('GET /space', { query: { path: '/p', limit: 2 } })).toMatchObject({
      total: { nodes: 6, bytes: 138, watches: Number(isLocal) },
      children: [
        { name: 'c', nodes: 1, bytes: 104, watches: 0 },
        { name: 'b', nodes: 3, bytes: 24, watches: Number(isLocal) },
      ],
      others: { children: 1, nodes: 1, bytes: 6, watches: 0 },
    });
  });

  it.runIf(isLocal)('counts every node of the tree', async () => {
    const { total, children } = await http.call('GET /space', { query: { by: 'nodes' } });
    expect([total.nodes, children[0]]).toMatchObject([tree.count, { name: 'wide', nodes: 60_001 }]);
  });

  it.runIf(isLocal)(
    'does not show a closed subtree that takes the indexes of an open one during the scan',
    async () => {
      await createAll(wire, ['/v', '/v/open', '/v/open/1', '/v/open/2']);
      const seen: string[] = [];
      const steps = reader().walk(tree.find('/v'), 0, new CountingPace(1), (node) => seen.push(tree.path(node)));
      while (!seen.includes('/v/open/1')) steps.next();
      for (const path of ['/v/open/2', '/v/open/1', '/v/open']) await remove(path);
      const acl = [{ perms: 4, id: { scheme: 'world', id: 'anyone' } }];
      await wire.call('create', { path: '/v/closed', data: null, acl, flags: 0 });
      await createAll(wire, ['/v/closed/secret1', '/v/closed/secret2']);
      while (steps.next().done !== true);
      expect(seen).toEqual(['/v', '/v/open', '/v/open/1']);
    },
  );
});

describe('a scan', () => {
  const scans: Record<string, (pace: Pace) => Steps<unknown>> = {
    list: (pace) => new Listing(tree, tree.find('/wide'), { order: 'name' }).build(undefined, pace),
    search: (pace) => searchOf({ path: '/', limit: 1, contains: 'nowhere', ignoreCase: true }, false)(reader(), pace),
    space: (pace) => space(reader(), [], { path: '/wide', by: 'bytes', limit: 500, paged: false }, pace),
  };

  it.each(Object.keys(scans))('for %s looks at few nodes between two pauses', async (name) => {
    const parent = tree.parent.bind(tree);
    let [looks, most, all] = [0, 0, 0];
    tree.parent = (node) => (looks++, parent(node));
    await runWith(
      scans[name](new CountingPace(2000)),
      () => ([looks, most, all] = [0, Math.max(most, looks), all + looks]),
    );
    Reflect.deleteProperty(tree, 'parent');
    expect(all).toBeGreaterThan(50_000);
    expect(Math.max(most, looks)).toBeLessThan(4000);
  });

  it('shares the time for bulk work with all others, ends with its caller, and is refused when too many wait', async () => {
    const runner = new Scans();
    const stop = new AbortController();
    let slices = 0;
    const started = new Set<number>();
    const all = Array.from({ length: scanLimits.waitingMax + 1 }, (_, i) =>
      runner
        .run(function* endless(pace) {
          for (started.add(i); ; slices++) {
            while (!pace.isDue(1000));
            yield;
          }
        }, stop.signal)
        .catch((error: unknown) => (error as Error).message),
    );
    const sliceCount = (): number => slices + started.size;
    let turns = 0;
    for (; sliceCount() < 40; turns++) await new Promise(setImmediate);
    // A turn has at most 5 ms for slices of 0.5 ms.
    expect(turns).toBeGreaterThanOrEqual(4);
    expect(started.size).toBe(scanLimits.runningMax);
    stop.abort(new Error('gone'));
    expect((await Promise.all(all)).slice(-2)).toEqual(['gone', expect.stringContaining('too many')]);
  });
});
