// An accident after hours of deliberate deletes, consumers and redeployments. The test records each delete itself.

import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { formatSessionId } from '@corral/protocol';
import { expect, it } from 'vitest';
import { Random } from '../../../harness/random.ts';
import { seed, sized } from '../../../harness/tier.ts';
import { printedCommand } from './advice.ts';
import { scene, stoppedClock } from './scene.ts';

type Delete = Readonly<{ session: string; zxid: number; node: string }>;
type Plan = Record<'deleters' | 'leftOut', { range: string; command: string }[]>;

function isIn(range: string, { session, zxid }: Delete): boolean {
  const [id, first, last] = range.split(/[:-]/);
  return id === session && Number(first) <= zxid && zxid <= Number(last);
}

const accidents = ['clean', 'interrupted', 'failed', 'paused', 'writing', 'shared', 'by the consumer'] as const;
const seeds = Array.from({ length: sized('ACCIDENTS', { ci: 7, full: 28, long: 210 }) }, (_, at) => seed + at);

it.each(seeds)('only named deletes are reverted, and the printed commands complete the tree (seed %i)', async (own) => {
  const [random, accident, skip] = [new Random(own), accidents[own % accidents.length], stoppedClock()];
  const { zk, plain, admin, env } = await scene({ forceSync: 'no' });
  const session = () => connect(env.CORRAL_SERVER);
  await using consumer = await session();
  await using worker = await session();
  const deletes: Delete[] = [];
  let serial = 0;
  const add = async (path: string, mode: 'persistent' | 'persistentSequential' = 'persistent') =>
    (await zk.create(path, `v${serial++}`, { mode })).path;
  const read = async (path: string) => `${path} = ${await zk.getText(path)}`;
  async function list(path: string): Promise<string[]> {
    if ((await zk.exists(path)) === null) return [];
    const names = (await zk.children(path)).children.toSorted();
    return [path, ...(await Promise.all(names.map((name) => list(`${path}/${name}`)))).flat()];
  }
  const tree = async () => Promise.all((await list('/app')).map(read));
  async function remove(paths: readonly string[], by?: Client): Promise<void> {
    const client = by ?? (await session());
    for (const path of paths.toReversed()) {
      const node = await read(path);
      await client.delete(path);
      deletes.push({ session: formatSessionId(client.session!.id), zxid: Number(client.lastZxid), node });
    }
    if (by === undefined) await client.close();
  }
  async function deploy(top: string): Promise<void> {
    await remove(await list(top));
    const names = ['', '/batches', '/grants', '/queue', '/tables', '/tables/users', `/tables/t${serial}`];
    for (const name of names) if (`/app${name}`.startsWith(top)) await add(`/app${name}`);
  }
  async function consume(): Promise<void> {
    for (let left = 2; left > 0; left--) await add('/app/queue/n-', 'persistentSequential');
    await remove([(await list('/app/queue'))[1]], consumer);
  }
  async function finishBatch(): Promise<void> {
    const batch = await add(`/app/batches/b${serial}`);
    const [first, second] = [await add(`${batch}/x`), await add(`${batch}/y`)];
    await remove([first], worker);
    await expect(worker.delete(batch)).rejects.toThrow();
    await remove([batch, second], worker);
  }
  const revoke = async () => remove([await add(`/app/grants/g${serial}`)]);
  const redeploy = () => deploy(random.pick(['/app', '/app/tables']));

  await deploy('/app');
  for (let left = 25; left > 0; left--) {
    await random.pick([consume, consume, finishBatch, revoke, redeploy])();
    skip(random.pick([5, 60, 600, 3000]));
  }
  const [before, paths, deliberate] = [await tree(), await list('/app'), deletes.length];
  await using operator = await session();
  const firstPart = paths.splice(-2 - random.below(paths.length - 3));
  const culprit = accident === 'by the consumer' ? consumer : operator;
  await remove(firstPart, culprit);
  if (accident === 'failed') {
    // A client recreates a node with a new value, which the second attempt deletes too.
    paths.push(await add(firstPart[0]));
    await expect(operator.delete('/app')).rejects.toThrow();
  }
  if (accident === 'writing') await operator.set('/app', await zk.getText('/app'));
  if (['interrupted', 'failed', 'paused'].includes(accident)) skip(random.pick([5, 60, 3000]));
  await remove(paths, ['interrupted', 'failed', 'shared'].includes(accident) ? undefined : culprit);
  const isMistake = (range: string) => deletes.slice(deliberate).some((one) => isIn(range, one));

  const codes: number[] = [];
  for (let line: string | undefined = `restore /app ${admin}`; line !== undefined;) {
    const earlier = await tree();
    const { code, out, err } = await plain(`${line} -y -o json`);
    expect(codes.push(code), err).toBeLessThan(6);
    const [{ deleters, leftOut }, now] = [JSON.parse(out) as Plan, await tree()];
    const named = deletes.filter((one) => deleters.some(({ range }) => isIn(range, one))).map(({ node }) => node);
    const pathsOf = (nodes: string[]) => new Set(nodes.map((node) => node.split(' ')[0]));
    if (code === 0) expect(pathsOf(now)).toEqual(pathsOf(named));
    else expect(now).toEqual(earlier);
    expect(now.filter((node) => !named.includes(node) || !before.includes(node))).toEqual([]);
    const missed = leftOut.find(({ range }) => isMistake(range))?.command;
    line =
      missed?.replaceAll(/^corral |'/g, '') ??
      printedCommand(err, 'to leave them out', 'for their older state')?.join(' ');
  }
  expect([codes.at(-1), await tree()]).toEqual([0, before]);
  if (accident === 'clean') expect(codes).toEqual([0]);
  if (['failed', 'paused', 'writing'].includes(accident)) expect(codes[0]).toBe(6);
});
