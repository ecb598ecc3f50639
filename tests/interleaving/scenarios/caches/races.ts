// Races of a tree cache.

import { isDeepStrictEqual } from 'node:util';
import { treeCache } from '@corral/recipes';
import { promptly, reconnect } from '../../contracts/promptness.ts';
import { privateAcl } from '../../contracts/viewer.ts';
import type { Races } from '../../run/race.ts';
import { outages } from '../shared/outages.ts';
import { follow, forge, reconnectMs } from '../shared/views.ts';

export const cacheRaces: Races = {
  async 'a cache meets the same zxids'(race) {
    const { run, zk } = race;
    await race.write('/r/x', 'old');
    const [edit, data, type] = run.pick(
      [{ text: 'new' }, 'keep', 'changed'],
      [{ shift: { ctime: 1 } }, 'keep', 'replaced'],
      [{ shift: { mtime: 1 } }, 'skip', 'changed'],
      [{ text: 'longer' }, 'skip', 'changed'],
      [{ version: 7 }, 'skip', 'changed'],
    );
    await using cache = treeCache(zk, '/r/x', { data });
    await cache.ready;
    await using loop = follow(run, (signal) => cache.changes({ signal }));
    await forge(run, '/r/x', edit);
    await promptly(run, () => loop.seen.length === 2, 'equal zxids of another history hide no change', reconnectMs);
    const isCurrent = data === 'skip' || Buffer.from(cache.get('/r/x')!.data).toString() === run.stored('/r/x');
    race.expect(loop.seen[1]?.type === type && isCurrent, 'equal zxids of another history hide no change');
  },

  async 'the tree changes during a scan'(race) {
    const { run, zk, a } = race;
    await race.write('/r/x/deep', '');
    const request = run.pick({ op: 'children', path: '/r/x' }, { op: 'get', path: '/r/x/deep' });
    const change = run.pick(
      () => run.operator.deleteTree('/r/x'),
      () => run.operator.multi().delete('/r/x/deep').delete('/r/x').create('/r/x', 'new').create('/r/x/other').commit(),
      () => run.operator.multi().set('/r/x', 'new').create('/r/x/deep/er').commit(),
    );
    const stage = (): Promise<unknown> =>
      race.before({ ...request, when: run.pick('beforeApply', 'afterApply') }, change).done;
    const firstScan = run.pick(true, false) ? stage() : undefined;
    await using cache = treeCache(zk, '/r/x');
    await cache.ready;
    await (firstScan ?? Promise.all([stage(), reconnect(run, a)]));
    const stored = run.nodes('/r/x').map(({ path, data }) => `${path} ${data ?? ''}`);
    const cached = (): string[] =>
      [...cache.tree()].map(([path, { data }]) => `${path} ${Buffer.from(data).toString()}`);
    const isCurrent = (): boolean => !cache.stale && isDeepStrictEqual(new Set(cached()), new Set(stored));
    await promptly(run, isCurrent, 'a cache sees what changes during its scan');
  },

  /** The filter keeps a private node out, and all paths are those of the scope. */
  async 'a cache is at the root of a scope'(race) {
    const { run, zk, a } = race;
    for (const path of ['/r/x/deep', '/r/private']) await race.write(path, '');
    await run.operator.setAcl('/r/private', privateAcl);
    const recursive = run.pick(true, false);
    await using cache = treeCache(zk.scope('/r'), '/', { recursive, filter: (path) => path !== '/private' });
    await cache.ready;
    const change = (): Promise<unknown> =>
      run.operator.multi().set('/r', 'new').create('/r/y').create('/r/y/deep').commit();
    await (run.pick(true, false) ? change() : reconnect(run, a, change));
    const expected = [recursive ? ['/', '/x', '/x/deep', '/y', '/y/deep'] : ['/', '/x', '/y'], ['x', 'y'], 3];
    const shown = (): unknown => [[...cache.tree().keys()], cache.children('/'), cache.get('/')?.data.length];
    await promptly(
      run,
      () => !cache.stale && isDeepStrictEqual(shown(), expected),
      'a cache follows the root of a scope',
    );
  },

  'a cache outlasts an outage': outages.treeCache,
};
