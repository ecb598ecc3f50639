// Clients leak nodes into servers with default settings and little memory.

import { ZkError } from '@corral/client';
import type { Client } from '@corral/client';
import { lock } from '@corral/recipes';
import { expect, test } from 'vitest';
import type { Ensemble } from '../harness/ensemble.ts';
import { startEnsemble, startServer, step } from '../harness/fixtures.ts';
import { corral } from '../harness/places.ts';
import { ended, run } from '../harness/process.ts';
import type { Command } from '../harness/server.ts';
import { until } from '../harness/wait.ts';
import { clientOf, expectAllRunning, guideBytes, limitedTo, metric, outrunCommitLog } from './memory-limit.ts';

const memory = 512 << 20;
const limited = limitedTo(memory);

const leaks = [
  { path: '/small', mode: 'persistentSequential', bytes: 20, batch: 200 },
  { path: '/large', mode: 'persistentSequential', bytes: 100_000, batch: 1 },
  { path: '/ephemeral', mode: 'ephemeralSequential', bytes: 20, batch: 200 },
] as const;
type Leak = Omit<(typeof leaks)[number], 'bytes'> & { bytes: number };

/** Creates nodes until that is refused. Fails once they could not have fit the memory. */
async function fill(zk: Client, { path, mode, bytes }: Leak, batch: number): Promise<void> {
  const data = new Uint8Array(bytes);
  let sent = 0;
  const write = async (): Promise<void> => {
    while ((sent += batch * (200 + bytes)) < memory) {
      const tx = zk.multi();
      for (let n = 0; n < batch; n++) tx.create(`${path}/n`, data, { mode });
      await tx.commit();
    }
  };
  for (const error of await Promise.all(Array.from({ length: 8 }, () => write().catch((thrown: unknown) => thrown))))
    expect(ZkError.is(error) ? error.code : error).toBe('BadArguments');
}

/** Restarts a follower after it has missed more than the commit log holds. */
async function synchronize(ensemble: Ensemble, zk: Client, oldTree: 'kept' | 'lost'): Promise<void> {
  const leader = await ensemble.whole();
  const [follower] = ensemble.others(leader);
  const snaps = await metric(leader, 'snap_count');
  await follower.stop('SIGKILL');
  if (oldTree === 'lost') follower.wipe();
  else await outrunCommitLog(zk);
  await follower.start();
  expect(await metric(leader, 'snap_count')).toBe(snaps + 1);
  expect(await metric(follower, 'tree_size_bytes')).toBeGreaterThan(guideBytes(memory));
}

async function survive(ensemble: Ensemble, leak: Leak): Promise<void> {
  const stage = (name: string, body: () => Promise<unknown>): Promise<unknown> =>
    step(`${leak.path}, ${name}`, () => body().finally(() => expectAllRunning(ensemble, `${leak.path}, ${name}`)));
  const cli = (...args: string[]): Promise<string> =>
    run(process.execPath, [corral, ...args, '-s', ensemble.connectString], { allowFailure: args[0] === 'doctor' });
  const leader = await ensemble.whole();
  const [leaking, other] = [await clientOf(ensemble), await clientOf(leader)];

  await stage('the leak is refused', async () => {
    await leaking.create(leak.path, '');
    for (const batch of [leak.batch, 1]) await fill(leaking, leak, batch);
    await lock(other, '/locks/one').run(() => other.get('/ballast'));
    expect(await cli('doctor')).toMatch(new RegExp(`100 % of its limit .*${leak.path} grew most`));
  });
  await stage('a snapshot beside a full tree', () => synchronize(ensemble, other, 'kept'));
  await stage('a snapshot for an empty member', () => synchronize(ensemble, other, 'lost'));
  await other.close();
  await stage('all restart', async () => {
    await ensemble.stop('SIGKILL');
    await ensemble.start();
    await until(() => leaking.state === 'connected');
    await expect(leaking.create('/more', new Uint8Array(200_000))).rejects.toMatchObject({ code: 'BadArguments' });
  });
  await stage('writes resume', async () => {
    await leaking.close();
    await cli('rm', '-r', '-y', leak.path);
    await cli('create', `${leak.path}-after`, 'value');
    expect(await metric(await ensemble.whole(), 'tree_size_bytes')).toBeLessThan(1e6);
  });
}

test('three members with 512 MiB survive leaks of small nodes, large values and ephemeral nodes', async () => {
  const ensemble = await startEnsemble(3, { wrap: limited });
  const zk = await clientOf(ensemble);
  await zk.create('/ballast', new Uint8Array(500_000));
  await zk.close();
  for (const leak of leaks) await survive(ensemble, leak);
}, 1_200_000);

test('the doctor and a failed start say that a tree is too large for the memory', async () => {
  let wrap = (command: Command): Command => command;
  const server = await startServer({ wrap: (command) => wrap(command), settings: { treeBytesMax: 0.875 * memory } });
  const zk = await clientOf(server);
  await zk.create(leaks[1].path, '');
  await fill(zk, leaks[1], 5);
  await zk.close();
  await server.stop();
  const doctor = await run(...limited([process.execPath, [corral, 'doctor', '--data-dir', server.dataDir]]));
  expect(doctor).toMatch(/note .*the tree takes .*treeBytesMax/);
  wrap = limited;
  await ended(await server.launch());
  expect(server.logText()).toContain('out of memory: start it with more memory');
}, 600_000);
