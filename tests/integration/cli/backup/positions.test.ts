// A purge spares the logs that a backup has not fetched, and the run that finds them gone fails.

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { snapshotsIn } from '@corral/core';
import { expect, it } from 'vitest';
import { eventually } from '../../../harness/wait.ts';
import { apiMembers } from '../../server/api/members.ts';
import { Scene, failing } from '../backups.ts';

const likeZooKeeper = { 'autopurge.purgeInterval': 1, 'autopurge.snapRetainCount': 3 };
const snapshotsOf = ({ dataDir }: Scene) => snapshotsIn(readdirSync(join(dataDir, 'version-2')));
const retentionOf = ({ dataDir }: Scene): string => join(dataDir, 'version-2/retention');

/** Backs up, and then writes more than three snapshots cover. Returns the zxid of the first write. */
async function fallBehind(scene: Scene): Promise<string> {
  await scene.ship();
  const { host } = scene.server!.server;
  const zxid = await scene.set('between');
  for (let i = 0; i < 6; i++) {
    await host.storeSnapshot();
    host.disk.roll();
    await scene.set(`${i}`);
  }
  return zxid;
}

async function restart(scene: Scene): Promise<void> {
  await scene.stop();
  await scene.start(likeZooKeeper);
  await eventually(() => expect(snapshotsOf(scene)).toHaveLength(3));
}

it.each<[string, (scene: Scene) => Promise<unknown>]>([
  ['a restart', restart],
  ['corral purge', (scene) => scene.corral(['purge', scene.dataDir, '-y'])],
  [
    'a second backup that is up to date',
    async (scene) => {
      await scene.corral(['backup', 'run', join(scene.dir, 'second'), '--admin', scene.admin]);
      await restart(scene);
    },
  ],
  [
    'a damaged file of positions',
    async (scene) => {
      await scene.stop();
      writeFileSync(retentionOf(scene), '{"format":1,"retainHours":0,"backups":[{"zx');
      expect(await scene.corral(['purge', scene.dataDir, '-y'])).toMatchObject(failing(1, 'nothing was deleted'));
      await restart(scene);
    },
  ],
])('%s leaves no gap', async (_what, happen) => {
  const scene = await Scene.begin(likeZooKeeper);
  const zxid = await fallBehind(scene);
  await happen(scene);
  expect(snapshotsOf(scene)).toHaveLength(3);
  await scene.ship();
  expect(await scene.restoredValue('--zxid', zxid)).toBe('between');
});

it.each([[[]], [['--follow']]])('the run that leaves a gap stores the rest and fails, once %j', async (flags) => {
  const scene = await Scene.begin();
  await fallBehind(scene);
  await scene.corral(['purge', scene.dataDir, '--keep', '3', '-y']);
  expect(await scene.backup('run', '--admin', scene.admin, ...flags)).toMatchObject(failing(1, 'has left a gap'));
  expect(await scene.restoredValue()).toBe('5');
  await scene.ship();
});

it('a backup that has not come for 50 hours of running time holds no logs', async () => {
  const scene = await Scene.begin(likeZooKeeper);
  await fallBehind(scene);
  await scene.stop();
  const backups = [{ backup: 'abandoned', zxid: 1, idleHours: 50 }];
  writeFileSync(retentionOf(scene), JSON.stringify({ format: 1, retainHours: 0, backups }));
  await restart(scene);
  await eventually(() => expect(readdirSync(join(scene.dataDir, 'version-2'))).not.toContain('log.1'));
});

it('every member learns the position, whichever has sent the log', async () => {
  const [scene, start] = [await Scene.begin(), await apiMembers()];
  const members = await Promise.all([start(1), start(2)]);
  const admin = members.map(({ adminUrls }) => new URL(adminUrls[0]).host).join(',');
  await eventually(() => expect(members.every(({ server }) => server.host.engine.isServing)).toBe(true));
  const { code, err } = await scene.backup('run', '--admin', admin);
  expect(code, err).toBe(0);
  expect(members.map(({ server }) => server.facts.disk.backups.zxids.length)).toEqual([1, 1]);
});

it('a first run is not held up by the download limit of other callers', async () => {
  const scene = await Scene.begin({ 'admin.rateLimiterIntervalInMS': 300_000 });
  const save = () => scene.corral(['snapshot', 'save', scene.dir, '--admin', scene.admin]);
  expect(await save()).toMatchObject({ code: 0 });
  await scene.ship();
  expect((await save()).code).not.toBe(0);
  expect((await scene.shipWithCode(1, '--snapshot-every', '1ms')).err).toContain('one snapshot in five minutes');
});
