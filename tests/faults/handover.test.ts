// Orderly changes of the leader lose no write and no session, whether a client writes, reads or only pings.

import { expect, onTestFinished, test } from 'vitest';
import { fetchAsOwner } from '../harness/admin-socket.ts';
import type { Ensemble } from '../harness/ensemble.ts';
import { startEnsemble } from '../harness/fixtures.ts';
import { sized } from '../harness/tier.ts';
import { until } from '../harness/wait.ts';
import { Workload, endpointsOf } from '../harness/workload/workload.ts';

const times = sized('HANDOVERS', { ci: 1, full: 2, long: 10 });
const idle = sized('HANDOVER_IDLE_CLIENTS', { ci: 6, full: 60 });

async function handOver(ensemble: Ensemble): Promise<void> {
  const { dataDir } = await ensemble.whole();
  const request = async () => {
    const response = await fetchAsOwner(dataDir, '/commands/hand_over', { method: 'POST' });
    // A server that handed over recently refuses for a while.
    return response.status !== 429 && response;
  };
  const response = await until(request, { intervalMs: 1000 });
  expect(response.ok, await response.text()).toBe(true);
}

async function epochOf(ensemble: Ensemble): Promise<bigint> {
  const [, zxid] = await until(async () => /^Zxid: (\w+)/m.exec(await (await ensemble.leader()).word('srvr')));
  return BigInt(zxid) >> 32n;
}

test.each([
  { cause: 'the admin command', settings: {}, trigger: handOver },
  { cause: 'a zxid rollover', settings: { 'leader.epochTxnsMax': 1000 }, trigger: undefined },
])(`${times} handovers by $cause`, async ({ cause, settings, trigger }) => {
  const ensemble = await startEnsemble(3, { settings });
  const workload = new Workload(endpointsOf(ensemble.members), { clients: 3, rate: 100, idle, sessionMs: 20_000 });
  onTestFinished(() => workload.close());
  await workload.start();
  for (let count = 0; count < times; count += 1) {
    const before = await epochOf(ensemble);
    await trigger?.(ensemble);
    await until(async () => (await epochOf(ensemble)) > before, { intervalMs: 200 });
    await workload.progress(200);
  }
  await workload.verify();
  console.log(`${cause}: ${workload.acked} requests, ${workload.reconnects} reconnects`);
});
