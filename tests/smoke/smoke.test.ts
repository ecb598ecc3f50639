// The built product, as real processes with real files and sockets.

import { connect } from '@corral/client';
import { lock } from '@corral/recipes';
import { expect, onTestFinished, test } from 'vitest';
import { startEnsemble, startServer } from '../harness/fixtures.ts';
import { corral } from '../harness/places.ts';
import { run } from '../harness/process.ts';
import { sameTree } from '../harness/tree.ts';
import { eventually } from '../harness/wait.ts';

test('a server serves the command line and the console, and keeps a write across kill -9', async () => {
  const server = await startServer();
  const cli = (...args: string[]) => run(process.execPath, [corral, '-s', server.connectString, ...args]);
  await cli('create', '/app', 'hello');
  await server.restart('SIGKILL');
  expect((await cli('get', '/app')).trim()).toBe('hello');
  const page = await eventually(() => fetch(`http://127.0.0.1:${server.adminPort}/ui/`));
  expect(await page.text()).toContain('<script');
});

test('three servers keep a write and a lock when the leader is killed, and it catches up', async () => {
  const ensemble = await startEnsemble(3);
  const leader = await ensemble.whole();
  const zk = await connect(ensemble.connectString, { sessionTimeout: 40_000 });
  onTestFinished(() => zk.close());
  await zk.put('/before', 'committed');
  await lock(zk, '/lock').acquire();

  await leader.stop('SIGKILL');
  await ensemble.whole();
  await eventually(() => zk.put('/after', 'committed'));
  expect((await zk.children('/')).children).toEqual(expect.arrayContaining(['before', 'after']));
  expect((await zk.children('/lock')).children).toHaveLength(1);

  await leader.start();
  await sameTree(ensemble.members);
});
