// Retention by age and size on a real server, with the client labels that belong to the history.

import { readdirSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { snapshotsIn } from '@corral/core';
import { expect, it } from 'vitest';
import { eventually } from '../../../harness/wait.ts';
import { Scene } from '../../cli/backups.ts';
import { HttpClient } from '../api/http.ts';
import { apiMembers } from '../api/members.ts';

const hourMs = 3_600_000;

it('keeps 24 hours by default, also after hot changes of autopurge, and less within a size', async () => {
  const scene = await Scene.begin();
  const dir = join(scene.dataDir, 'version-2');
  const snapshots = () => snapshotsIn(readdirSync(dir));
  for (let i = 0; i < 8; i++) {
    await scene.set(`${i}`);
    await scene.server!.server.host.storeSnapshot();
  }
  await scene.stop();
  for (const [at, hours] of [40, 30, 25, 20, 10, 5].entries()) {
    const time = new Date(Date.now() - hours * hourMs);
    utimesSync(join(dir, snapshots()[at].name), time, time);
  }
  await scene.start();
  const { server, adminUrls, port } = scene.server!;
  const storage = () => new HttpClient(adminUrls[0]).call('GET /storage');
  await eventually(() => expect(snapshots()).toHaveLength(7));
  expect(await storage()).toMatchObject({ history: { zxid: '0x4', retainMs: 24 * hourMs }, purge: { files: 0 } });
  expect((await scene.corral(['doctor', '-s', `127.0.0.1:${port}`])).out).toContain('history reaches back 25 hours');
  expect((await scene.corral(['doctor', '--data-dir', scene.dataDir])).out).toContain('history reaches back to 0x4');
  for (const [key, value] of ['snapRetainCount=3', 'purgeInterval=2', 'purgeInterval=0', 'purgeInterval=1'].map((one) =>
    one.split('='),
  )) {
    const [{ keep }] = server.settings.change({ [`autopurge.${key}`]: value }).changes;
    expect(keep).toBe(`write autopurge.${key}=${value} and history.retainHours=24 into the configuration file`);
    expect(await storage()).toMatchObject({ history: { retainMs: 24 * hourMs }, purge: { files: 0 } });
    expect(server.host.disk.keepsHistory).toBe(true);
  }
  expect((await scene.corral(['purge', scene.dataDir, '-n'])).out).toBe('');
  server.settings.change({ 'history.retainHours': '6' });
  await eventually(() => expect(snapshots()).toHaveLength(5));
  server.settings.change({ 'history.maxSizeInMb': '0' });
  await eventually(() => expect(snapshots()).toHaveLength(3));
});

it('purges old labels, except that of a session which still holds a lock', async () => {
  const start = await apiMembers();
  const members = await Promise.all([start(1), start(2)]);
  const [{ server, port }] = members;
  await using holder = await connect(`127.0.0.1:${port}`, { name: 'holder', timeout: 60_000 });
  await holder.create('/lock', '', { mode: 'ephemeral' });
  const files = () => readdirSync(server.host.disk.dirs.snapDir).filter((name) => name.startsWith('clients.'));
  await members.find((one) => one.server.facts.mode() === 'leader')!.server.facts.handOver();
  await using writer = await connect(`127.0.0.1:${port}`, { timeout: 60_000 });
  for (let i = 0; i < 4; i++) {
    await writer.put('/value', '');
    await server.host.storeSnapshot();
  }
  expect(files()).toHaveLength(2);
  server.settings.change({ 'history.retainHours': '0' });
  await eventually(() => expect(files()).toHaveLength(1));
  expect(await server.facts.labels.labelAt(holder.session!.id, server.facts.lastZxid() + 1)).toMatchObject({
    name: 'holder',
  });
});
