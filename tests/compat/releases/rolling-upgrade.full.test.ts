// Upgrades three members from the last release to this build and back, one at a time, while clients write. In every
// mixed ensemble, each build leads and fills an emptied member of the other.

import { onTestFinished, test } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startEnsemble, step } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import type { Server } from '../../harness/server.ts';
import { sameTree } from '../../harness/tree.ts';
import { Workload, endpointsOf } from '../../harness/workload/workload.ts';
import { buildOf } from './build.ts';
import { binOf } from './checkout.ts';
import { lastRelease } from './gate.ts';

type Build = 'old' | 'new';
/** By server id. */
type Builds = Record<number, Build>;

const electionsMax = 20;

test('an upgrade and a rollback lose no session and no acknowledged write, and the trees stay equal', async () => {
  const checkouts: Record<Build, string> = { old: await buildOf(lastRelease.commit), new: root };
  const builds: Builds = { 1: 'old', 2: 'old', 3: 'old' };
  const ensemble = await startEnsemble(3, {
    settings: { snapCount: 500, maxSessionTimeout: 120_000 },
    wrap: ([node, [, ...args]], { sid }) => [node, [binOf(checkouts[builds[sid]]), ...args]],
  });
  const workload = new Workload(endpointsOf(ensemble.members), { rate: 50 });
  onTestFinished(() => workload.close());
  const verified = (what: string, change: () => Promise<unknown>): Promise<void> =>
    step(`${Object.values(builds).join(' ')}, ${what}`, () => change().then(() => verify(ensemble, workload)));

  await workload.start();
  for (const build of ['new', 'old'] as const) {
    // Elections prefer 3 and 2, so these two differ for as long as the ensemble is mixed.
    for (const sid of [3, 1, 2]) {
      builds[sid] = build;
      // Each build must also open the files that the other leaves in a crash.
      await verified(`restart of ${sid}`, () => ensemble.member(sid).restart(sid === 1 ? 'SIGKILL' : 'SIGTERM'));
      if (sid === 2) continue;
      for (const leading of ['old', 'new'] as const)
        await verified(`${leading} leader`, () => refillUnder(ensemble, builds, leading));
    }
  }
  await workload.pause();
});

async function elect(ensemble: Ensemble, builds: Builds, build: Build): Promise<Server> {
  for (let elections = 0; elections < electionsMax; elections++) {
    const leader = await ensemble.whole();
    if (builds[leader.sid] === build) return leader;
    await leader.restart(elections % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
  }
  throw new Error(`the ${build} build won none of ${electionsMax} elections`);
}

async function refillUnder(ensemble: Ensemble, builds: Builds, leading: Build): Promise<void> {
  const leader = await elect(ensemble, builds, leading);
  const follower = ensemble.members.find(({ sid }) => builds[sid] !== builds[leader.sid])!;
  await follower.stop();
  follower.wipe();
  await follower.start();
}

async function verify(ensemble: Ensemble, workload: Workload): Promise<void> {
  await workload.progress(100);
  await ensemble.whole();
  await workload.verify();
  await sameTree(ensemble.members);
  workload.resume();
}
