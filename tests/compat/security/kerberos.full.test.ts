// Kerberos with a real KDC: every client gets the same ACL id from Corral and from Apache, and the two form an ensemble.

import { join } from 'node:path';
import { connect } from '@corral/client';
import { kerberos } from '@corral/client/kerberos';
import { beforeAll, describe, expect, test } from 'vitest';
import { prepareEnsemble, startServer } from '../../harness/fixtures.ts';
import { aptInstall, pipInstall } from '../../harness/install.ts';
import { Kdc } from '../../harness/kdc.ts';
import type { KeytabLogin } from '../../harness/kdc.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { javaProgram } from '../clients/install.ts';
import { Rolling } from '../mixed-ensemble/rolling.ts';
import { noAdmin } from '../suite.ts';

const principals = ['alice@A.TEST', 'hbase/worker@A.TEST', 'bob@B.TEST', 'kafka/broker@B.TEST'];
const users: KeytabLogin[] = [];
let kdc: Kdc;
let keys: Record<'stale' | 'current', KeytabLogin>;

beforeAll(async () => {
  kdc = await Kdc.start(['A.TEST', 'B.TEST']);
  await kdc.trust('B.TEST');
  const stale = await kdc.add('zookeeper/localhost');
  keys = { stale, current: await kdc.newKey(stale.principal) };
  for (const principal of principals) users.push(await kdc.add(principal, '+requires_preauth'));
  return () => kdc.close();
});

const outcomesIn = (output: string): string[] => output.replaceAll('sasl:', '').match(/(?<==> ).*/g) ?? [output];

const clients: Readonly<Record<string, (port: number) => Promise<string[]>>> = {
  async java(port) {
    const sections = Object.fromEntries(users.map((user, at) => [`User${at}`, user]));
    const flags = Object.entries(kdc.jaas(sections)).map(([key, value]) => `-D${key}=${value}`);
    const [java, args] = await javaProgram('security/KerberosLogin.java');
    return outcomesIn(await run(java, [...flags, ...args, `localhost:${port}`, ...Object.keys(sections)]));
  },
  async kazoo(port) {
    await aptInstall(['gcc', 'libkrb5-dev']);
    const bin = await pipInstall('kazoo-kerberos', asset('tests/compat/security/kerberos-requirements.txt'));
    const caches = await Promise.all(users.map((user) => kdc.kinit(user)));
    const input = caches.map((cache) => `${port}\tGSSAPI\t${cache}\t-\n`).join('');
    return outcomesIn(
      await run(join(bin, 'python'), [asset('tests/compat/security/login.py')], { input, env: kdc.env }),
    );
  },
  corral: (port) => Promise.all(users.map((user) => ownerAt(port, user))),
};

async function ownerAt(port: number, user: KeytabLogin): Promise<string> {
  const options = { sasl: kerberos(user), sessionTimeout: 40_000, timeout: 60_000 };
  await using zk = await connect(`localhost:${port}`, options).catch(() => null);
  if (zk === null) return 'refused';
  const { path } = await zk.create('/n', '', { acl: 'creatorAll', mode: 'ephemeralSequential' });
  return (await zk.getAcl(path)).acl[0].id;
}

const noHost = { 'kerberos.removeHostFromPrincipal': true };
const noRealm = { 'kerberos.removeRealmFromPrincipal': true };
const rules = { 'security.auth_to_local': 'RULE:[2:$1@$0](.*@B.TEST)s/(.*)@.*/b-$1/ RULE:[1:$1@$0](alice.*) DEFAULT' };

describe.each(['corral', 'apache'])('logins at %s', (kind) => {
  test.each([
    ['the defaults', {}, 'current', principals],
    ['short names', { ...noHost, ...noRealm }, 'current', ['alice', 'hbase', 'bob@B.TEST', 'kafka/broker@B.TEST']],
    ['rules', { ...rules, ...noRealm }, 'current', ['alice@A.TEST', 'hbase/worker', 'bob@B.TEST', 'b-kafka/broker']],
    ['a stale key', {}, 'stale', principals.map(() => 'refused')],
  ] as const)('with %s', async (_, naming, key, expected) => {
    const provider = { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' };
    const jaas = kdc.jaas({ Server: keys[key] }, `isInitiator=${key === 'current'}`);
    const server = await startServer({ kind, settings: { ...noAdmin, ...provider, ...jaas, ...naming } });
    for (const [name, client] of Object.entries(clients))
      expect.soft(await client(server.port), name).toEqual(expected);
  });
});

test('an ensemble with Kerberos between members is replaced server by server, and back, under writes', async () => {
  const settings = {
    ...noAdmin,
    ...kdc.jaas({ QuorumServer: keys.current, QuorumLearner: keys.current }),
    'quorum.auth.enableSasl': true,
    'quorum.auth.learnerRequireSasl': true,
    'quorum.auth.serverRequireSasl': true,
    'quorum.auth.kerberos.servicePrincipal': 'zookeeper/_HOST',
    'session.passwords': 'apache',
  };
  const ensemble = await prepareEnsemble(3, { kind: 'apache', settings });
  for (const member of ensemble.members)
    member.lines = member.lines.map((line) => line.replace('127.0.0.1', 'localhost'));
  await ensemble.start();
  const rolling = await Rolling.begin(ensemble);
  await rolling.replaceWith('corral');
  await rolling.replaceWith('apache');
  await rolling.end();
});
