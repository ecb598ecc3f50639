import { connect, digestMd5 } from '@corral/client';
import { expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { render, restoreFile } from './helm.ts';
import { Release, timing } from './release.ts';
import type { Login } from './release.ts';

const tls = { client: { enabled: true, auth: 'need' } };
const auth = (serverUsers: string) => ({ client: { enabled: true, serverUsers }, quorum: { enabled: true } });

async function certificate(release: Release) {
  const { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = (await release.secrets())['corral-client-crt'];
  return { ca, cert, key };
}

async function login(release: Release, username: string): Promise<Login> {
  const { 'server-users': users, 'server-password': passwords } = (await release.secrets())['corral-auth'];
  const password = passwords.split(',')[users.split(',').indexOf(username)];
  return { tls: await certificate(release), sasl: digestMd5({ username, password }) };
}

async function expectLoginRequired(release: Release): Promise<void> {
  const { host, port } = await release.endpoint(0);
  const client = await connect(`${host}:${port}`, { timeout: 60_000 });
  await expect(client.children('/').finally(() => client.close())).rejects.toThrow('SessionClosedRequireAuth');
}

test('a release on IPv6 with TLS and logins is upgraded, backed up and restored', async () => {
  const release = await Release.prepare({ ipv6: true });
  await step('three pods start, refuse an anonymous client, and log no password', async () => {
    const backup = { enabled: true, existingClaim: 'backups' };
    await release.upgrade({ ...timing, auth: auth('bob'), tls, backup, metrics: { enabled: true } });
    await release.verify(3, await login(release, 'bob'));
    await expectLoginRequired(release);
    expect(await (await release.pod(0)).get('metrics', '/metrics')).toContain('znode_count');
    const logs = [...release.kubelet.pods.values()].map(({ log }) => log).join('');
    expect(logs).not.toContain('setting ignored');
    for (const [key, value] of Object.entries((await release.secrets())['corral-auth']))
      if (key.endsWith('-password')) expect(logs).not.toContain(value);
  });
  await step('a user keeps the generated password when another is added, while the ensemble shrinks', async () => {
    const bob = await login(release, 'bob');
    await release.upgrade({ replicaCount: 1, auth: auth('ann,bob') });
    await release.verify(1, bob);
    await release.verify(1, await login(release, 'ann'));
  });
  await step('a rollback brings no removed user back, and the others keep their passwords', async () => {
    const [ann, bob] = [await login(release, 'ann'), await login(release, 'bob')];
    await release.upgrade({ auth: auth('bob') });
    await release.helm(['rollback', 'corral']);
    await release.rolledOut();
    await release.verify(1, bob);
    const { host, port, ...security } = await release.endpoint(0, ann);
    await expect(connect(`${host}:${port}`, { timeout: 60_000, ...security })).rejects.toThrow(/Auth/);
  });
  await step('a renewed certificate is used without a restart', async () => {
    const pod = await release.pod(0);
    const { data } = (await render({ tls })).find(({ metadata }) => metadata.name === 'corral-client-crt')!;
    await release.api.call('PATCH', 'secrets/corral-client-crt', { data });
    await release.verify(1, await login(release, 'bob'));
    expect(pod).toMatchObject({ isStopped: false, restarts: 0 });
  });
  await step('a new release starts from a backup of the CronJob, with the Secrets of the old one', async () => {
    const superPassword = async () => (await release.secrets())['corral-auth']['super-password'];
    const [old, password] = [await certificate(release), await superPassword()];
    await release.backUp();
    await release.uninstall();
    await release.runJob('corral-restore', '-f', restoreFile);
    for (const replicaCount of [1, 2]) await release.upgrade({ ...timing, tls, replicaCount });
    await release.verify(2, { tls: old });
    await expectLoginRequired(release);
    expect(await superPassword()).toBe(password);
  });
});
