import { expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { render } from './helm.ts';
import { Release, timing } from './release.ts';

test('a release grows and shrinks while clients write', async () => {
  const release = await Release.prepare();
  await step('one pod starts an ensemble, as a user that the image does not know', async () => {
    await release.upgrade({ replicaCount: 1, ...timing, podSecurityContext: { runAsUser: 1_000_660_000 } });
    await release.verify(1);
  });
  await step('an upgrade is refused if a new pod could not talk to the old ones', async () => {
    await expect(release.apply({ tls: { quorum: { enabled: false } } })).rejects.toThrow(
      'tls.quorum.enabled cannot change',
    );
    await expect(release.apply({ auth: { quorum: { enabled: true } } })).rejects.toThrow(
      'auth.quorum.enabled cannot change',
    );
  });
  for (const [from, to] of [
    [1, 3],
    [3, 5],
    [5, 3],
    [3, 1],
  ])
    await step(`it scales from ${from} to ${to}`, () => release.scale(to));
  await step('the only pod starts no new ensemble on an empty volume while any earlier claim is left', async () => {
    await release.stop([0]);
    const restore = release.emptyVolume(0);
    await release.api.kubectl(['delete', 'pvc', 'data-corral-1', '--timeout=3m']);
    await release.apply({}, '--no-hooks');
    await release.start([0]);
    await release.expectNoService(0);
    await release.stop([0]);
    restore();
    await release.start([0]);
    await release.verify(1);
  });
  await step('it grows to 3 again, on the old volumes', () => release.scale(3));
  await step('an upgrade stops before it changes the ids, or shrinks to a pod that is down', async () => {
    await expect(release.apply({ minServerId: 2 })).rejects.toThrow('minServerId and clusterDomain cannot change');
    await release.stop([1]);
    await expect(release.apply({ replicaCount: 2, scaling: { timeoutSeconds: 2 } })).rejects.toThrow(
      'scaling the ensemble timed out',
    );
    await release.start([1]);
    await release.verify(3);
  });
  await step('it shrinks to 1 although a leaving pod is down', async () => {
    await release.stop([1]);
    await release.scale(1);
  });
});

test('pods that start with member lists of 3 and of 5 form an ensemble only when the lists agree', async () => {
  const release = await Release.prepare();
  release.kubelet.unschedulable.add('corral-2');
  // Without hooks, Helm writes no Secrets.
  for (const secret of (await render({})).filter(({ kind }) => kind === 'Secret'))
    await release.api.call('POST', 'secrets', secret);
  await release.apply({ replicaCount: 3, ...timing }, '--no-hooks');
  await release.expectNoService(0, 1);
  release.kubelet.stale.files = true;
  await release.apply({ replicaCount: 5 }, '--no-hooks');
  await release.start([2]);
  await release.expectNoService(2, 3, 4);
  release.kubelet.stale.files = false;
  await release.upgrade({});
  await release.verify(5);
});
