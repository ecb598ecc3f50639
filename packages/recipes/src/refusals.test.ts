// Recipes at the limits of a server: a refusal fails at most the call that caused it.

import { json } from '@corral/client';
import { startServer } from '@corral/testing';
import { expect, onTestFinished, test } from 'vitest';
import { barrier, group, lock, once, openConfig, persistentNode, persistentTtlNode, queue, services } from './index.ts';
import { captureWarnings } from './testing/warnings.ts';

async function start(config = {}) {
  const server = await startServer({ clock: 'virtual', leaks: 'ignore', config });
  const warnings = captureWarnings();
  onTestFinished(() => server.close());
  return { server, clock: server.clock, zk: await server.connect({ maxRequestBytes: 4000 }), warnings };
}

async function createWithQuota(zk, path, count) {
  await zk.create(path);
  const limits = `count=-1,bytes=-1=;countHardLimit=${count}`;
  await zk.create(`/zookeeper/quota${path}/zookeeper_limits`, limits, { parents: 'persistent' });
  await zk.create(`/zookeeper/quota${path}/zookeeper_stats`, 'count=0,bytes=0');
}

async function workFor(clock, jobs, work) {
  const stop = new AbortController();
  const working = jobs.process(work, { drain: stop.signal, concurrency: 3 });
  await clock.advance('2m');
  stop.abort();
  await clock.until(working);
}

test.each(['ThrottledOp', 'BadArguments'])('views retry a watch that gets %s, and warn once', async (error) => {
  const { server, clock, zk, warnings } = await start();
  await services(zk, '/services').register({ name: 'pay', id: 'one' });
  const config = await openConfig(zk, '/config', json(), { seed: 1 });
  for (const op of ['get', 'addWatch']) server.faults.inject({ op, times: 5, do: { error } });
  const view = services(zk, '/services').of('pay');
  await zk.set('/config', '2');
  await clock.advance('30s');
  expect([config.value, (await view.pick()).id]).toEqual([2, 'one']);
  expect(warnings).toEqual([expect.stringContaining(error)]);
});

test('a client at its watch limit gets its turn, sees its loss, and follows a group', async () => {
  const { server, clock, zk } = await start({ watchBytesMax: 2000 });
  const other = await server.connect();
  await Promise.allSettled(Array.from({ length: 30 }, (_, n) => zk.exists(`/${n}`, { watch: () => undefined })));
  await expect(zk.exists('/one-more', { watch: () => undefined })).rejects.toThrow('BadArguments');
  const first = await lock(other, '/l').acquire();
  const waiting = lock(zk, '/l').acquire();
  await clock.advance('10s');
  await first.release();
  const held = await clock.until(waiting, '3s');
  await other.delete(held.path);
  await clock.advance('3s');
  expect(held.signal.reason).toMatchObject({ reason: 'deleted' });
  await group(other, '/workers').join('one', null);
  expect(await clock.until(group(zk, '/workers').members(), '3s')).toMatchObject([{ id: 'one' }]);
});

test('without an offline queue, no view or wait begins during an outage', async () => {
  const { server, clock } = await start();
  const zk = await server.connect({ offlineQueue: false });
  await server.kill();
  await clock.advance('1s');
  await expect(group(zk, '/g').members()).rejects.toThrow('ConnectionLoss');
  await expect(services(zk, '/s').of('a').pick()).rejects.toThrow('ConnectionLoss');
  await expect(openConfig(zk, '/c', json())).rejects.toThrow('ConnectionLoss');
  await expect(barrier(zk, '/b').wait()).rejects.toThrow('ConnectionLoss');
});

test('without an offline queue, verify does not confirm a lock that no server has confirmed', async () => {
  const { server, clock, zk } = await start();
  const holder = await server.connect({ offlineQueue: false });
  const held = await lock(holder, '/l').acquire();
  server.dropConnection(holder);
  server.cutOff(holder);
  await zk.delete(held.path);
  await clock.advance('1s');
  expect([holder.state, held.state]).toEqual(['suspended', 'held']);
  expect(await clock.until(held.verify(), '1m')).toBe(false);
});

test('a view that has failed for good warns, rejects, and keeps its last list', async () => {
  const { server, clock, zk, warnings } = await start();
  const registration = await services(zk, '/services').register({ name: 'pay', id: 'one' });
  const view = services(zk, '/services').of('pay');
  await view.ready;
  server.faults.inject({ op: 'get', do: { error: 'NoAuth' } });
  await registration.update({ port: 1 });
  await clock.advance('1s');
  await expect(view.pick()).rejects.toThrow('NoAuth');
  await expect(view.changes().next()).rejects.toThrow('NoAuth');
  expect(view.instances()).toMatchObject([{ id: 'one' }]);
  expect(warnings).toEqual([expect.stringContaining('/services/pay is no longer kept up to date')]);
});

test.each([
  ['an ephemeral node', (zk) => persistentNode(zk, '/node', 'old')],
  ['a TTL node', (zk) => persistentTtlNode(zk, '/node', 'old', { ttl: 10_000 })],
])('%s outlasts a set that fails', async (_, open) => {
  const { clock, zk } = await start();
  const node = open(zk);
  await node.ready;
  await expect(node.set({})).rejects.toThrow(TypeError);
  await expect(node.set('x'.repeat(5000))).rejects.toThrow('TooLarge');
  await zk.deleteTree('/node');
  await clock.advance('1m');
  expect(await zk.getText('/node')).toBe('old');
});

test.each([
  ['a membership', (zk, id) => group(zk, '/q').join(id, 1)],
  ['a registration', (zk, id) => services(zk, '/').register({ name: 'q', id })],
  ['a TTL node', (zk, id) => persistentTtlNode(zk, `/q/${id}`, '', { ttl: 10_000 }).ready],
])('%s returns once its quota has room again', async (_, open) => {
  const { server, clock, zk, warnings } = await start({ enforceQuota: true });
  const other = await server.connect();
  await createWithQuota(zk, '/q', 3);
  await open(zk, 'one');
  server.cutOff(zk);
  await clock.advance('5m');
  await other.create('/q/filler/child', '', { parents: 'persistent' });
  server.heal();
  await clock.advance('1m');
  expect(warnings[0]).toContain('QuotaExceeded');
  await expect(open(zk, 'two')).rejects.toThrow('QuotaExceeded');
  await other.deleteTree('/q/filler');
  await clock.advance('3s');
  expect((await other.children('/q')).children).toEqual(['one']);
});

test('a node that waits for room rejects a set, and can be closed', async () => {
  const { clock, zk } = await start({ enforceQuota: true });
  await createWithQuota(zk, '/q', 3);
  await zk.create('/q/filler');
  const node = persistentNode(zk, '/q/node', 'old');
  await node.ready;
  await zk.set('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;countHardLimit=2');
  await zk.delete('/q/node');
  await clock.advance('3s');
  for (const data of ['new', 'old']) await expect(clock.until(node.set(data), '3s')).rejects.toThrow('QuotaExceeded');
  await node.close();
  await zk.delete('/q/filler');
  await clock.advance('3s');
  expect(await zk.exists('/q/node')).toBeNull();
});

test('a registration forgets a refused update, also one that its caller has given up', async () => {
  const { clock, zk } = await start();
  const registration = await services(zk, '/s').register({ name: 'pay', id: 'one', payload: 'old' });
  const tooLarge = { payload: 'x'.repeat(5000) };
  await expect(registration.update(tooLarge)).rejects.toThrow('TooLarge');
  expect(registration.instance.payload).toBe('old');
  const stop = new AbortController();
  const givenUp = registration.update(tooLarge, { signal: stop.signal });
  stop.abort(new Error('given up'));
  await expect(givenUp).rejects.toThrow('given up');
  await clock.advance('1s');
  await Promise.all([registration.update({ enabled: false }), registration.update({ port: 1 })]);
  expect(JSON.parse(await zk.getText('/s/pay/one'))).toMatchObject({ payload: 'old', enabled: false, port: 1 });
});

test('a membership takes the same values as join', async () => {
  const { zk } = await start();
  const membership = await group(zk, '/workers').join('one', { cores: 4 });
  await membership.set({ cores: 8 });
  expect(await group(zk, '/workers').members()).toMatchObject([{ data: { cores: 8 } }]);
});

test('once keeps its result on a server without TTL nodes', async () => {
  const { zk, warnings } = await start({ extendedTypesEnabled: false });
  let runs = 0;
  const call = () => once(zk, '/mails').do('a', () => ++runs, { ttl: 1000 });
  expect([await call(), await call()]).toEqual([1, 1]);
  expect(warnings).toEqual([expect.stringContaining('extendedTypesEnabled')]);
});

test.each([
  ['/q', undefined],
  [`/${'队'.repeat(100)}`, 'ü'.repeat(50)],
])('the largest item can be retried, buried and revived (%#)', async (path, key) => {
  const { clock, zk } = await start();
  const jobs = queue(zk, path, { maxAttempts: 2 });
  let size = 4000;
  while (!(await jobs.put('x'.repeat(size), { key }).catch(() => false))) size--;
  await workFor(clock, jobs, () => Promise.reject(new Error('failed')));
  expect(await jobs.deadLetters()).toMatchObject([{ attempts: 2 }]);
  expect(await jobs.reviveAll()).toBe(1);
});

test('a worker passes over an item that it cannot claim', async () => {
  const { server, clock, zk, warnings } = await start();
  await queue(await server.connect(), '/q').putAll(['x'.repeat(5000), 'small']);
  const done = [];
  await workFor(clock, queue(zk, '/q'), ({ value }) => done.push(value));
  expect(done).toEqual(['small']);
  expect(warnings).toEqual([expect.stringContaining('stays in the queue')]);
});

test('a queue that has reached a hard count quota can be drained', async () => {
  const { clock, zk } = await start({ enforceQuota: true });
  await createWithQuota(zk, '/q', 12);
  const jobs = queue(zk, '/q');
  for (let n = 0; n < 5; n++) await jobs.put(n);
  await expect(jobs.put(5)).rejects.toThrow('QuotaExceeded');
  const done = new Set();
  await workFor(clock, jobs, ({ value }) => done.add(value));
  expect(done).toEqual(new Set([0, 1, 2, 3, 4]));
  expect(await jobs.put(5)).toBe(true);
});
