// A tree cache has the contract of a view. Its changes, replayed onto a copy, give the tree.

import { isDeepStrictEqual } from 'node:util';
import { treeCache } from '@corral/recipes';
import type { CacheChange, CachedNode, CacheOptions, TreeCache } from '@corral/recipes';
import { countWarnings, dropConnection, duringRequest, promptly, reconnect } from '../../contracts/promptness.ts';
import { checkView, drain, privateAcl } from '../../contracts/viewer.ts';
import type { Viewer, ViewModel } from '../../contracts/viewer.ts';
import type { Actor } from '../../run/actor.ts';
import type { Run, Scenarios } from '../../run/run.ts';

const stateOf = (nodes: ReadonlyMap<string, CachedNode>): Map<string, unknown> =>
  new Map([...nodes].map(([path, { data, stat }]) => [path, [Buffer.from(data).toString(), stat.version]]));

function replay(run: Run, copy: Map<string, CachedNode>, { type, path, node }: CacheChange): void {
  const old = copy.get(path);
  run.check((type === 'added') === (old === undefined), 'a node is added exactly if it is new');
  run.check((type === 'removed') === (node === null), 'only a removed node is null');
  if (node === null) copy.delete(path);
  else copy.set(path, node);
  if (old === undefined || node === null || run.had('wiped servers')) return;
  run.check((type === 'replaced') === (old.stat.czxid !== node.stat.czxid), 'a node is replaced exactly if recreated');
  run.check(node.stat.mzxid !== old.stat.mzxid, 'a loop yields only changes');
  run.check(node.stat.mzxid > old.stat.mzxid || run.had('restored backup'), 'a view never goes back');
}

/** Checks that all synchronous reads agree, and returns their state. */
function read(run: Run, cache: TreeCache): Map<string, unknown> {
  const tree = cache.tree();
  const paths = [...tree.keys()];
  run.check(cache.size === tree.size && paths.every((path) => cache.get(path) === tree.get(path)), 'all reads agree');
  for (const [at, parent] of paths.entries()) {
    const below = paths.slice(at).filter((path) => path.slice(0, path.lastIndexOf('/')) === parent);
    const names = below.map((path) => path.slice(parent.length + 1)).sort();
    run.check(isDeepStrictEqual(cache.children(parent), names), 'children are sorted, and follow their parent');
  }
  return stateOf(tree);
}

async function isStaleUntilCurrent(run: Run, { view, model }: Viewer<TreeCache>, actor: Actor): Promise<void> {
  const isConnected = (): boolean => actor.zk.state === 'connected';
  // The second outage interrupts the reads that follow the first.
  for (let outages = run.pick(1, 2, 2); outages > 0; outages--) {
    dropConnection(run, actor);
    while (isConnected()) await run.clock.sleep(1);
    actor.network.stall(50);
    await run.write(model.root, `${outages}`);
    await model.change();
    while (!isConnected()) await run.clock.sleep(2);
    await run.clock.sleep(outages > 1 ? run.pick(2, 4) : 0);
  }
  while (view.stale) await run.clock.sleep(1);
  run.check(isDeepStrictEqual(read(run, view), model.expected()), 'a cache is stale until it has caught up');
}

async function hasExactLimit(
  run: Run,
  { view }: Viewer<TreeCache>,
  actor: Actor,
  options: CacheOptions,
): Promise<void> {
  const { zk } = actor;
  await using small = treeCache(zk, view.path, { ...options, maxNodes: view.size - 1 });
  const { is } = await actor.call('ready', () => small.ready, { RangeError: 'always' });
  run.check(is === 'refused', 'a cache fails above maxNodes');

  await using full = treeCache(zk, view.path, { ...options, maxNodes: view.size + 1 });
  await run.write(`${view.path}/old`, '');
  await full.ready;
  await run.operator.multi().delete(`${view.path}/old`).create(`${view.path}/new`).commit();
  dropConnection(run, actor);
  const hasNew = (): boolean => !full.stale && full.get(`${view.path}/new`) !== null;
  await promptly(run, hasNew, 'a cache holds maxNodes nodes', 2000);

  const warnings = countWarnings(run, view.path, 'maxNodes');
  const ending = actor.background('a loop', () => drain(full.changes()), { RangeError: 'always' });
  await run.write(`${view.path}/excess`, '');
  run.check((await ending).is === 'refused' && full.stale, 'a cache that has failed is stale, and its loop rejects');
  await promptly(run, () => warnings() === 1, 'a cache that has failed warns');
}

/** While the last node of a batch is read, one changes that the cache has read already, or that is not in the batch. */
async function seesChangeDuringBatch(run: Run, viewer: Viewer<TreeCache>, actor: Actor): Promise<void> {
  const [first, last, other] = ['first', 'last', 'other'].map((name) => `${viewer.model.root}/${name}`);
  const create = (): Promise<unknown> => run.operator.multi().create(first).create(last).commit();
  // The events of the transaction gather behind the read of another node.
  const batch = (): Promise<unknown> => {
    const path = `${viewer.model.root}/x`;
    run.servers.faults.inject({
      session: actor.zk.session!.id,
      op: 'read',
      path,
      do: async () => void (await create()),
    });
    return viewer.model.change();
  };
  const change = run.pick(
    () => run.write(first, 'again'),
    () => run.operator.delete(first),
    () => run.write(other, ''),
  );
  await duringRequest(run, actor, { op: 'read', path: last, when: 'beforeApply' }, batch, change);
  await viewer.catchesUp(actor);
}

async function resumesAtEventOfObstacle(run: Run, viewer: Viewer<TreeCache>, actor: Actor): Promise<void> {
  const path = `${viewer.model.root}/x`;
  for (let round = 0; round < 2; round++) {
    const warnings = countWarnings(run, path, 'NoAuth');
    await run.operator.setAcl(path, privateAcl);
    await reconnect(run, actor);
    await promptly(run, () => warnings() === 1, 'a cache warns each time that it loses its access');
    await viewer.keepsStill('one unreadable node holds up the whole cache', () =>
      run.write(`${path}-${round}`, 'held'),
    );
    await run.clock.sleep(run.pick(0, 8000));
    await run.operator.setAcl(path, 'open');
    await viewer.follows(actor);
  }
}

async function pollsWithoutWatch(run: Run, { zk }: Actor): Promise<void> {
  const path = '/r/other';
  run.servers.faults.inject({ session: zk.session!.id, op: 'addWatch', times: Infinity, do: { error: 'ThrottledOp' } });
  await using cache = treeCache(zk, path);
  await cache.ready;
  await run.write(path, '');
  await promptly(run, () => cache.size === 1, 'a cache without a watch reads at intervals', 20_000);
  run.check(cache.stale, 'a cache without a watch is stale');
  await run.write(`${path}/unseen`, '');
  run.servers.faults.clear();
  await promptly(run, () => !cache.stale, 'a cache gets its watch at last', 70_000);
  run.check(cache.size === 2, 'a cache is stale until it has caught up');
}

async function failsWithFilter(run: Run, { view }: Viewer<TreeCache>, actor: Actor): Promise<void> {
  const path = `${view.path}/fatal`;
  const filter = (each: string): boolean => {
    if (each === path) throw new SyntaxError('no such name');
    return true;
  };
  await using cache = treeCache(actor.zk, view.path, { filter });
  await cache.ready;
  const ending = actor.background('a loop', () => drain(cache.changes()), { SyntaxError: 'always' });
  await run.write(path, '');
  run.check((await ending).is === 'refused' && cache.stale, 'a cache whose filter throws fails');
}

async function closesBeforeReady(run: Run, { view }: Viewer<TreeCache>, { zk }: Actor): Promise<void> {
  const warnings = countWarnings(run, view.path);
  const cache = treeCache(zk, view.path);
  const ending = drain(cache.changes());
  await run.clock.sleep(run.pick(0, 2, 5, 8));
  await Promise.all([cache.close(), ending]);
  const isReady = await cache.ready.then(() => true).catch(() => false);
  run.check(
    isReady === cache.size > 0 && warnings() === 0,
    'a cache that is closed early is ready only if it has read',
  );
}

async function ignoresChangedBytes(run: Run, viewer: Viewer<TreeCache>, actor: Actor): Promise<void> {
  await viewer.keepsStill('bytes that the application changes are no change of the node', async () => {
    viewer.view.get(`${viewer.model.root}/x`)!.data.fill(0);
    await reconnect(run, actor);
  });
}

/** More events at once than a small buffer holds. */
function writeBurst(run: Run, root: string, nextNumber: () => number): Promise<void> {
  return run.operate(async (zk) => {
    await zk.put(`${root}/z`, '', { parents: 'persistent' });
    const number = nextNumber();
    const tx = zk.multi().delete(`${root}/z`).create(`${root}/z`, `${number}`);
    for (const name of ['c', 'a', 'b']) tx.create(`${root}/${name}${number}`);
    await tx.commit();
    // This may land while the cache still reads the other nodes.
    await run.clock.sleep(run.pick(2, 4, 6));
    await zk.set(`${root}/z`, `${nextNumber()}`);
  });
}

function cacheAt(run: Run, root: string): ViewModel<TreeCache> {
  const options = {
    recursive: run.pick(undefined, true, false),
    data: run.pick(undefined, 'keep', 'skip'),
    filter: run.pick(undefined, (path: string) => path !== `${root}/y`),
  };
  const isWanted = (path: string): boolean =>
    (options.recursive !== false || !path.slice(root.length + 1).includes('/')) &&
    (options.filter === undefined || !path.startsWith(`${root}/y`));
  const anyPath = (): string => root + run.pick('', '/x', '/x/deep/er', '/x-1', '/y', '/y/deep');
  let writes = 0;
  const burst = (): Promise<void> => writeBurst(run, root, () => ++writes);
  const write = (): Promise<void> => run.write(anyPath(), `${++writes}`);
  const remove = (): Promise<void> => run.operate((zk) => zk.deleteTree(anyPath()));
  return {
    root,
    essential: run.pick(root, `${root}/x`),
    async open({ zk }) {
      const cache = treeCache(zk, root, options);
      run.check(cache.stale, 'a cache is stale until it is ready');
      zk.on('state', (state) => run.check(cache.stale, `a cache is stale when its client becomes ${state}`));
      await cache.ready;
      return cache;
    },
    close: (cache) => cache.close(),
    async *states(cache, loopOptions) {
      const copy = new Map<string, CachedNode>();
      const loop = run.pick(cache.changes(loopOptions), cache.batches(loopOptions));
      for await (const changes of loop) {
        for (const change of [changes].flat()) replay(run, copy, change);
        yield stateOf(copy);
      }
    },
    empty: new Map(),
    shown: (cache) => read(run, cache),
    isStale: (cache) => cache.stale,
    expected() {
      const nodes = run.nodes(root).filter(({ path }) => isWanted(path));
      return new Map(nodes.map(({ path, data, version }) => [path, [options.data === 'skip' ? '' : data, version]]));
    },
    disturb: () => run.pick(write, write, remove, burst)(),
    change: () => run.write(`${root}/x`, `${++writes}`),
    promises: [
      (viewer, actor) => isStaleUntilCurrent(run, viewer, actor),
      (viewer, actor) => hasExactLimit(run, viewer, actor, options),
      (viewer, actor) => seesChangeDuringBatch(run, viewer, actor),
      (viewer, actor) => resumesAtEventOfObstacle(run, viewer, actor),
      (viewer, actor) => failsWithFilter(run, viewer, actor),
      (viewer, actor) => closesBeforeReady(run, viewer, actor),
      (viewer, actor) => ignoresChangedBytes(run, viewer, actor),
      (_, actor) => pollsWithoutWatch(run, actor),
    ],
  };
}

export const caches: Scenarios = {
  treeCache: (run) => checkView(run, (root) => cacheAt(run, root)),
};
