// On a read-only server, background work waits for a writable one, and other calls fail at once.

import { startEnsemble } from '@corral/testing';
import { expect, onTestFinished, test } from 'vitest';
import {
  doubleBarrier,
  election,
  group,
  lock,
  partitions,
  persistentNode,
  persistentTtlNode,
  queue,
  services,
} from './index.ts';
import { uses } from './testing/uses.ts';
import { captureWarnings } from './testing/warnings.ts';

async function start() {
  const config = { 'readonlymode.enabled': true, extendedTypesEnabled: true };
  const ensemble = await startEnsemble({ clock: 'virtual', leaks: 'ignore', config });
  const warnings = captureWarnings();
  onTestFinished(() => ensemble.close());
  const { clock } = ensemble;
  const zk = await ensemble.connect({ server: 1, sessionTimeout: 6000, readOnly: 'allow' });
  const other = await ensemble.connect({ server: 2, sessionTimeout: 40_000 });
  async function isolate() {
    ensemble.isolate(1);
    await clock.advance('30s');
    expect(zk.state).toBe('readonly');
  }
  async function heal() {
    ensemble.heal();
    await clock.advance('30s');
    expect(zk.state).toBe('connected');
  }
  return { ensemble, clock, zk, other, warnings, isolate, heal };
}

const untilAborted = (signal) => new Promise((resolve) => signal.addEventListener('abort', resolve));

/** Starts each kind of background work. Returns the errors that ended any, and a function that stops all. */
function startWork(zk) {
  const stop = new AbortController();
  const { signal } = stop;
  const lead = (term) => untilAborted(AbortSignal.any([term.signal, signal]));
  const nodes = [persistentNode(zk, '/node', 'x'), persistentTtlNode(zk, '/ttl', 'x', { ttl: 4000 })];
  const running = [
    election(zk, '/run').run(lead, { signal }),
    (async () => {
      for await (const term of election(zk, '/terms').terms({ signal })) await lead(term);
    })(),
    queue(zk, '/jobs').process(() => undefined, { signal }),
    partitions(zk, '/parts', { id: 'me', parts: ['a'] }).run((part) => untilAborted(part.signal), { signal }),
  ];
  const ended = [];
  for (const each of [...running, ...nodes.map(({ ready }) => ready)]) each.catch((error) => ended.push(error));
  async function end() {
    stop.abort();
    await Promise.allSettled([...running, ...nodes.map((node) => node.close())]);
  }
  return { ended, end };
}

async function expectWork({ clock, zk, other }) {
  for (const path of ['/run', '/terms', '/parts/locks/a'])
    expect((await other.children(path)).children).toHaveLength(1);
  expect((await other.exists('/node')).ephemeralOwner).toBe(zk.session.id);
  expect(await other.exists('/ttl/touch')).not.toBeNull();
  await queue(other, '/jobs').put(1);
  await clock.advance('1s');
  expect(await queue(other, '/jobs').peek()).toEqual([]);
}

test.each(['before', 'during'])('background work that begins %s read-only mode waits it out', async (when) => {
  const stage = await start();
  const { clock, zk, other, warnings } = stage;
  await queue(other, '/jobs').put(0, { delay: 20_000 });
  if (when === 'during') await stage.isolate();
  const { ended } = startWork(zk);
  await clock.advance('5s');
  if (when === 'before') await stage.isolate();
  const requests = zk.stats().requests;
  await clock.advance('20s');
  expect(zk.stats().requests).toBe(requests);
  expect(warnings).toEqual([expect.stringMatching(/read-only.*NotReadOnly/)]);
  await stage.heal();
  expect(ended).toEqual([]);
  await expectWork(stage);
});

test('background work stops at once on a read-only server', async () => {
  const { clock, zk, other, isolate, heal } = await start();
  await queue(other, '/jobs').put(0);
  await isolate();
  const { end } = startWork(zk);
  await clock.advance('5s');
  await clock.until(end(), '1s');
  await heal();
  expect(await zk.ephemerals()).toEqual([]);
});

test('a hold is lost, and a waiter, a member and a registration return with the quorum', async () => {
  const { clock, zk, other, isolate, heal } = await start();
  const held = await lock(zk, '/held').acquire();
  const first = await lock(other, '/waited').acquire();
  const waiting = lock(zk, '/waited').acquire();
  await group(zk, '/group').join('me', null);
  await services(zk, '/services').register({ name: 'pay', id: 'one' });
  await isolate();
  expect(held.signal.reason).toMatchObject({ reason: 'session' });
  await clock.until(held.release(), '1s');
  await first.release();
  await heal();
  expect((await clock.until(waiting, '1s')).state).toBe('held');
  for (const path of ['/group/me', '/services/pay/one']) expect(await other.exists(path)).not.toBeNull();
});

test.each(['with', 'without'])('leave %s a signal goes on waiting for the other parties', async (way) => {
  const { clock, zk, other, isolate, heal } = await start();
  const [early, late] = await Promise.all([zk, other].map((one) => doubleBarrier(one, '/a', { parties: 2 }).enter()));
  const leaving = early.leave(way === 'with' ? { signal: new AbortController().signal } : {});
  await isolate();
  await heal();
  await expect(clock.until(Promise.all([leaving, late.leave()]), '1s')).resolves.toHaveLength(2);
});

const calls = [
  'lock',
  'lockAll',
  'rwLock.acquireRead',
  'rwLock.acquireWrite',
  'semaphore',
  'lease',
  'barrier',
  'doubleBarrier',
  'counter',
  'ids',
];

test('other calls that write fail at once', async () => {
  const { clock, zk, isolate } = await start();
  await isolate();
  for (const name of [...calls, 'rateLimiter', 'once', 'queue', 'migrate', 'group', 'services', 'openConfig'])
    await expect(clock.until(uses[name](zk, '/path', {}), '1s'), name).rejects.toMatchObject({ code: 'NotReadOnly' });
  await expect(election(zk, '/path').campaign()).rejects.toMatchObject({ code: 'NotReadOnly' });
});

test('the replies of a read-only server do not extend the deadline of holds', async () => {
  const { zk, isolate, heal } = await start();
  await isolate();
  expect(zk.forRecipes.writableDeadline()).toBeLessThan(zk.clock.now());
  expect(zk.sessionDeadline).toBeGreaterThan(zk.clock.now());
  await heal();
  expect(zk.forRecipes.writableDeadline()).toBe(zk.sessionDeadline);
});
