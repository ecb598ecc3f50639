// Subtree writes of `corral console` on Apache ZooKeeper, interrupted and repeated while another client writes.

import { setTimeout as sleep } from 'node:timers/promises';
import { ZkError, connect } from '@corral/client';
import type { Client } from '@corral/client';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { stop } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { startConsole } from './console.ts';

async function setUp() {
  const server = await startServer({ kind: 'apache', settings: { 'admin.enableServer': false } });
  const zk = await connect(server.connectString, { sessionTimeout: 40_000 });
  /** Starts a console that applies a change. The status is 0 if it does not respond. */
  const begin = async (change: object) => {
    const { child, json, send } = await startConsole(['-s', server.connectString, '--write', '--scan-rate', '100000']);
    const { id: plan = '' } = await json('POST /subtree/plan', { change });
    const status = send('POST /subtree/apply', { change, plan }).then(
      (response) => response.status,
      () => 0,
    );
    return { child, status };
  };
  const names = async (path: string) => ((await zk.exists(path)) ? (await zk.children(path)).children.toSorted() : []);
  return { zk, begin, names, [Symbol.asyncDispose]: () => zk.close() };
}

/** Creates children until the returned function is called, which resolves to their names. */
function keepWriting(zk: Client, parent: string, pauseMs: number): () => Promise<string[]> {
  const [names, done] = [[] as string[], new AbortController()];
  const writing = (async () => {
    for (; !done.signal.aborted && zk.state !== 'closed'; await sleep(pauseMs))
      try {
        await zk.create(`${parent}/theirs-${names.length}`);
        names.push(`theirs-${names.length}`);
      } catch (error) {
        if (!ZkError.is(error, 'NoNode')) throw error;
      }
  })();
  return () => (done.abort(), writing.then(() => names));
}

test.each(['SIGKILL', 'SIGINT'] as const)('an import survives %s', async (signal) => {
  await using world = await setUp();
  const { zk, begin, names } = world;
  const ours = Array.from({ length: 4000 }, (_, n) => `n${n}`);
  const nodes = ours.map((name) => JSON.stringify({ path: `/${name}`, data: name })).join('\n');
  const change = { action: 'import', to: '/app', nodes };
  const finish = keepWriting(zk, '/app', 20);
  const { child, status } = await begin(change);
  await until(() => zk.exists('/app/n0'), { intervalMs: 1 });
  await stop(child, signal);
  // Ctrl-C waits for the write; after a kill, the operator repeats it.
  if (signal === 'SIGINT') expect([child.exitCode, await status]).toEqual([0, 200]);
  else {
    expect(await zk.exists('/app/n999')).toBeNull();
    expect(await (await begin(change)).status).toBe(200);
  }
  const theirs = await finish();
  expect(await zk.getText('/app/n999')).toBe('n999');
  expect(await names('/app')).toEqual([...ours, ...theirs].toSorted());
});

test('a move that is killed, or races with a writer, leaves all nodes at one place', async () => {
  await using world = await setUp();
  const { zk, begin, names } = world;
  const ours = Array.from({ length: 300 }, (_, n) => `n${n}`);
  await ours.reduce((multi, name) => multi.create(`/from/${name}`, name), zk.multi().create('/from')).commit();
  const change = { action: 'move', path: '/from', to: '/to' };
  const finish = keepWriting(zk, '/from', 100);
  await (
    await begin(change)
  ).status;
  const all = [...ours, ...(await finish())].toSorted();
  for (let delayMs = 50; await zk.exists('/from'); delayMs *= 4) {
    const { child, status } = await begin(change);
    expect([undefined, 200, 404]).toContain(await Promise.race([status, sleep(delayMs)]));
    await stop(child, 'SIGKILL');
    await zk.sync();
    expect((await names('/')).filter((name) => name !== 'zookeeper')).toHaveLength(1);
  }
  expect(await names('/to')).toEqual(all);
});
