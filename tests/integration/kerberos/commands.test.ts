// Kerberos in the command line: logins, and the diagnosis of a server's configuration.

import { chownSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { reviewKerberos } from '@corral/doctor';
import { aptInstall } from '../../harness/install.ts';
import { corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { startKdc, startSite } from './fixtures.ts';

const flagsOf = (properties: Record<string, string>): string =>
  Object.entries(properties)
    .map(([key, value]) => `-D${key}=${value}`)
    .join(' ');

test('--auth, a context and the JAAS file of zkCli log in', async () => {
  const { kdc, alice, address } = await startSite({ sessionRequireClientSASLAuth: true });
  const base = { ...kdc.env, CORRAL_CONFIG: join(kdc.dir, 'contexts.json') };
  const cli = (line: string, env = {}) =>
    run(process.execPath, [corral, ...line.split(' ')], { env: { ...base, ...env }, allowFailure: true });
  expect(await cli(`doctor -s ${address} --auth kerberos`)).toContain('run kinit');
  expect(await cli(`ls / -s ${address} --auth kerberos`, { KRB5CCNAME: await kdc.kinit(alice) })).toBe('zookeeper\n');
  expect(await cli(`ls / -s ${address} --auth kerberos:alice:${alice.keytab}`)).toBe('zookeeper\n');
  const CLIENT_JVMFLAGS = flagsOf(kdc.jaas({ Client: alice }));
  expect(await cli(`cli -server ${address} whoami`, { CLIENT_JVMFLAGS })).toContain(alice.principal);
  await cli(`context add site ${address} --kerberos --keytab ${alice.keytab} --service-principal zookeeper/localhost`);
  expect(await cli('ls / --context site')).toBe('zookeeper\n');
});

test('the doctor names the cause of each usual failure', async () => {
  await aptInstall(['faketime']);
  const kdc = await startKdc();
  const key = await kdc.add('zookeeper/localhost');
  const own = { ...key, principal: 'zookeeper/_HOST' };
  const env = { JVMFLAGS: flagsOf(kdc.jaas({ Server: own, QuorumServer: own, QuorumLearner: own })) };
  const file = join(kdc.dir, 'zoo.cfg');
  const auth = ['enableSasl=true', 'learnerRequireSasl=true', 'kerberos.servicePrincipal=zookeeper/_HOST'];
  const members = ['initLimit=5', 'syncLimit=2', 'server.1=localhost:1:2', 'server.2=127.0.0.2:1:2'];
  writeFileSync(
    file,
    [`dataDir=${kdc.dir}`, 'clientPort=3', ...members, ...auth.map((one) => `quorum.auth.${one}`)].join('\n'),
  );
  writeFileSync(join(kdc.dir, 'myid'), '1');
  const printed = await run(process.execPath, [corral, 'doctor', '--config', file], { env, allowFailure: true });
  expect(printed).toMatch(
    /^ok .*can log in to zookeeper\/localhost\nPROBLEM .*zookeeper\/127\.0\.0\.2.*wrong principal/m,
  );
  const finding = async (): Promise<string> => (await reviewKerberos({ argv: [file], env, cwd: '/' }))[0].text;
  await kdc.restart('faketime', '-f', '+1h');
  expect(await finding()).toContain('clock skew: synchronize');
  await kdc.newKey(key.principal);
  expect(await finding()).toContain('stale key version');
  await kdc.stop();
  expect(await finding()).toContain('is up and reachable');
  rmSync(key.keytab);
  expect(await finding()).toContain('the keytab does not exist');
});

test('a service that may not log in is a note for the doctor, unless clients may be affected too', async () => {
  const kdc = await startKdc();
  const key = await kdc.add('zookeeper/localhost');
  const file = join(kdc.dir, 'zoo.cfg');
  writeFileSync(file, `dataDir=${kdc.dir}\nclientPort=3`);
  const finding = async (options = ''): Promise<string> => {
    const env = { JVMFLAGS: flagsOf(kdc.jaas({ Server: key }, options)) };
    const [{ level, text }] = await reviewKerberos({ argv: [file], env, cwd: '/' });
    return `${level}: ${text}`;
  };
  await kdc.admin(['modprinc', '+needchange', key.principal]);
  expect(await finding()).toMatch(/^note: .*not tested/);
  await kdc.admin(['delprinc', '-force', key.principal]);
  expect(await finding()).toMatch(/^problem: .*wrong principal/);
  expect(await finding('isInitiator=false')).toMatch(/^note: /);
  writeFileSync(key.keytab, 'text');
  expect(await finding('isInitiator=false')).toMatch(/^problem: .*not a keytab/);
});

test('the doctor reports a replay cache of another owner', async () => {
  const kdc = await startKdc();
  const [file, cache] = [join(kdc.dir, 'zoo.cfg'), join(kdc.dir, `krb5_${process.geteuid!()}.rcache2`)];
  writeFileSync(file, `dataDir=${kdc.dir}\nclientPort=3`);
  writeFileSync(cache, '');
  const env = { JVMFLAGS: flagsOf(kdc.jaas({ Server: await kdc.add('zookeeper/localhost') })) };
  const last = async () => (await reviewKerberos({ argv: [file], env, cwd: '/' })).at(-1)!;
  expect((await last()).level).toBe('ok');
  chownSync(cache, 4711, 0);
  const { level, text } = await last();
  expect([level, text]).toEqual(['problem', expect.stringContaining(`${cache} belongs to user 4711`)]);
});
