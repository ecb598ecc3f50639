// kill -9 under full load. After each restart, every acknowledged write and every session must be there.

import { onTestFinished, test } from 'vitest';
import { startAs, step } from '../harness/fixtures.ts';
import type { Role } from '../harness/fixtures.ts';
import { Random } from '../harness/random.ts';
import { isFull, kindUnderTest, seed, sized } from '../harness/tier.ts';
import { Workload, endpointsOf } from '../harness/workload/workload.ts';

const kills = sized('KILLS', { ci: 2, full: 3 });
/** The least number of requests between two kills. */
const requests = sized('KILL_REQUESTS', { ci: 2000, full: 10_000 });
const roles: Role[] = isFull ? ['standalone', 'leader', 'follower', 'observer'] : ['standalone'];

test.each(roles)(`${kills} kills lose nothing: %s`, async (role) => {
  const settings = { snapCount: 2 * requests, preAllocSize: 4096, maxSessionTimeout: 300_000 };
  const server = await startAs(role, { kind: kindUnderTest, settings });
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
    });
  }
});
