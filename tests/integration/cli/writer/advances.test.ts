// The limits of the writer under a leader that advances counters one number at a time.

import { expect, it } from 'vitest';
import type { LiveTree } from '@corral/history';
import { corralBesideServer } from '../corral.ts';
import { item, scene, withoutGuards, world } from './suite.ts';

const corral = corralBesideServer();
const leader = { address: () => `127.0.0.1:${corral.port}`, large: 1100, wrap: withoutGuards };
const copy = { goal: { mode: 'copy' }, only: 'content' } as const;

it('a copy advances 1,000 numbers in all, first those of copied sequential children', async () => {
  const { top, write, take } = await scene(leader);
  const nodes = { '': { sequence: 700 }, [item(699)]: {}, '/a': { sequence: 400 }, '/b': { sequence: 200 } };
  await expect(write(nodes, copy)).rejects.toMatchObject({ path: `${top}/a`, option: 'largeCounters' });
  const { warnings, cost } = await write(nodes, { ...copy, largeCounters: 'skip' });
  expect(warnings).toEqual([{ reason: 'counterLarge', paths: [`${top}/a`] }]);
  expect(cost).toEqual({ operations: 4 + 2 * (697 + 200), transactions: 1 });
  expect(await take()).toBeGreaterThanOrEqual(700);
});

it('a copy of many named children needs no choice, neither at first nor when more have come', async () => {
  const { write } = await scene(leader);
  for (const count of [1100, 2300]) {
    const children = Array.from({ length: count }, (_, at) => [`/child-${at}`, {}]);
    const { warnings } = await write({ '': { sequence: count }, ...Object.fromEntries(children) }, copy);
    expect(warnings).toEqual([]);
  }
});

it.each([
  ['copy', copy, 1002],
  ['move', { goal: { mode: 'move' } }, 100_002],
  ['restore', {}, 100_002],
] as const)('a %s stops above its limit, unless it may omit the counter', async (_, run, sequence) => {
  for (const choice of [{ counters: false }, { largeCounters: 'skip' }] as const) {
    const { top, app, write, take } = await scene(leader);
    const nodes = { '': { sequence }, [item(7)]: {} };
    const message = expect.stringContaining(`the limit is ${sequence - 2} numbers`);
    await expect(write(nodes, run)).rejects.toMatchObject({ message, option: 'largeCounters' });
    expect(await app.exists(top)).toBeNull();
    await write(nodes, { ...run, ...choice });
    expect(await take()).toBe(1);
  }
});

it('a long advance comes last, and an interruption opens its parent', async () => {
  const { top, app, write, take } = await scene(leader);
  const nodes = { '': { sequence: 3000 }, '/z': { acl: world(1) }, '/z/a': {} };
  const stop = new AbortController();
  const wrap = (tree: LiveTree): LiveTree => ({ ...tree, interrupted: () => stop.signal });
  const between = async (done: number): Promise<void> => {
    if (done !== 5) return;
    await expect(take()).rejects.toMatchObject({ code: 'NoAuth' });
    stop.abort();
  };
  const run = { ...copy, largeCounters: 'advance' } as const;
  await expect(write(nodes, { ...run, wrap, between })).rejects.toThrow(`creates below ${top} work again`);
  expect([(await app.getAcl(top)).acl, (await app.getAcl(`${top}/z`)).acl]).toEqual([world(31), world(1)]);
  const { cost, transactions } = await write(nodes, run);
  expect([cost, await take()]).toEqual([{ operations: 2 + 2 * 2899, transactions }, 3000]);
});

it.each([1 | 2, 1 | 2 | 4])(
  'a copy omits a counter that it may not raise only on request (perms %i)',
  async (perms) => {
    const { top, app, write, text } = await scene(leader);
    await app.create(top, '', { acl: world(perms) });
    const nodes = { '': { data: 'new', sequence: 5 } };
    await expect(write(nodes, copy)).rejects.toMatchObject({ code: 'NoAuth', option: 'largeCounters' });
    const { warnings } = await write(nodes, { ...copy, largeCounters: 'skip' });
    expect([warnings, await text('')]).toEqual([[{ reason: 'counterRefused', paths: [top] }], 'new']);
  },
);
