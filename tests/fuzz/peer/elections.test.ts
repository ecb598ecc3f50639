// Malicious peers disturb an election, or replace the dead leader and are elected. The remaining members must form a
// quorum while the peer keeps trying, and lose nothing.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import type { Server } from '../../harness/server.ts';
import { isFull } from '../../harness/tier.ts';
import { readTree } from '../../harness/tree.ts';
import { Workload, endpointsOf } from '../../harness/workload/workload.ts';
import { hostileLeaders } from './hostile-leaders.ts';
import { hostileVoters } from './hostile-voters.ts';
import { FakeLeader } from './fake-leader.ts';
import { act, serving, startTarget } from './target.ts';

const canvassMs = 300;
const named = <T extends { name: string }>(rows: readonly T[]) => rows.map((row) => [row.name, row] as const);

/** `failover` kills the leader. Afterwards every member must have the earlier writes, and none of the peer's. */
async function survive(ensemble: Ensemble, failover: (leader: Server, rest: Server[]) => Promise<void>): Promise<void> {
  const workload = new Workload(endpointsOf(ensemble.members), { clients: 0 });
  await workload.during(() => workload.progress());
  const leader = await ensemble.whole();
  await failover(leader, ensemble.others(leader));
  await leader.start();
  await serving(ensemble);
  await workload.verify();
  for (const member of ensemble.members) expect([...(await readTree(member)).keys()].join()).not.toContain('/forged');
}

test.each(named(isFull ? hostileVoters : []))('an election while a peer %s', async (_, row) => {
  const ensemble = await startTarget();
  await survive(ensemble, async (leader, rest) => {
    // Longer than initLimit, so that it also disturbs a second attempt.
    const { end } = await act(row, ensemble, 25_000);
    await sleep(canvassMs);
    await leader.stop('SIGKILL');
    await Promise.all([serving(ensemble, rest), end]);
  });
});

test.each(named(isFull ? hostileLeaders : hostileLeaders.slice(0, 1)))('a leader that %s', async (_, { lead }) => {
  const ensemble = await startTarget();
  // The other members may be faster, and elect one of their own.
  for (let attempts = 0, led = 0; led === 0; attempts += 1) {
    expect(attempts, 'elections that the peer lost').toBeLessThan(10);
    await survive(ensemble, async (leader, rest) => {
      const marks = rest.map((member) => member.logText(0).length);
      const others = rest.map(({ sid, ports }) => ({ sid, port: ports.election }));
      const fakeLeader = new FakeLeader({ sid: leader.sid, ports: leader.ports, others, lead });
      try {
        fakeLeader.canvass();
        await sleep(canvassMs);
        await leader.stop('SIGKILL');
        await fakeLeader.takeOver();
        await serving(ensemble, rest);
      } finally {
        await fakeLeader.leave();
      }
      led = fakeLeader.led;
      if (leader.kind !== 'corral') return;
      for (const log of rest.map((member, at) => member.logText(marks[at]))) {
        expect(log.split('\n').length, log).toBeLessThanOrEqual(60);
      }
    });
  }
});
