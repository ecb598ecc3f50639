// Service views and a group's loop have the contract of a view. The operator plays the instances and members.

import { isDeepStrictEqual } from 'node:util';
import type { Codec } from '@corral/client';
import { group, services } from '@corral/recipes';
import type { Group, GroupMember, LoopOptions, PickStrategy, ServiceInstance, ServiceView } from '@corral/recipes';
import { countWarnings, dropConnection, promptly, requestsDuring } from '../../contracts/promptness.ts';
import { checkView, privateAcl, retriesMs } from '../../contracts/viewer.ts';
import type { Viewer, ViewModel } from '../../contracts/viewer.ts';
import type { Actor } from '../../run/actor.ts';
import type { Run, Scenarios } from '../../run/run.ts';

type Service = Viewer<ServiceView<number>>;

const ids = ['i2', 'i1', 'i3'];

/** Takes its time, and rejects negative numbers. */
const slowCodec = (run: Run, isStuck: () => boolean): Codec<number> => ({
  encode: String,
  async decode(data) {
    await run.clock.sleep(isStuck() ? 5000 : run.pick(0, 0, 8, 25));
    const value = Number(Buffer.from(data).toString());
    if (!(value >= 0)) throw new Error('not a count');
    return value;
  },
});

/** The names and data of a node's children, sorted. */
const childrenOf = (run: Run, root: string): [string, string][] =>
  run
    .nodes(`${root}/`)
    .map(({ path, data }): [string, string] => [path.slice(root.length + 1), data!])
    .sort(([a], [b]) => (a < b ? -1 : 1));

const instanceData = (id: string, payload: number, more = {}): string =>
  JSON.stringify({ name: 'mail', id, address: 'host', port: 1, payload, ...more });

const listOf = (instances: readonly ServiceInstance<number>[]): unknown =>
  instances.map(({ id, payload }) => [id, payload]);

/** Leaves exactly the instances i1, i2 and i3. */
async function registerAll(run: Run, viewer: Service, actor: Actor): Promise<void> {
  for (const id of ids) await run.write(`${viewer.model.root}/${id}`, instanceData(id, 0));
  await viewer.catchesUp(actor);
}

async function picks(view: ServiceView<number>, count: number, strategy?: PickStrategy<number>): Promise<string[]> {
  const picked: string[] = [];
  while (picked.length < count) picked.push((await view.pick(strategy))?.id ?? 'none');
  return picked;
}

async function picksByStrategy(run: Run, viewer: Service, actor: Actor): Promise<void> {
  const { view, model } = viewer;
  await registerAll(run, viewer, actor);
  const turns = await picks(view, 6, run.pick(undefined, 'roundRobin'));
  const isInTurn = new Set(turns).size === 3 && isDeepStrictEqual(turns.slice(0, 3), turns.slice(3));
  run.check(isInTurn, 'pick takes the instances in turn');
  const drawn = new Set(await picks(view, 60, 'random'));
  run.check(isDeepStrictEqual(drawn, new Set(ids)), 'a random pick reaches every instance');
  run.check((await view.pick((all) => all[1]))?.id === 'i2', 'a strategy of your own chooses among all instances');
  const failure = new Error('no choice');
  const thrown = await view
    .pick(() => {
      throw failure;
    })
    .catch((error: unknown) => error);
  run.check(thrown === failure, 'pick rejects with the error of a strategy');
  await run.write(`${model.root}/i0`, instanceData('i0', 0));
  await viewer.catchesUp(actor);
  run.check(isDeepStrictEqual(await picks(view, 2, 'sticky'), ['i2', 'i2']), 'a sticky pick stays');
  await run.operator.delete(`${model.root}/i2`);
  await viewer.catchesUp(actor);
  const [next, again] = await picks(view, 2, 'sticky');
  run.check(next === again && !['i2', 'none'].includes(next), 'a sticky pick moves on when its instance has left');
  await run.operator.deleteTree(model.root);
  await viewer.catchesUp(actor);
  run.check((await view.pick()) === null, 'pick returns null without instances');
}

async function skipsMarkedInstances(run: Run, viewer: Service, actor: Actor): Promise<void> {
  const { view, model } = viewer;
  const isListed = (id: string): boolean => view.instances().some((instance) => instance.id === id);
  await registerAll(run, viewer, actor);
  const ttl = run.pick(500, undefined);
  const end = run.clock.now() + (ttl ?? 30_000);
  view.markDown({ id: 'i1' }, { ttl: 100 });
  view.markDown({ id: 'i1' }, ttl === undefined ? {} : { ttl });
  view.markDown({ id: 'i2' }, { ttl: 100_000 });
  const strategy = run.pick('roundRobin', 'random', 'sticky');
  run.check(isDeepStrictEqual(await picks(view, 3, strategy), ['i3', 'i3', 'i3']), 'pick skips marked instances');
  await run.write(`${model.root}/i1`, instanceData('i1', 1));
  await run.operator.delete(`${model.root}/i2`);
  await run.clock.sleep(end - run.clock.now() - 5);
  run.check(!isListed('i1'), 'a mark lasts for its ttl');
  await run.clock.sleep(10);
  run.check(isListed('i1'), 'a mark ends after its ttl');
  await run.write(`${model.root}/i2`, instanceData('i2', 0));
  await promptly(run, () => isListed('i2'), 'a mark ends when its instance leaves');
}

async function skipsUnreadableInstances(run: Run, viewer: Service, actor: Actor): Promise<void> {
  const { view, model } = viewer;
  const hidden = `${model.root}/i1`;
  const lists = (...expected: string[]): boolean =>
    view
      .instances()
      .map(({ id }) => id)
      .join() === expected.join();
  await registerAll(run, viewer, actor);
  const warnings = countWarnings(run, hidden, 'skips');
  await run.operator.setAcl(hidden, privateAcl);
  dropConnection(run, actor);
  await promptly(run, () => lists('i2', 'i3'), 'a service view skips an unreadable instance', 2000);
  await run.operator.delete(`${model.root}/i2`);
  await promptly(run, () => lists('i3'), 'a service view goes on beside an unreadable instance');
  run.check((await requestsDuring(run, actor, 2000)) <= 6, 'a view that may not read backs off');
  run.check(warnings() === 1 && (await view.pick())?.id === 'i3', 'a service view warns once of a skipped instance');

  await run.operator.delete(`${model.root}/i3`);
  await promptly(run, () => lists(), 'an instance that has left is not listed');
  const { is } = await actor.call('pick', () => view.pick(), { NoAuth: 'always' });
  run.check(is === 'refused', 'pick rejects if instances exist and none is readable');
  await run.pick(
    () => run.operator.setAcl(hidden, 'open'),
    () => run.operator.delete(hidden),
  )();
  await run.clock.sleep(2 * retriesMs);
  await viewer.catchesUp(actor);
  run.check(((await view.pick()) === null) === (run.stored(hidden) === undefined), 'pick recovers');
}

async function outlastsFirstDenial(run: Run, actor: Actor): Promise<void> {
  const dir = '/r/other';
  await run.write(`${dir}/i1`, instanceData('i1', 0));
  const hidden = run.pick(dir, `${dir}/i1`);
  await run.operator.setAcl(hidden, privateAcl);
  await using view = services(actor.zk, '/r').of('other');
  const { is } = await actor.call('ready', () => view.ready, { NoAuth: 'always' });
  run.check(is === 'refused', 'opening rejects if the view may not read');
  await run.operator.setAcl(hidden, 'open');
  await promptly(run, () => view.instances().length === 1, 'a service view outlasts a denied first read', retriesMs);
  run.check((await view.pick())?.id === 'i1', 'pick recovers');
}

async function picksBeforeReady(run: Run, { model }: Service, { zk }: Actor): Promise<void> {
  const view = services(zk, '/r').of(model.root.slice('/r/'.length));
  const picking = view.pick().catch(() => 'rejected');
  if (run.pick(true, false)) await run.clock.sleep(run.pick(0, 3, 6, 9));
  else await picking;
  await view.close();
  run.check((await picking) !== null, 'pick waits for the first list');
}

async function skipsInvalidPayloads(run: Run, viewer: Service, actor: Actor): Promise<void> {
  const path = `${viewer.model.root}/i1`;
  const warnings = countWarnings(run, path, 'payload');
  await run.write(path, instanceData('i1', -1));
  await viewer.catchesUp(actor);
  await promptly(run, () => warnings() > 0, 'a service view warns of an invalid payload');
}

async function findsDubboProviders(run: Run, { zk }: Actor): Promise<void> {
  const queries = ['tri://h:1?version=1&group=g', 'tri://h:2?version=2', 'dubbo://h:3', 'tri://h:4?disabled=true'];
  for (const url of queries) await run.write(`/r/dubbo/a.B/providers/${encodeURIComponent(url)}`, '');
  await run.write('/r/dubbo/mapping/a.B', 'shop,cart');
  const [filter, ports] = run.pick(
    [{}, [1, 2, 3]],
    [{ protocol: 'tri' }, [1, 2]],
    [{ group: '' }, [2, 3]],
    [{ group: 'g', version: '1' }, [1]],
    [{ version: '' }, [3]],
  );
  const registry = services(zk, '/r/dubbo');
  await using providers = registry.providers('a.B', filter);
  await providers.ready;
  const found = new Set(providers.instances().map(({ port }) => port));
  run.check(isDeepStrictEqual(found, new Set(ports)), 'a filter selects among the enabled providers');
  const applications = [await registry.applications('a.B'), await registry.applications('a.C')];
  run.check(isDeepStrictEqual(applications, [['cart', 'shop'], []]), 'the mapping names the applications');
}

function serviceAt(run: Run, root: string): ViewModel<ServiceView<number>> {
  let writes = 0;
  let isStuck = false;
  const write = (id: string, data: string): Promise<void> => run.write(`${root}/${id}`, data);
  return {
    root,
    essential: root,
    repeatsInNewSession: true,
    async open({ zk, signal }) {
      const view = services(zk, '/r').of(root.slice('/r/'.length), { payloads: slowCodec(run, () => isStuck) });
      try {
        await run.pick(
          () => view.ready,
          () => view.pick('random', { signal }),
        )();
        return view;
      } catch (error) {
        await view.close();
        throw error;
      }
    },
    close: (view) => view.close(),
    ask: (view) => view.pick(),
    slowDown: () => (isStuck = true),
    async *states(view, options) {
      for await (const instances of view.changes(options)) yield listOf(instances);
    },
    shown: (view) => listOf(view.instances()),
    expected() {
      const stored = childrenOf(run, root).map(([, data]) => JSON.parse(data) as ServiceInstance<number>);
      return listOf(
        stored.filter(({ enabled, payload }) => enabled !== false && payload !== undefined && payload! >= 0),
      );
    },
    disturb() {
      const id = run.pick(...ids);
      const valid = instanceData(id, ++writes);
      const skipped = run.pick(instanceData(id, -1), instanceData(id, writes, { enabled: false }), '{}');
      if (run.pick(true, true, false)) return write(id, run.pick(valid, valid, skipped));
      return run.operate((zk) => zk.deleteTree(run.pick(`${root}/${id}`, `${root}/${id}`, root)));
    },
    change: () => write('i1', instanceData('i1', ++writes)),
    promises: [
      (viewer, actor) => picksByStrategy(run, viewer, actor),
      (viewer, actor) => skipsMarkedInstances(run, viewer, actor),
      (viewer, actor) => skipsUnreadableInstances(run, viewer, actor),
      (viewer, actor) => skipsInvalidPayloads(run, viewer, actor),
      (viewer, actor) => picksBeforeReady(run, viewer, actor),
      (_, actor) => outlastsFirstDenial(run, actor),
      (_, actor) => findsDubboProviders(run, actor),
    ],
  };
}

const membersOf = (members: Iterable<GroupMember<number>>): unknown[] => [...members].map(({ id, data }) => [id, data]);

async function* groupStates(run: Run, workers: Group<number>, options: LoopOptions): AsyncGenerator<unknown, void> {
  const copy = new Map<string, GroupMember<number>>();
  let isFirst = true;
  for await (const { joined, left, members } of workers.changes(options)) {
    run.check(isFirst || joined.length + left.length > 0, 'a loop yields only changes');
    isFirst = false;
    for (const member of left) {
      run.check(isDeepStrictEqual(copy.get(member.id), member), 'a member leaves as it has joined');
      copy.delete(member.id);
    }
    for (const member of joined) {
      run.check(!copy.has(member.id), 'a member whose data has changed leaves and joins');
      copy.set(member.id, member);
    }
    const replayed = [...copy.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    run.check(isDeepStrictEqual(members, replayed), 'joins and leaves add up to the members, ordered by id');
    yield membersOf(members);
  }
}

function groupAt(run: Run, root: string): ViewModel<Group<number>> {
  let isStuck = false;
  let writes = 0;
  return {
    root,
    essential: run.pick(root, `${root}/i1`),
    async open({ zk, signal }) {
      const workers = group(zk, root, { codec: slowCodec(run, () => isStuck) });
      await workers.members({ signal });
      return workers;
    },
    ask: (workers) => workers.members(),
    slowDown: () => (isStuck = true),
    states: (workers, options) => groupStates(run, workers, options),
    expected: () => childrenOf(run, root).map(([id, data]) => [id, Number(data) >= 0 ? Number(data) : null]),
    disturb() {
      const path = `${root}/${run.pick(...ids)}`;
      if (run.pick(true, true, false)) return run.write(path, run.pick(`${++writes}`, `${++writes}`, '-1'));
      return run.operate((zk) => zk.deleteTree(run.pick(path, path, root)));
    },
    change: () => run.write(`${root}/i1`, `${++writes}`),
    promises: [
      async (viewer, actor) => {
        await viewer.follows(actor);
        const members = await viewer.view.members();
        run.check(isDeepStrictEqual(membersOf(members), viewer.model.expected()), 'members lists the whole group');
        const stat = await run.operator.exists(`${root}/i1`);
        run.check(isDeepStrictEqual(members[0].since, stat?.ctime), 'a member has the time at which it joined');
      },
      async ({ view, model }) => {
        const giveUp = new AbortController();
        run.clock.after(run.pick(0, 3, 8, 15), () => giveUp.abort());
        const result = await view.members({ signal: giveUp.signal }).then(membersOf, (error: unknown) => error);
        const isWhole = isDeepStrictEqual(result, model.expected());
        run.check(isWhole || result === giveUp.signal.reason, 'members lists the whole group, or rejects');
      },
    ],
  };
}

export const discovery: Scenarios = {
  'services.of': (run) => checkView(run, (root) => serviceAt(run, root)),
  'group.changes': (run) => checkView(run, (root) => groupAt(run, root)),
};
