// An unattended backup, with servers that do not respond.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { tunnelTo } from '../../../harness/scoped.ts';
import { freePort, freePorts } from '../../../harness/ports.ts';
import { Scene, failing } from '../backups.ts';

/** A test that waits for this runs into its own time limit. */
const forever = ['--timeout', '1h'];

it('waits for a server that refuses connections', async () => {
  const [clientPort, adminPort] = await freePorts(2);
  const settings = { clientPort, 'admin.serverPort': adminPort };
  const scene = await Scene.begin(settings);
  await scene.stop();
  const running = scene.backup('run', '--admin', `127.0.0.1:${adminPort}`, ...forever);
  await sleep(300);
  await scene.start(settings);
  expect(await running).toMatchObject({ code: 0 });
  expect(await scene.restoredValue()).toBe('first');
});

it('gives up on refused connections at its timeout, or when it is interrupted', async () => {
  const scene = await Scene.begin();
  const args = ['backup', 'run', scene.location, '--admin', `127.0.0.1:${await freePort()}`];
  expect(await scene.corral([...args, '--timeout', '200ms'])).toMatchObject(failing(3, 'connection refused'));
  const interrupted = AbortSignal.timeout(200);
  expect(await scene.corral([...args, ...forever], { interrupted })).toMatchObject(failing(1, 'interrupted'));
});

it('does not retry a refused connection if another member serves, or denies access', async () => {
  const scene = await Scene.begin();
  const both = ['--admin', `127.0.0.1:${await freePort()},${scene.admin}`, ...forever];
  const { code, err } = await scene.backup('run', ...both);
  expect([code, err]).toEqual([0, expect.stringContaining('connection refused; using the other servers')]);
  const denying = `127.0.0.1:${await freePort()},${await tunnelTo(scene.admin)}`;
  expect(await scene.backup('run', '--admin', denying, ...forever)).toMatchObject({ code: 4 });
});
