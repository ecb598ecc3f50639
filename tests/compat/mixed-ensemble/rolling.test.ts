// The migration of a live ensemble: each member keeps its data directory and ports.

import { test } from 'vitest';
import { startEnsemble } from '../../harness/fixtures.ts';
import { isFull, kindUnderTest } from '../../harness/tier.ts';
import { noAdmin } from '../suite.ts';
import { Rolling } from './rolling.ts';
import { peers, writeKinds } from './steps.ts';

test.each(isFull ? peers : ['apache'])('replaces %s and goes back, losing no write or session', async (peer) => {
  const ensemble = await startEnsemble(3, { kind: peer, portInLine: true, settings: noAdmin });
  await writeKinds(ensemble.member(1));
  const rolling = await Rolling.begin(ensemble);
  await rolling.replaceWith(kindUnderTest);
  await rolling.replaceWith(peer, isFull ? 3 : 1);
  await rolling.end();
});
