// The migration of a live ensemble: each member keeps its data directory and ports.

import { test } from 'vitest';
import { startEnsemble } from '../../harness/fixtures.ts';
import { isFull, kindUnderTest } from '../../harness/tier.ts';
import { noAdmin } from '../suite.ts';
import { Rolling } from './rolling.ts';
import { peers, writeKinds } from './steps.ts';

const back = isFull ? ' and goes back' : '';

test.each(isFull ? peers : ['apache'])(`replaces %s${back}, losing no write or session`, async (peer) => {
  const ensemble = await startEnsemble(3, { kind: peer, portInLine: true, settings: noAdmin });
  await writeKinds(ensemble.member(1));
  const rolling = await Rolling.begin(ensemble);
  await rolling.replaceWith(kindUnderTest);
  if (isFull) await rolling.replaceWith(peer);
  await rolling.end();
});
