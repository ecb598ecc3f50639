// What holds for every method: its options reach each of its requests, and it stays within its scope.

import { json } from '@corral/client';
import type { Client, ReadOptions, SchemaResult } from '@corral/client';
import { acl } from '../../contracts/recipe.ts';
import type { Race, Races } from '../../run/race.ts';
import { withSetUp } from '../../run/run.ts';
import type { Scenarios } from '../../run/run.ts';
import { clientRaces, codeOf, gaveUp } from './parts.ts';
import { wired } from './wire.ts';

type Method = (zk: Client, options: ReadOptions) => Promise<unknown>;

const deepPath = '/p'.repeat(12);
const buildTree = (zk: Client): Promise<unknown> =>
  zk.multi().create('/t', '0').create('/t/a').create('/t/b').create('/t/b/c').commit();

const reads: readonly Method[] = [
  (zk, options) => zk.get('/t', { ...options, codec: json() }),
  (zk, options) => zk.getText('/t', options),
  (zk, options) => zk.exists('/missing', options),
  (zk, options) => zk.children('/t', options),
  (zk, options) => zk.childrenWithData('/t', options),
  (zk, options) => zk.getAcl('/t', options),
  (zk, options) => zk.ephemerals('/', options),
  (zk, options) => zk.countDescendants('/t', options),
  (zk, options) => zk.multiRead().get('/t').commit(options),
];

const simple: readonly Method[] = [
  ...reads,
  (zk, options) => zk.sync('/', options),
  (zk, options) => zk.create('/n', '', options),
  (zk, options) => zk.set('/t', '1', options),
  (zk, options) => zk.delete('/t/a', options),
  (zk, options) => zk.setAcl('/t', acl, options),
  (zk, options) => zk.multi().delete('/t/a').commit(options),
];

/** Each takes several requests. */
const compound: readonly Method[] = [
  (zk, options) => zk.childrenWithData('/t', { ...options, consistency: 'linearizable' }),
  (zk, options) => zk.create('/p/q/n', '', { ...options, parents: 'persistent' }),
  (zk, options) => zk.create(deepPath, '', { ...options, parents: 'container' }),
  (zk, options) => zk.put('/p/n', '', { ...options, parents: 'persistent', idempotent: true }),
  (zk, options) => zk.ensurePath('/p/n', options),
  (zk, options) => zk.update('/t', json<number>(), (count) => count + 1, options),
  (zk, options) => zk.deleteTree('/t', options),
];

/** Interrupts one of the requests of a call. That must end the call. */
async function interrupt(race: Race, zk: Client, method: Method, nth: number): Promise<void> {
  const { run } = race;
  const over = new AbortController();
  const abort = (): Promise<void> => race.wait(0).then(() => (over.abort(gaveUp), race.wait(400)));
  const [options, fault, ofRead, ofWrite] = run.pick(
    [{ signal: over.signal }, abort, /gave up$/, /^Aborted ambiguous/],
    [{ timeout: 300 }, { delay: 400 }, /^OperationTimeout$/, /^OperationTimeout ambiguous/],
    [{ pin: zk.session!.id }, 'expire', /^SessionExpired$/, /^(SessionExpired|ConnectionLoss ambiguous)/],
  );
  const injected = race.inject({ nth, do: fault, isOptional: nth > 1 });
  const end = await codeOf(method(zk, options));
  injected.remove();
  const op = injected.hits.at(0)?.op;
  if (op === undefined) return race.expectEqual(end, 'done');
  const expected = /^(create|set|delete|multi$)/.test(op) ? ofWrite : ofRead;
  race.expectEqual(expected.test(end) ? expected : end, expected);
}

const limits: Races = {
  async 'no method runs with an aborted signal, or in another session than its pin'(race) {
    const { run, zk } = race;
    await buildTree(zk);
    const before = JSON.stringify(run.nodes(race.root));
    const createProtected: Method = (client, options) => client.create('/n', '', { ...options, protected: true });
    for (const method of [...simple, ...compound, createProtected]) {
      race.expectEqual(await codeOf(method(zk, { signal: AbortSignal.abort(gaveUp) })), 'gave up');
      race.expectEqual(await codeOf(method(zk, { pin: zk.session!.id + 1n })), 'SessionExpired');
    }
    await zk.sync();
    race.expectEqual(JSON.stringify(run.nodes(race.root)), before);
  },

  async 'signal, timeout and pin hold for each request of a call'(race) {
    const { run } = race;
    for (let round = 0; round < 4; round++) {
      const zk = race.zk.scope(`/${round}`);
      await race.zk.create(`/${round}`);
      await buildTree(zk);
      if (round === 0) await interrupt(race, zk, run.pick(...simple), 1);
      else await interrupt(race, zk, run.pick(...compound), run.pick(1, 2, 2, 2, 3, 3, 4, 6, 8, 10, 12, 14));
      await zk.sync();
    }
  },

  async 'a create stays in its session while it looks for its ancestors'(race) {
    race.inject({ op: 'exists', do: 'expire' });
    race.expectEqual(await codeOf(race.zk.create(deepPath, '', { parents: 'persistent' })), 'SessionExpired');
  },

  async 'a linearizable read fails with its sync, and sets no watch then'(race) {
    const { zk } = await wired(race);
    await buildTree(zk);
    const watched: Method = (client, options) => client.get('/t', { ...options, watch: () => undefined });
    const missing: Method = (client, options) => client.get('/missing', options);
    for (const read of [...reads, watched, missing]) {
      race.inject({ session: zk.session!.id, op: 'sync', do: { error: 'ThrottledOp' } });
      race.expectEqual(await codeOf(read(zk, { consistency: 'linearizable' })), 'ThrottledOp');
    }
    race.expectEqual(zk.stats().watches, 0);
  },

  async 'only an idempotent call is repeated, and a scope passes its defaults on'(race) {
    const { run, zk } = race;
    const scope = zk.scope('/', { idempotent: true }).scope('/', { callTimeout: 20_000 }).scope('/');
    race.expectEqual([scope.callTimeout, zk.callTimeout], [20_000, 15_000]);
    await buildTree(zk);
    const lost = 'ConnectionLoss ambiguous';
    const [client, options, expected] = run.pick(
      [scope, {}, 'done'],
      [scope, { idempotent: false }, lost],
      [scope.scope('/', { idempotent: false }), {}, lost],
      [zk, {}, lost],
    );
    const writes = [
      [() => client.set('/t', '1', options), expected],
      [() => client.put('/t', '2', options), expected],
      [() => client.delete('/t/a', options), expected],
      [() => client.create('/n'), lost],
      [() => client.multi().set('/t', '3').commit(), lost],
      [() => client.update('/t', json<number>(), (count) => count + 1), 'BadVersion ambiguous'],
    ] as const;
    for (const [write, end] of writes) {
      race.inject({ op: 'write', when: 'afterApply', do: 'disconnect' });
      race.expectEqual(await codeOf(write()), end);
      await zk.sync();
    }
  },
};

const results: Races = {
  async 'every conditional write requires its version'(race) {
    const { zk } = race;
    await zk.multi().create('/n').set('/n', '').commit();
    await zk.setAcl('/n', acl, { version: 0 });
    const writes: ((version: number) => Promise<unknown>)[] = [
      (version) => zk.set('/n', '', { version, idempotent: race.run.pick(true, false) }),
      (version) => zk.delete('/n', { version, idempotent: race.run.pick(true, false) }),
      (version) => zk.setAcl('/n', 'open', { version }),
      async (version) => await zk.multi().set('/n', '', { version }).commit(),
      async (version) => await zk.multi().delete('/n', { version }).commit(),
      async (version) => await zk.multi().check('/n', version).commit(),
    ];
    for (const write of writes) {
      race.expectEqual(await codeOf(write(0)), 'BadVersion');
      // On the wire, both would match.
      for (const version of [-1, 2 ** 32 + 1])
        race.expectEqual((await codeOf(write(version))).split(':')[0], 'TypeError');
    }
  },

  async 'every way to create keeps the mode, the ACL and the data'(race) {
    const { run, root } = race;
    const { zk } = await wired(race);
    const [kind, mode] = run.pick(
      ['persistent', { mode: 'persistentSequential' }],
      ['ephemeral', { mode: run.pick('ephemeral', 'ephemeralSequential') }],
      ['container', { mode: 'container' }],
      ['ttl', { mode: run.pick('ttl', 'sequentialTtl'), ttl: 100_000 }],
    );
    const isSequential = /sequential/i.test(mode.mode);
    const data = run.pick(null, '', 'é');
    const options = { ...mode, acl };
    const all = [
      await zk.create(isSequential ? '/' : '/a', data, options),
      await zk.create(isSequential ? '/b/' : '/b/n', data, { ...options, parents: 'persistent' }),
      await zk.create('/c/n', data, { ...options, parents: 'container', protected: true }),
      await zk.create(deepPath, data, { ...options, parents: 'persistent' }),
      ...(await zk.multi().create('/d', data, options).commit()),
    ];
    for (const { path, stat } of all) {
      const node = run.nodes(root + path)[0];
      const found = await zk.get(path);
      race.expectEqual(
        [node.ephemeralOwner ? 'ephemeral' : (node.kind ?? 'persistent'), /\d{10}$/.test(path)],
        [kind, isSequential],
      );
      race.expectEqual(
        [found.stat.czxid, found.hasData, Buffer.from(found.data).toString()],
        [stat.czxid, data !== null, data ?? ''],
      );
      race.expectEqual((await zk.getAcl(path)).acl.length, acl.length);
    }
  },

  async 'deleteTree counts exactly through a lost response or a late child'(race) {
    const { run, zk } = race;
    await buildTree(zk);
    const hasLateChild = run.pick(true, false);
    if (hasLateChild) race.before({ op: 'write' }, () => race.rival.create('/t/late'));
    else race.inject({ op: 'write', when: 'afterApply', do: 'disconnect' });
    const count = await zk.deleteTree('/t');
    race.expectEqual([count, await zk.exists('/t')], [hasLateChild ? 5 : 4, null]);
  },

  async 'every listing has the names and the data of its children'(race) {
    const { zk } = race;
    const names = ['a', 'é', 'b', '节点', 'c'].slice(0, race.run.pick(1, 3, 5)).sort();
    await Promise.all(names.map((name) => zk.create(`/${name}`, name)));
    const [listed] = await zk.multiRead().children('/').commit();
    const withData = [...(await zk.childrenWithData('/'))].map(
      ([name, { data }]) => name + Buffer.from(data).toString(),
    );
    race.expectEqual((await zk.children('/')).children.toSorted(), names);
    race.expectEqual(listed.ok && listed.value.toSorted(), names);
    race.expectEqual(
      withData.sort(),
      names.map((name) => name + name),
    );
  },

  async 'a schema decides what a read returns, also if it takes its time'(race) {
    const { zk } = race;
    const validate = async (value: unknown): Promise<SchemaResult<number>> =>
      value === 0 ? { value: 7 } : { issues: [{ message: 'not 0' }] };
    const codec = json({ '~standard': { version: 1, vendor: 'test', validate } });
    race.expectEqual((await zk.update('/', codec, (value) => value + 1)).data, 8);
    race.expectEqual(await codeOf(zk.get('/', { codec })), 'InvalidData');
  },

  async 'a commit sends what its builder held at the call, as often as it is called'(race) {
    const { zk } = race;
    const writing = zk.multi().set('/', '');
    const reading = zk.multiRead().get('/');
    const first = Promise.all([writing.commit(), reading.commit()]);
    const second = Promise.all([writing.set('/', '').commit(), reading.children('/').commit()]);
    const counts = (await Promise.all([first, second])).flat().map(({ length }) => length);
    race.expectEqual([counts, (await zk.exists('/'))?.version], [[1, 1, 2, 2], 3]);
  },

  async 'put gives its ACL only to a new node'(race) {
    const { zk } = race;
    await zk.put('/n', '', { acl });
    await zk.put('/n', '', { acl: 'open' });
    race.expectEqual((await zk.getAcl('/n')).acl.length, acl.length);
    race.expectEqual(await codeOf(zk.put('/p/n', '')), 'NoNode');
  },

  async 'a scope sees only its own subtree'(race) {
    const { zk } = await wired(race);
    const mode = 'ephemeral';
    await zk.multi().create('/a').create('/a/n', '1', { mode }).create('/ab', '', { mode }).commit();
    const scope = zk.scope('/a');
    race.expectEqual([await scope.ephemerals(), await scope.countDescendants('/')], [['/n'], 1]);
    race.expectEqual([...(await scope.childrenWithData('/')).keys()], ['n']);
    race.expectEqual([await scope.deleteTree('/'), await scope.deleteTree('/')], [2, 0]);
    race.expectEqual((await zk.children('/')).children, ['ab']);
  },
};

export const methods: Scenarios = {
  'client.methods': withSetUp(
    (random) => ({ config: { 'keeper.extensions': random.chance(0.3) } }),
    clientRaces({ ...limits, ...results }),
  ),
};
