// The plain manifest of `corral init` keeps its quorum in an update, as the chart does.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { step, tempDir } from '../../harness/fixtures.ts';
import { asset, corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { Release } from './release.ts';

async function prepare(...flags: string[]): Promise<{ release: Release; dir: string }> {
  const [release, dir] = [await Release.prepare(), tempDir()];
  release.access = { domain: 'corral-peers', tlsPort: 2181 };
  await run(process.execPath, [corral, 'init', '--ensemble', '3', '--dir', dir, ...flags]);
  return { release, dir };
}

async function updateWhileOnePodIsDown(release: Release): Promise<void> {
  await release.stop([0]);
  const last = await release.pod(2);
  await release.keeping(2, async () => {
    await release.api.kubectl(['set', 'image', 'statefulset/corral', 'corral=corral:2']);
    await release.expectDelayed(last);
    await release.start([0]);
    await release.rolledOut();
  });
  await release.verify(3);
}

test('the manifest replaces that of f5b74321 on its volumes, and then keeps the quorum', async () => {
  const { release, dir } = await prepare();
  const apply = (file: string): Promise<string> => release.api.kubectl(['apply', '-f', file]);
  await apply(join(dir, 'kubernetes/secret.yaml'));
  await apply(asset('tests/packaging/chart/test-data/manifest-f5b74321.yaml'));
  await release.verify(3);
  await step('the new manifest keeps data and sessions', async () => {
    await release.keeping(2, async () => {
      await apply(join(dir, 'kubernetes/corral.yaml'));
      await release.rolledOut();
    });
    await release.verify(3);
  });
  await step('an update waits for the pod that is down', () => updateWhileOnePodIsDown(release));
  await step('deleting the manifest does not wait for the grace period', async () => {
    await release.api.kubectl(['delete', '-f', join(dir, 'kubernetes')]);
    await until(() => release.servers.length === 0);
  });
});

test('pods with reconfiguration and a TLS client port keep the quorum too', async () => {
  const { release, dir } = await prepare('--tls', '--reconfig');
  const [ca, pem] = ['ca', 'admin'].map((name) => readFileSync(join(dir, `certs/clients/${name}.pem`), 'utf8'));
  release.access.login = { tls: { ca, cert: pem, key: pem } };
  await release.api.kubectl(['apply', '-f', join(dir, 'kubernetes')]);
  await release.verify(3);
  await step('an update waits for the pod that is down', () => updateWhileOnePodIsDown(release));
  await step('pods that are all deleted at once restart in turn', async () => {
    const old = release.servers;
    await release.keeping(2, async () => {
      await release.api.kubectl(['delete', 'pod', '--all', '--wait=false']);
      await until(() => old.every(({ isStopped }) => isStopped));
    });
    await release.verify(3);
  });
});
