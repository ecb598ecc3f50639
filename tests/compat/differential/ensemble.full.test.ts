// Random sequences to a standalone Apache server and to an ensemble of both kinds.

import { describe, test } from 'vitest';
import { seed, sized } from '../../harness/tier.ts';
import { sameTree } from '../../harness/tree.ts';
import { Campaign } from './campaign.ts';
import { forApacheLeaders } from './foreign-leader.ts';
import { newestApache, startAlone, startMixed } from './targets.ts';

const count = sized('SEQUENCES', { ci: 0, full: 60, long: 240 });

describe.each([
  [newestApache, seed + 2],
  ['corral', seed + 3],
])('%s leads', (leader, firstSeed) => {
  test('without faults', async () => {
    const campaign = new Campaign(firstSeed, count, leader === newestApache ? forApacheLeaders : undefined);
    const [reference, { members }] = await Promise.all([startAlone(newestApache), startMixed(leader)]);
    while (!campaign.isDone) {
      await campaign.play(reference, members, 150);
      await sameTree(members);
    }
  });

  test('members are killed, and rejoin with their data or an empty disk', async () => {
    const campaign = new Campaign(firstSeed + 2, count, forApacheLeaders);
    const [reference, ensemble] = await Promise.all([startAlone(newestApache), startMixed(leader)]);
    while (!campaign.isDone) {
      await campaign.play(reference, ensemble.members, 31);
      await sameTree(ensemble.members);
      const victim = campaign.random.pick(ensemble.members);
      await victim.stop('SIGKILL');
      await ensemble.whole();
      await campaign.play(reference, ensemble.others(victim), 10);
      if (campaign.random.chance(0.3)) victim.wipe();
      await victim.start();
      await sameTree(ensemble.members);
    }
  });
});
