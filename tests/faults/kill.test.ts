// kill -9 under full load. After each restart, every acknowledged write and every session must be there.

import { onTestFinished, test } from 'vitest';
import { ages, checkAged, ensembleAges, passBoundaries } from '../harness/aged.ts';
import { startAs, step } from '../harness/fixtures.ts';
import type { Role } from '../harness/fixtures.ts';
import { Random } from '../harness/random.ts';
import { kindUnderTest, sampled, seed, sized } from '../harness/tier.ts';
import { Workload, endpointsOf } from '../harness/workload/workload.ts';

const kills = sized('KILLS', { ci: 2, full: 3 });
/** The least number of requests between two kills. */
const requests = sized('KILL_REQUESTS', { ci: 2000, full: 10_000 });
const roles: Role[] = ['standalone', 'leader', 'follower', 'observer'];
const variants = roles.flatMap((role) =>
  (role === 'standalone' ? ages(requests / 4) : ensembleAges).map((age) => ({ role, ...age })),
);

test.each(sampled(variants, 2))(`${kills} kills lose nothing: $role, $age`, async ({ role, agedTo }) => {
  const settings = { snapCount: 2 * requests, preAllocSize: 4096, maxSessionTimeout: 300_000 };
  const server = await startAs(role, { kind: kindUnderTest, settings, agedTo });
  if (agedTo !== undefined) await passBoundaries(server.port);
  const workload = new Workload(endpointsOf([server]), { clients: 8, rate: Infinity, silenceMs: 60_000 });
  onTestFinished(() => workload.close());
  const random = new Random(seed);
  await workload.start();
  for (let kill = 1; kill <= kills; kill += 1) {
    await step(`kill ${kill}`, async () => {
      workload.resume();
      await workload.progress(requests + random.below(requests));
      await server.stop('SIGKILL');
      await Promise.all([workload.pause(), server.start()]);
      await workload.verify();
      if (agedTo !== undefined) await checkAged(server.port);
    });
  }
});
