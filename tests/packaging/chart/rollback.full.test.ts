// What upgrades and rollbacks do to the generated Secrets, with both versions of Helm. No pod runs, so the test
// completes the jobs of the hooks.

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { suiteDir } from '../../harness/scoped.ts';
import { ControlPlane, versions } from './control-plane.ts';
import { chart, helmProgram, namespace, render } from './helm.ts';
import { dataOf } from './objects.ts';
import type { Manifest } from './objects.ts';

/** The last release whose revisions hold the generated Secrets. */
const oldRelease = '626328f7';
const dir = suiteDir();
const oldChart = join(dir, 'deploy/helm/corral');
const api = new ControlPlane();

async function completeJobs(): Promise<void> {
  const jobs = `/apis/batch/v1/namespaces/${namespace}/jobs`;
  const now = new Date().toISOString();
  const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }));
  const status = { startTime: now, completionTime: now, succeeded: 1, conditions };
  for (const { metadata } of await api.list(jobs))
    await api.call('PATCH', `${jobs}/${metadata.name}/status`, { status });
}

let completing: NodeJS.Timeout;
beforeAll(async () => {
  await run('git', ['archive', '-o', join(dir, 'chart.tar'), oldRelease, 'deploy/helm'], { cwd: root });
  await run('tar', ['-xf', 'chart.tar'], { cwd: dir });
  await api.startApi(versions.current);

  // A job may be complete or gone already.
  completing = setInterval(() => void completeJobs().catch(() => undefined), 200);
});
afterAll(async () => {
  clearInterval(completing);
  await api.close();
});

const everything =
  'tls.client.enabled=true,auth.quorum.enabled=true,auth.client.enabled=true,auth.client.serverUsers=ann';
const suffixes = ['auth', 'client-crt', 'quorum-crt'];

type Secret = Manifest & { metadata: { uid: string } };

async function releaseOf(version: string, label: string) {
  const name = `corral-${version[0]}-${label}`;
  const program = await helmProgram(version);
  const helm = (verb: string, ...args: string[]): Promise<string> =>
    run(program, [verb, name, ...args, '--namespace', namespace], { env: api.env });
  const path = (suffix: string): string => `secrets/${name}-${suffix}`;
  const secret = async (suffix: string) => JSON.parse(await api.call('GET', path(suffix))) as Secret;
  const secrets = (): Promise<Secret[]> => Promise.all(suffixes.map(secret));
  const upgrade = (set: string, from = chart) => helm('upgrade', from, '--reuse-values', '--set', set);
  return { name, helm, path, secret, secrets, upgrade, contents: async () => (await secrets()).map(dataOf) };
}

describe.each(['3.19.0', '4.2.0'])('Helm %s', (version) => {
  test.each([
    ['this', chart],
    ['the old', oldChart],
  ])('brings back no retired CA or password if %s chart has installed the release', async (_, first) => {
    const { helm, path, secrets, upgrade, contents } = await releaseOf(version, first === chart ? 'new' : 'old');
    await helm('install', first, '--set', everything);
    const installed = await secrets();
    await upgrade('image.tag=2');
    expect(await secrets()).toEqual(installed);

    const { data } = (await render({})).find(({ metadata }) => metadata.name === 'corral-quorum-crt')!;
    await api.call('PATCH', path('quorum-crt'), { data });
    await api.call('PATCH', path('auth'), { stringData: { 'super-password': 'edited' } });
    await api.call('DELETE', path('client-crt'));
    await upgrade('auth.client.serverUsers=bob');
    const current = await contents();
    for (const [at, retired] of installed.entries()) expect(current[at]).not.toEqual(dataOf(retired));
    expect(current[0]).toMatchObject({ 'super-password': 'edited', 'server-users': 'bob' });
    for (const revision of first === chart ? ['2', '1', '3'] : ['2', '3']) {
      await helm('rollback', revision);
      expect(await contents(), `revision ${revision}`).toEqual(current);
    }
    await helm('uninstall');
    await helm('install', chart, '--set', everything.replace('ann', 'bob'));
    expect(await contents()).toEqual(current);
  });

  test('does not write a replaced password back from the values that a rollback has restored', async () => {
    const { helm, secret, upgrade } = await releaseOf(version, 'values');
    await helm('install', chart, '--set', 'auth.super.password=first');
    await upgrade('auth.super.password=second');
    await helm('rollback', '1');
    await expect(upgrade('image.tag=2')).rejects.toThrow('auth.super.password is a password that was replaced');
    expect(dataOf(await secret('auth'))['super-password']).toBe('second');
    await upgrade('auth.super.password=second');
  });

  test('keeps a Secret that was made again by hand, and returns to the old chart', async () => {
    const { name, helm, path, secret, upgrade, contents } = await releaseOf(version, 'back');
    await helm('install', oldChart, '--set', everything);
    const installed = await contents();
    const { data } = await secret('auth');
    await api.call('DELETE', path('auth'));
    await api.call('POST', 'secrets', { metadata: { name: `${name}-auth` }, data });
    await upgrade('image.tag=2');
    expect(await contents()).toEqual(installed);
    await upgrade('image.tag=1', oldChart);
    expect(await contents()).toEqual(installed);
    await upgrade('image.tag=2');
    // Helm 3 stops at an object that the present revision lacks, but the failed revision has it.
    if (version.startsWith('3')) await expect(helm('rollback', '1')).rejects.toThrow('no Secret with the name');
    await helm('rollback', '1');
    expect(await contents()).toEqual(installed);
  });

  test('does not reuse a certificate for another cluster domain', async () => {
    const { helm, secret } = await releaseOf(version, 'domain');
    await helm('install', chart);
    const old = dataOf(await secret('quorum-crt'));
    await helm('uninstall');
    await helm('install', chart, '--set', 'clusterDomain=other.example');
    expect(dataOf(await secret('quorum-crt'))['tls.crt']).not.toBe(old['tls.crt']);
  });
});
