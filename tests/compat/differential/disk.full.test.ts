// Random sequences to standalone servers that swap their data directories after each batch.

import { test } from 'vitest';
import { seed, sized } from '../../harness/tier.ts';
import { compareTrees, readTree } from '../../harness/tree.ts';
import { Campaign } from './campaign.ts';
import { otherKind, startAlone } from './targets.ts';

test('each kind of server reads what the other has written', async () => {
  const campaign = new Campaign(seed + 1, sized('SEQUENCES', { ci: 0, full: 120, long: 480 }));
  let [apache, corral] = await Promise.all(['apache', 'corral'].map(startAlone));
  while (!campaign.isDone) {
    await campaign.play(apache, [corral], 150);
    for (const server of [apache, corral]) {
      const before = await readTree(server);
      await server.stop(campaign.random.pick(['SIGKILL', 'SIGTERM'] as const));
      await server.become(otherKind(server.kind));
      compareTrees(before, await readTree(server), `${server.kind} on the other's directory`);
    }
    [apache, corral] = [corral, apache];
  }
});
