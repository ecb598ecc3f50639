// Upgrades three members from a release to this build and back, one at a time, while clients write. In every mixed ensemble, each
// build leads and fills an emptied member of the other. Fails if a session or an acknowledged write is lost, or the trees differ.
//
//   --from DIR   a built checkout of the release

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { Ensemble } from '../../harness/ensemble.ts';
import { readOptions } from '../../harness/options.ts';
import { root } from '../../harness/places.ts';
import type { Server } from '../../harness/server.ts';
import { sameTree } from '../../harness/tree.ts';
import { Workload, endpointsOf } from '../../harness/workload/workload.ts';
import { binOf } from './checkout.ts';

const { from } = readOptions(import.meta.url, { from: { type: 'string', default: '' } }, (given) => {
  if (given.from === '' || !existsSync(binOf(given.from)))
    throw new Error(`--from ${given.from}: expected a checkout of Corral`);
});

type Build = 'old' | 'new';

const electionsMax = 20;
const checkouts: Record<Build, string> = { old: resolve(from), new: root };
const builds: Record<number, Build> = { 1: 'old', 2: 'old', 3: 'old' };
const ensemble = await Ensemble.prepare(3, {
  settings: { snapCount: 500, maxSessionTimeout: 120_000 },
  wrap: ([node, [, ...args]], { sid }) => [node, [binOf(checkouts[builds[sid]]), ...args]],
});
const workload = new Workload(endpointsOf(ensemble.members), { rate: 50 });

console.log(`after a failure, data and logs stay in ${ensemble.dir}`);
await ensemble.start();
await workload.start();
for (const build of ['new', 'old'] as const) {
  // Elections prefer 3 and 2, so these two differ for as long as the ensemble is mixed.
  for (const sid of [3, 1, 2]) {
    builds[sid] = build;
    // Each build must also open the files that the other leaves in a crash.
    await ensemble.member(sid).restart(sid === 1 ? 'SIGKILL' : 'SIGTERM');
    await verify();
    if (sid !== 2) for (const leading of ['old', 'new'] as const) await refillUnder(await elect(leading));
  }
}
await workload.pause();
await workload.close();
await ensemble.close();
console.log('passed');

async function elect(build: Build): Promise<Server> {
  for (let elections = 0; elections < electionsMax; elections++) {
    const leader = await ensemble.whole();
    if (builds[leader.sid] === build) return leader;
    await leader.restart(elections % 2 === 0 ? 'SIGTERM' : 'SIGKILL');
  }
  throw new Error(`the ${build} build won none of ${electionsMax} elections`);
}

async function refillUnder(leader: Server): Promise<void> {
  const follower = ensemble.members.find(({ sid }) => builds[sid] !== builds[leader.sid])!;
  await follower.stop();
  follower.wipe();
  await follower.start();
  await verify();
}

async function verify(): Promise<void> {
  await workload.progress(100);
  const leader = await ensemble.whole();
  await workload.verify();
  await sameTree(ensemble.members);
  console.log(
    `${Object.values(builds).join(' ')}, leader ${leader.sid}: all have the ${workload.acked} acknowledged writes`,
  );
  workload.resume();
}
