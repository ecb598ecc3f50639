// No operation on a release takes its quorum away, whether or not Helm and its hooks take part.

import { expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { until } from '../../harness/wait.ts';
import { render } from './helm.ts';
import type { Values } from './helm.ts';
import { Release, timing } from './release.ts';

test('updates keep the quorum while a pod is down', async () => {
  const release = await Release.prepare();
  await release.upgrade(timing);
  await step('a bad image stops at one pod, and the next upgrade repairs it', () =>
    release.keeping(2, async () => {
      await release.apply({ image: { tag: 'missing' } }, '--no-hooks');
      await until(async () => (await release.pod(2)).log.includes('corral:missing'));
      await release.upgrade({ image: { tag: '2' } });
    }),
  );
  await step('Helm refuses only an upgrade that restarts pods', async () => {
    await release.stop([0], 'SIGKILL');
    await release.underLoad(() => release.apply({ pdb: { create: false } }, '--no-hooks'));
    await until(() => release.servers.every(({ isReady }) => isReady));
    await release.api.kubectl(['wait', '--for=condition=ready', '--timeout=3m', 'pod/corral-1', 'pod/corral-2']);
    await expect(release.apply({ image: { tag: '3' } })).rejects.toThrow('Not ready: corral-0');
  });
  const updates = {
    'kubectl rollout restart': () => release.api.kubectl(['rollout', 'restart', 'statefulset/corral']),
    'helm rollback': () => release.helm(['rollback', 'corral', '1']),
  };
  for (const [down, [name, update]] of Object.entries(updates).entries())
    await step(`${name} waits for corral-${down}`, async () => {
      if (down > 0) await release.stop([down]);
      const last = await release.pod(2);
      await release.keeping(2, async () => {
        await update();
        await release.expectDelayed(last);
        await release.start([down]);
        await release.rolledOut();
      });
      await release.verify(3);
    });
  await step('pods that are all deleted at once restart in turn', async () => {
    const old = release.servers;
    await release.keeping(2, async () => {
      await release.api.kubectl(['delete', 'pod', '-l', 'app.kubernetes.io/component=server', '--wait=false']);
      await until(() => old.every(({ isStopped }) => isStopped));
    });
    await release.verify(3);
  });
  await step('an uninstall does not wait for the grace period', () => release.uninstall());
});

test('a rejected upgrade removes no member, and a rollback starts no new ensemble', async () => {
  const release = await Release.prepare();
  for (const replicaCount of [1, 3]) await release.upgrade({ ...timing, replicaCount, persistence: { size: '1.5Gi' } });
  await step('Helm refuses changes of immutable fields', async () => {
    const changes = {
      size: '20Gi',
      enabled: false,
      storageClass: '-',
      accessModes: ['ReadWriteOncePod'],
      annotations: { a: 'b' },
    };
    for (const [key, value] of Object.entries(changes))
      await expect(release.apply({ replicaCount: 1, persistence: { [key]: value } })).rejects.toThrow(
        new RegExp(`persistence.${key}\\S* cannot change`),
      );
  });
  await step('all members stay and can restart after Kubernetes has rejected the StatefulSet', async () => {
    await expect(release.apply({ replicaCount: 1, podLabels: { a: 'not valid' } })).rejects.toThrow(
      /StatefulSet.*Invalid value: "not valid"/,
    );
    await until(async () => (await release.pod(0)).log.includes('has not scaled down'));
    await release.stop([2]);
    await release.start([2]);
    await release.verify(3);
  });
  await step('a rollback shrinks, although --wait delays the last hook', async () => {
    await release.keeping(1, () => release.helm(['rollback', 'corral', '1', '--wait']));
    await release.verify(1);
  });
  await step('the only pod does not start a new ensemble while old volumes exist', async () => {
    await release.stop([0]);
    release.emptyVolume(0);
    await release.start([0]);
    await release.expectNoService(0);
  });
});

test('rendered manifests install, scale and update without hooks', async () => {
  const release = await Release.prepare();
  const apply = async (values: Values, withSecrets = false): Promise<void> => {
    // Each rendering generates other Secrets.
    const all = await render({ ...timing, ...values }, '--no-hooks');
    const objects = all.filter(({ kind }) => withSecrets || kind !== 'Secret');
    await release.api.kubectl(['apply', '-f', '-'], objects.map((one) => JSON.stringify(one)).join('\n'));
  };
  await step('empty pods start an ensemble only when told to', async () => {
    await apply({}, true);
    await release.expectNoService(0, 1, 2);
    await apply({ newEnsemble: true });
    await release.verify(3);
  });
  await step('new pods join once the pod that was down is back', async () => {
    await release.stop([0]);
    await release.keeping(2, async () => {
      await apply({ replicaCount: 5 });
      await until(async () => (await release.pod(3)).log.length > 0);
      await release.start([0]);
      await release.ready(5);
    });
    await release.verify(5);
  });
  await step('scaling down waits for a pod that stays', async () => {
    await release.stop([0]);
    const last = await release.pod(4);
    await release.keeping(3, async () => {
      await apply({ replicaCount: 3 });
      await release.expectDelayed(last);
      await release.start([0]);
      await until(() => last.isStopped);
    });
    await release.verify(3);
  });
  await step('kubectl scale leaves a quorum', async () => {
    const last = await release.pod(2);
    await release.keeping(2, async () => {
      await release.api.kubectl(['scale', 'statefulset/corral', '--replicas=1']);
      await release.expectDelayed(last);
      await apply({ replicaCount: 3 });
      await until(() => last.isStopped);
    });
    await release.verify(3);
  });
  await step('it shrinks to 1 and changes the image at once, which deletes every pod', async () => {
    await apply({ replicaCount: 1, image: { tag: '2' } });
    await release.rolledOut();
    await release.verify(1);
  });
  for (const replicaCount of [2, 1])
    await step(`it scales to ${replicaCount}`, async () => {
      await apply({ replicaCount, image: { tag: '2' } });
      await release.verify(replicaCount);
    });
});
