// Disk space or memory runs out, or a file is gone. The limits on memory are set low, to keep the data small.

import { cpSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { badDay, connectionOf } from './row.ts';
import { dataPath, historyOf, mb, withNeighbor } from './volume.ts';

badDay("another program briefly fills an idle server's volume", {
  layout: 'standalone',
  volumeBytes: 400 * mb,
  settings: { snapCount: 100, 'history.retainHours': 168, 'autopurge.purgeInterval': 1 },
  async provoke(day) {
    const { server } = day.servers;
    await day.write('server', { count: 500, bytes: 20_000 });
    expect(historyOf(server).filter((name) => name.startsWith('snapshot')).length).toBeGreaterThan(3);
    for (const name of historyOf(server)) cpSync(dataPath(server, name), dataPath(server, 'discarded-1f4', name));
    await day.write('server');
    await withNeighbor(server, mb, async () => {
      const freeBytes = async () => Number(/disk_free_bytes\s(\d+)/.exec(await server.word('mntr'))![1]);
      if (day.isCorral) await until(async () => (await freeBytes()) < 40 * mb, { intervalMs: 500 });
      await sleep(5000);
    });
  },
});

badDay("a follower's volume is full", {
  layout: 'ensemble',
  volumeBytes: 200 * mb,
  apacheLoses: [connectionOf('follower')],
  async provoke(day) {
    const { follower } = day.servers;
    await withNeighbor(follower, 0, async () => {
      await day.write('follower', { count: 30, bytes: 100_000, everyMs: 100 });
      await until(() => /no space left/i.test(follower.logText()));
      await until(async () => (await follower.mode()) === null);
    });
  },
});

badDay('the history outgrows a tenth of the volume', {
  layout: 'standalone',
  volumeBytes: 100 * mb,
  exception: { condition: 'history exceeds', loses: ['files of the server'] },
  provoke: (day) => day.write('server', { count: 150, bytes: 200_000, everyMs: 20 }),
});

badDay('an application leaks nodes', {
  layout: 'standalone',
  settings: { treeBytesMax: 8 * mb },
  exception: { condition: 'the tree', loses: ["new nodes (BADARGUMENTS) of the server's client"] },
  async provoke(day) {
    await day.tell('grow server 120 100000');
    await day.open('operator', [day.servers.server]);
    await day.tell('shrink operator 40');
  },
});

badDay('an application leaks watches', {
  layout: 'standalone',
  settings: { watchBytesMax: 100_000 },
  exception: { condition: 'watches reach', loses: ["new watches (BADARGUMENTS) of the server's client"] },
  async provoke(day) {
    await day.tell('watch server 1200');
    await day.open('bystander', [day.servers.server]);
  },
});

badDay("a cleanup job removes a standalone server's newest log", {
  layout: 'standalone',
  apacheLoses: ['acknowledged writes'],
  exception: { condition: 'a log is', loses: ['start without an operator'] },
  async provoke(day) {
    const { server } = day.servers;
    // No server admits a client that has seen a later zxid, so each start gets a new one.
    await day.tell('close server');
    await server.restart();
    await day.open('server', [server]);
    await day.write('server', { count: 20 });
    await day.tell('close server');
    await server.stop('SIGKILL');
    day.removeNewestLog(server);
    await server.start().catch(async () => {
      day.losses.add('start without an operator');
      expect(server.logText()).toMatch(/corral doctor .*--repair/);
      await run(process.execPath, [corral, 'doctor', '--data-dir', server.dataDir, '--repair']);
      await server.start();
    });
    await day.open('server', [server]);
  },
});
