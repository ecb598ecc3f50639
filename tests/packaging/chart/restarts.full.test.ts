import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { Release, timing } from './release.ts';

test('a release keeps its writes and sessions when pods are replaced', async () => {
  const release = await Release.prepare();
  // After growing, the volumes hold a member list that reconfiguration has written.
  for (const replicaCount of [1, 3]) await release.upgrade({ replicaCount, ...timing });
  await step('a rolling update replaces every pod, and keeps the generated Secrets', async () => {
    const [old, secrets] = [release.servers, await release.secrets()];
    await release.underLoad(() => release.upgrade({ maxClientCnxns: 77, fourlwCommandsWhitelist: 'srvr' }));
    await release.verify(3);
    expect(secrets).not.toEqual({});
    expect(await release.secrets()).toEqual(secrets);
    expect(old.map(({ isStopped }) => isStopped)).toEqual([true, true, true]);
    for (const pod of release.servers)
      expect(await pod.get('admin', '/commands/configuration')).toMatch(/max_client_cnxns\W+77\b/);
  });
  await step('the first pod loses its machine and its volume, and gets all data back', async () => {
    await release.underLoad(async () => {
      await release.api.kubectl(['delete', 'pvc', 'data-corral-0', '--wait=false']);
      await release.stop([0], 'SIGKILL');
      release.emptyVolume(0);
      await release.start([0]);
      await release.ready(3);
    });
    await release.verify(3);
  });
  await step('all pods fail and return at other addresses, which DNS learns late', async () => {
    await release.underLoad(async () => {
      release.kubelet.stale.dns = true;
      await release.stop([0, 1, 2], 'SIGKILL');
      await release.start([0, 1, 2]);
      await sleep(3000);
      release.kubelet.stale.dns = false;
    });
    await release.verify(3);
  });
  await step('two empty pods form no quorum, with or without the third, until a volume is back', async () => {
    await release.stop([0, 1, 2], 'SIGKILL');
    release.emptyVolume(0);
    const restore = release.emptyVolume(1);
    await release.start([0, 1]);
    await release.expectNoService(0, 1);
    await release.start([2]);
    await release.expectNoService();
    await release.stop([1]);
    restore();
    await release.start([1]);
    await release.verify(3);
  });
});

test.for([1, 3])('%i pods that have lost all volumes start an empty ensemble only when told to', async (count) => {
  const release = await Release.prepare();
  const all = Array.from({ length: count }, (_, ordinal) => ordinal);
  await release.upgrade({ replicaCount: count, ...timing });
  await step('they restart with their volumes', async () => {
    await release.stop(all, 'SIGKILL');
    await release.start(all);
    await release.verify(count);
  });
  await release.stop(all, 'SIGKILL');
  for (const ordinal of all) release.emptyVolume(ordinal);
  await release.start(all);
  await release.expectNoService(...all);
  await release.upgrade({ newEnsemble: true });
  await release.ready(count);
});
