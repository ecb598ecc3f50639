// Persistent nodes, memberships and registrations have the contract of a kept node.

import { isDeepStrictEqual } from 'node:util';
import { group, persistentNode, persistentTtlNode, services } from '@corral/recipes';
import type { PersistentNode, PersistentTtlNode, Registration } from '@corral/recipes';
import { checkKeeper } from '../../contracts/keeper.ts';
import type { KeeperModel, Kept } from '../../contracts/keeper.ts';
import { promptly, renewSession } from '../../contracts/promptness.ts';
import { privateAcl } from '../../contracts/viewer.ts';
import { bytes, withBuffer } from '../../contracts/writes.ts';
import type { Actor } from '../../run/actor.ts';
import type { Run, Scenarios } from '../../run/run.ts';

const ttl = 5000;

/** Equal texts are identical, unlike equal buffers. */
const withData = <T>(run: Run, value: number, call: (data: string | Uint8Array) => T): T =>
  run.pick(true, false) ? call(`${value}`) : withBuffer(`${value}`, call);

const keptOf = (run: Run, node: PersistentNode<Uint8Array>): Kept => ({
  path: () => node.path,
  set: (value, signal) => withData(run, value, (data) => node.set(data, { signal })),
  close: () => node.close(),
  agreesWith: () => node.exists,
});

/** Makes a node with the value 1, which it may get only while it is being created. */
async function openNode<N extends PersistentNode | PersistentTtlNode>(
  run: Run,
  make: (data: Uint8Array) => N,
): Promise<N> {
  const isSetEarly = run.pick(true, false, false);
  const node = withBuffer(isSetEarly ? '0' : '1', make);
  try {
    if (isSetEarly) await run.clock.sleep(run.pick(0, 1, 3, 6, 10));
    await (isSetEarly ? node.set('1') : node.ready);
    return node;
  } catch (error) {
    await node.close().catch(() => undefined);
    throw error;
  }
}

async function takeName(run: Run, path: string): Promise<void> {
  await run.operate((zk) => zk.create(path, 'foreign', { mode: 'ephemeral', parents: 'persistent' }));
}

/** Expects that `opening` waits for the operator's node at `path`, and then takes its place. */
async function waitsForName<T>(run: Run, path: string, opening: Promise<T>): Promise<T> {
  let hasResolved = false;
  void opening.then(() => (hasResolved = true));
  await run.clock.sleep(200);
  run.check(!hasResolved && run.stored(path) === 'foreign', 'a name that is taken is waited for');
  await run.operator.delete(path);
  await promptly(run, () => hasResolved && run.stored(path) !== undefined, 'a name is taken as soon as it is free');
  return await opening;
}

async function resolvesConflict(run: Run, actor: Actor, path: string): Promise<void> {
  await takeName(run, path);
  const onConflict = run.pick(undefined, 'wait', 'takeOver', 'fail');
  const node = persistentNode(actor.zk, path, 'own', { onConflict });
  if (onConflict === 'fail') {
    const { is } = await actor.call('ready', () => node.ready, { Conflict: 'always', ConflictError: 'always' });
    await node.close();
    run.check(is === 'refused' && !node.exists && run.stored(path) === 'foreign', 'a foreign node is left alone');
    return await run.operator.delete(path);
  }
  await (onConflict === 'takeOver' ? node.ready : waitsForName(run, path, node.ready));
  run.check(run.stored(path) === 'own' && node.exists, 'opening resolves when the node exists');
  await node.close();
  await using successor = persistentNode(actor.zk, path, 'successor');
  await successor.ready;
  const { czxid } = (await actor.zk.exists(path))!;
  await node.close();
  run.check((await actor.zk.exists(path))?.czxid === czxid && !node.exists, 'a second close deletes nothing');
}

/** Another client replaces a node that is being kept. */
async function yieldsToUsurper(run: Run, { zk }: Actor, path: string): Promise<void> {
  await using node = persistentNode(zk, path, 'own');
  await node.ready;
  await run.operator
    .multi()
    .delete(path)
    .create(path, 'foreign', { mode: run.pick('ephemeral', 'persistent') })
    .commit();
  await promptly(run, () => !node.exists, 'a node that another client has replaced does not exist');
  if (run.pick(true, false)) {
    await waitsForName(run, path, node.set('later'));
    return run.check(run.stored(path) === 'later', 'a set resolves when the node has the data');
  }
  await node.close();
  run.check(run.stored(path) === 'foreign', 'a foreign node is left alone');
  await run.operator.delete(path);
}

/** Closing a node that is still being created must leave nothing. */
async function closeEarly(run: Run, actor: Actor): Promise<void> {
  const mode = run.pick('ephemeral', 'ephemeralSequential');
  const node = persistentNode(actor.zk, `/r/early-${actor.name}`, '', { mode });
  await run.clock.sleep(run.pick(0, 5, 10, 15));
  if ((await actor.background('close', () => node.close())).is === 'done') return;
  await run.calm();
  await node.close();
}

function nodeIn(run: Run, dir: string): KeeperModel {
  const mode = run.pick('ephemeral', 'ephemeralSequential');
  const onConflict = run.pick('wait', 'takeOver', 'fail');
  return {
    async open({ zk }, acl) {
      const node = await openNode(run, (data) => persistentNode(zk, `${dir}/node`, data, { mode, onConflict, acl }));
      if (run.pick(true, false)) await node.set({} as never).catch(() => undefined);
      return keptOf(run, node);
    },
    valueOf: Number,
    promises: [
      (_, actor) => resolvesConflict(run, actor, `${dir}/taken`),
      (_, actor) => yieldsToUsurper(run, actor, `${dir}/taken`),
    ],
  };
}

async function outlastsProcess(run: Run, { zk }: Actor, path: string): Promise<void> {
  const node = persistentTtlNode(zk, path, 'data', { ttl });
  await node.ready;
  const { czxid } = (await zk.exists(path))!;
  const [touchMs, closeMs] = [ttl / 2 + 100, run.pick(10, 2 * ttl)];
  await run.clock.sleep(closeMs);
  const touch = await zk.exists(`${path}/touch`);
  run.check(run.clock.wall() - touch!.mtimeMs <= touchMs, 'a TTL node is refreshed twice in its TTL');
  await (run.pick(true, false) ? node.close() : node[Symbol.asyncDispose]());
  await run.clock.sleep(ttl - touchMs);
  run.check((await zk.exists(path))?.czxid === czxid, 'a closed TTL node stays for a while');
  await using restarted = persistentTtlNode(zk, path, 'later', { ttl });
  await restarted.ready;
  const { data, stat } = await zk.get(path);
  run.check(stat.czxid === czxid && Buffer.from(data).toString() === 'later', 'a quick restart goes unnoticed');
}

async function leavesSuccessorAlone(run: Run, actor: Actor, path: string): Promise<void> {
  const node = persistentTtlNode(actor.zk, path, 'data', { ttl });
  await node.ready;
  await run.operator.set(path, 'successor');
  await renewSession(run, actor);
  await run.clock.sleep(ttl);
  run.check(run.stored(path) === 'successor', "a TTL node leaves a successor's data alone");
  if (run.pick(true, false)) await node.close();
  await node.close('now');
  run.check(run.stored(path) === undefined, 'closing resolves when the node is gone');
  await using successor = persistentTtlNode(actor.zk, path, 'later', { ttl });
  await successor.ready;
  await node.close('now');
  run.check(run.stored(path) === 'later', 'a second close deletes nothing');
}

async function staysRefreshed(run: Run, kept: Kept, { zk, signal }: Actor): Promise<void> {
  const path = kept.path();
  const touchedAt = async (): Promise<number> => (await run.operator.exists(`${path}/touch`))?.mtimeMs ?? 0;
  await run.clock.sleep(100);
  const start = run.clock.wall();
  run.servers.faults.inject({ session: zk.session!.id, op: 'set', path, do: { error: 'NoAuth' } });
  await kept.set(0, signal).catch(() => undefined);
  await run.clock.sleep(100);
  run.check((await touchedAt()) >= start, 'a refused set does not put off the refresh');
  // Another child keeps the container. Its data has no keeper without the child, and is replaced.
  await run.operator.multi().create(`${path}/other`).delete(`${path}/touch`).set(path, '0').commit();
  await promptly(run, () => run.stored(`${path}/touch`) !== undefined, 'the child of a TTL node returns', ttl / 2);
  await run.operator.delete(`${path}/other`);
}

function ttlNodeIn(run: Run, dir: string): KeeperModel {
  return {
    async open({ zk }, acl) {
      const node = await openNode(run, (data) => persistentTtlNode(zk, `${dir}/node`, data, { ttl, acl }));
      return {
        path: () => node.path,
        set: (value, signal) => withData(run, value, (data) => node.set(data, { signal })),
        close: () => node.close('now'),
      };
    },
    valueOf: Number,
    refreshMs: ttl / 2,
    promises: [
      (_, actor) => outlastsProcess(run, actor, `${dir}/other`),
      (_, actor) => leavesSuccessorAlone(run, actor, `${dir}/other`),
      (kept, actor) => staysRefreshed(run, kept, actor),
    ],
  };
}

async function joinsWhenIdIsFree(run: Run, { zk }: Actor, dir: string): Promise<void> {
  const path = `${dir}/taken`;
  await takeName(run, path);
  const giveUp = new AbortController();
  const abandoned = group(zk, dir).join('taken', 0, { signal: giveUp.signal });
  run.clock.after(30, () => giveUp.abort());
  run.check((await abandoned.catch((error: unknown) => error)) === giveUp.signal.reason, 'a signal ends a join');
  await using member = await waitsForName(run, path, group<object>(zk, dir).join('taken', { cores: 4 }));
  run.check(run.stored(path) === '{"cores":4}', "the group's codec encodes a member's data");
  await member.set({ cores: 8 });
  run.check(run.stored(path) === '{"cores":8}', "the group's codec encodes a member's data");
  const thrown = await member.set({ cores: 1n }).catch((error: unknown) => error);
  run.check(thrown !== undefined && run.stored(path) === '{"cores":8}', 'a set rejects if the codec throws');
  await member.set('text');
  run.check(run.stored(path) === 'text', 'set stores text as it is');
}

async function joinsParty(run: Run, { zk }: Actor, dir: string): Promise<void> {
  const party = group(zk, dir, { names: 'kazoo' });
  await using member = await party.join('ann', null);
  const isParty = /\/[\da-f]{32}__party__$/.test(member.path) && run.stored(member.path) === 'ann';
  await using twin = await party.join('ann', null);
  run.check(twin.path !== member.path, 'each member of a party has its own node');
  run.check(isParty && (await party.members())[0]?.id === 'ann', "a party has kazoo's format");
}

function memberIn(run: Run, dir: string): KeeperModel {
  return {
    async open({ zk, signal }, acl) {
      const workers = group(zk, dir, { codec: bytes, acl });
      return keptOf(run, await withBuffer('1', (data) => workers.join('member', data, { signal })));
    },
    valueOf: Number,
    promises: [(_, actor) => joinsWhenIdIsFree(run, actor, dir), (_, actor) => joinsParty(run, actor, `${dir}-party`)],
  };
}

/** An update changes only its own fields, and callers see the instance as its owner does. */
async function updatesDescription(run: Run, { zk }: Actor, format: 'curator' | 'spring'): Promise<void> {
  const registry = services(zk, '/r');
  const details = format === 'spring' ? { format, metadata: { zone: 'a' } } : { payload: { zone: 'a' } };
  await using registration = await registry.register({ name: 'web', address: 'host', port: 1, ...details });
  await using view = registry.of('web');
  await registration.update({ port: 2 });
  await registration.update({ address: 'other' });
  const isListed = (): boolean => isDeepStrictEqual(view.instances(), [registration.instance]);
  await promptly(run, isListed, 'callers see an instance as it was described');
  const { port, url, metadata, payload } = registration.instance;
  const isWhole =
    format === 'spring'
      ? url === 'http://other:2' && metadata?.['zone'] === 'a'
      : isDeepStrictEqual({ payload }, details);
  run.check(port === 2 && isWhole, 'an update keeps the other fields');
  if (format === 'spring') {
    await registration.update({ enabled: true });
    await registration.update({ metadata: { instance_status: 'DOWN' } });
    await promptly(run, () => view.instances().length === 0, 'a status in new metadata replaces enabled');
    await registration.update({ metadata: {} });
  }
  run.check((await registry.names()).includes('web'), 'the registry names its services');
  await registration.update({ enabled: false });
  await registration.update({ port: 3 });
  await run.clock.sleep(30);
  run.check((await view.pick()) === null, 'a disabled instance is out of service');
  const isOutOfService = run.nodes('/r/web/')[0].data!.includes('OUT_OF_SERVICE');
  run.check(isOutOfService === (format === 'spring'), "a disabled instance has Spring's status");
  await registration.update({ enabled: true });
  await promptly(run, isListed, 'an enabled instance is in service again');
}

/** Overlapping updates add up, and one that fails leaves no trace in later ones. */
async function combinesUpdates(run: Run, { zk }: Actor): Promise<void> {
  const path = '/r/web/one';
  await using registration = await services(zk, '/r').register({
    name: 'web',
    id: 'one',
    address: 'host',
    port: 1,
  });
  const first = registration.update({ port: 2 });
  await run.clock.sleep(run.pick(0, 2, 5));
  await Promise.all([first, registration.update({ sslPort: 3 })]);
  const fail = run.pick(
    () => registration.update({ port: 9, payload: 1n }),
    () => registration.update({ port: 9 }, { signal: AbortSignal.abort() }),
    () => {
      run.servers.faults.inject({ session: zk.session!.id, op: 'set', path, do: { error: 'QuotaExceeded' } });
      return registration.update({ port: 9 });
    },
  );
  await fail().catch(() => undefined);
  await registration.update({ address: 'other' });
  const { address, port, sslPort } = JSON.parse(run.stored(path)!) as Record<string, unknown>;
  run.check(
    isDeepStrictEqual([address, port, sslPort], ['other', 2, 3]),
    'exactly the updates that resolve are stored',
  );
}

async function registersWhenIdIsFree(run: Run, { zk }: Actor): Promise<void> {
  const path = '/r/web/one';
  const register = (port: number, signal?: AbortSignal): Promise<Registration<unknown>> =>
    services(zk, '/r').register({ name: 'web', id: 'one', port }, { signal });
  await takeName(run, path);
  // An unreadable instance does not keep others from registering.
  await run.operator.create('/r/web/private', '', { acl: privateAcl });
  const giveUp = new AbortController();
  run.clock.after(run.pick(3, 40), () => giveUp.abort());
  const thrown = await register(1, giveUp.signal).catch((error: unknown) => error);
  run.check(thrown === giveUp.signal.reason, 'a signal ends a registration');
  const registration = await waitsForName(run, path, register(2));
  await registration.close();
}

function instanceIn(run: Run, dir: string): KeeperModel {
  const format = run.pick('curator', 'spring');
  const id = run.pick({}, { id: 'one' });
  const instance = { name: dir.slice('/r/'.length), address: 'host', port: 1, format, ...id };
  const keptAs = (registration: Registration<unknown>): Kept => ({
    path: () => `${dir}/${registration.instance.id}`,
    set: (port, signal) => registration.update({ port }, { signal }),
    close: () => registration.close(),
    agreesWith: (port) => registration.instance.port === port,
  });
  return {
    open: async ({ zk, signal }, acl) => keptAs(await services(zk, '/r', { acl }).register(instance, { signal })),
    valueOf: (data) => (JSON.parse(data) as { port: number }).port,
    promises: [
      (_, actor) => updatesDescription(run, actor, format),
      (_, actor) => combinesUpdates(run, actor),
      (_, actor) => registersWhenIdIsFree(run, actor),
    ],
  };
}

export const membership: Scenarios = {
  async persistentNode(run) {
    await Promise.all([closeEarly(run, run.pick(...run.actors)), checkKeeper(run, (dir) => nodeIn(run, dir))]);
  },

  async persistentTtlNode(run) {
    await checkKeeper(run, (dir) => ttlNodeIn(run, dir));
    const isLeft = ({ kind }: { readonly kind?: string }): boolean => kind === 'ttl';
    await run.eventually(() => !run.nodes('/r/').some(isLeft), 'a closed node goes after its TTL');
  },

  'group.join': (run) => checkKeeper(run, (dir) => memberIn(run, dir)),

  'services.register': (run) => checkKeeper(run, (dir) => instanceIn(run, dir)),
};
