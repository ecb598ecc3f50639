// The migration of a live ensemble: each member keeps its data directory and ports.

import { test } from 'vitest';
import { checkAged, ensembleAges, passBoundaries } from '../../harness/aged.ts';
import { startEnsemble } from '../../harness/fixtures.ts';
import { isFull, kindUnderTest, sampled } from '../../harness/tier.ts';
import { noAdmin } from '../suite.ts';
import { Rolling } from './rolling.ts';
import { peers, writeKinds } from './steps.ts';

// `.ci/run` has time for one variant, and takes the aged one.
const variants = sampled(peers.flatMap((peer) => ensembleAges.toReversed().map((age) => ({ peer, ...age }))));

test.each(variants)('replaces $peer and goes back, losing no write or session: $age', async ({ peer, agedTo }) => {
  const ensemble = await startEnsemble(3, { kind: peer, portInLine: true, settings: noAdmin, agedTo });
  if (agedTo !== undefined) await passBoundaries(ensemble.member(1).port);
  await writeKinds(ensemble.member(1));
  const rolling = await Rolling.begin(ensemble);
  await rolling.replaceWith(kindUnderTest);
  await rolling.replaceWith(peer, isFull ? 3 : 1);
  await rolling.end();
  if (agedTo !== undefined) for (const { port } of ensemble.members) await checkAged(port);
});
