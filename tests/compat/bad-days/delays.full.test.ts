// A disk, a link or a process is slow, or stops for a while.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Server } from '../../harness/server.ts';
import { wasDelayed, withSlowDisks } from '../../harness/slow-disk.ts';
import { until } from '../../harness/wait.ts';
import { allConnections, badDay, connectionOf, syncLimitMs } from './row.ts';
import { mb } from './volume.ts';

const hangDisk = (server: Server): Promise<void> =>
  withSlowDisks([server], { syncMs: Infinity }, async () => {
    await until(() => wasDelayed(server));
    await sleep(1.6 * syncLimitMs);
  });

const steadily = { count: 30, everyMs: 500 };
const zxidOf = async (server: Server): Promise<number> =>
  Number(/^Zxid: (\w+)/m.exec(await server.word('srvr'))?.[1] ?? 0);

badDay("a standalone server's disk pauses", {
  layout: 'standalone',
  // The client itself hangs up after two thirds of this without a reply.
  sessionMs: 40_000,
  async provoke(day) {
    await day.open('reader', [day.servers.server]);
    await Promise.all([hangDisk(day.servers.server), day.write('server', steadily)]);
  },
});

badDay("a follower's disk hangs", {
  layout: 'ensemble',
  apacheLoses: [connectionOf('follower')],
  async provoke(day) {
    await Promise.all([hangDisk(day.servers.follower), day.write('follower', steadily)]);
  },
});

badDay("a follower's disk is slow", {
  layout: 'ensemble',
  provoke: (day) =>
    withSlowDisks([day.servers.follower], { syncMs: 2000 }, async () => {
      const began = performance.now();
      for (let round = 0; round < 20; round++) await day.write('follower');
      // Half of what the slow disk needs.
      if (performance.now() - began > 20_000) day.losses.add('pace of the healthy majority');
      await until(() => wasDelayed(day.servers.follower));
    }),
});

badDay("the leader's disk hangs", {
  layout: 'ensemble',
  exception: { condition: "a member's disk hangs", loses: [connectionOf('leader')] },
  async provoke(day) {
    await Promise.all([hangDisk(day.servers.leader), day.write('follower', steadily)]);
  },
});

badDay("the leader's disk is slower than the writes", {
  layout: 'ensemble',
  exception: { condition: "the leader's log", loses: [connectionOf('leader')] },
  provoke: (day) =>
    withSlowDisks([day.servers.leader], { bytesPerSecond: mb / 2 }, async () => {
      const began = performance.now();
      await day.write('follower', { count: 100, bytes: mb / 2 });
      // Half of what the slow disk needs.
      if (performance.now() - began > 50_000) day.losses.add('pace of the healthy majority');
      await sleep(syncLimitMs);
    }),
});

badDay("an observer's link is slower than the writes", {
  layout: 'remoteObserver',
  // Kafka's default.
  sessionMs: 18_000,
  exception: { condition: 'a member is', loses: [connectionOf('observer')] },
  async provoke(day) {
    const { leader, observer } = day.servers;
    day.link.bytesPerSecond = 100_000;
    await day.write('leader', { count: 120, bytes: 40_000, everyMs: 200 });
    const committed = await zxidOf(leader);
    await sleep(1.5 * syncLimitMs);
    if (observer.kind === 'apache') {
      expect(await zxidOf(observer)).toBeLessThan(committed);
    } else {
      // Corral skips the first backlog with a SNAP. A second would not help, so it then sends its clients away.
      const remedies = observer.logText().match(/It (asks for a snapshot|sends its clients away)/g);
      expect([...new Set(remedies)]).toEqual(['It asks for a snapshot', 'It sends its clients away']);
    }
    day.link.bytesPerSecond = Infinity;
  },
});

badDay("the leader's process pauses", {
  layout: 'ensemble',
  apacheLoses: allConnections,
  corralKeeps: ['follower', 'survivor'].map(connectionOf),
  async provoke(day) {
    const { leader, follower, survivor } = day.servers;
    await leader.freeze();
    await day.write('follower');
    expect([await follower.mode(), await survivor.mode()]).toContain('leader');
    leader.thaw();
    await day.ensemble.whole();
  },
});
