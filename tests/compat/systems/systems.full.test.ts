// Kafka, HBase, HDFS and Solr on Corral. Their pages in docs/guide/migrate describe exactly these scenarios.

import { describe, expect, onTestFinished, test } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startEnsemble, step } from '../../harness/fixtures.ts';
import { Kdc } from '../../harness/kdc.ts';
import { kindUnderTest } from '../../harness/tier.ts';
import { parsedNode, readTree } from '../../harness/tree.ts';
import type { TreeNode } from '../../harness/tree.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { superCredential, superDigest } from '../differential/pools.ts';
import { noAdmin } from '../suite.ts';
import { Cluster, systems } from './systems.ts';

const settings = {
  ...noAdmin,
  maxSessionTimeout: 120_000,
  '4lw.commands.whitelist': 'srvr,mntr,conf,ruok',
  'DigestAuthenticationProvider.superDigest': superDigest,
};

const kerberosSettings = {
  'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'kerberos.removeHostFromPrincipal': true,
  'kerberos.removeRealmFromPrincipal': true,
};

async function read(ensemble: Ensemble, path: string): Promise<TreeNode> {
  const leader = await ensemble.leader();
  leader.credential = superCredential;
  return parsedNode((await readTree(leader, path)).get(path)!);
}

/** Checks that the system keeps its leader through `disturb`, and can elect another afterwards. */
async function survives(
  cluster: Cluster,
  ensemble: Ensemble,
  leaderNode: string,
  disturb: () => Promise<void>,
): Promise<void> {
  const owner = async (): Promise<bigint> => (await read(ensemble, leaderNode)).stat.ephemeralOwner;
  await cluster.work();
  const first = await owner();
  await disturb();
  expect(await owner()).toBe(first);
  await cluster.failover();
  await cluster.work();
  expect(await owner()).not.toBe(first);
}

describe.each(systems)('$name', (system) => {
  test('starts on an empty ensemble, and outlives its leader', async () => {
    const ensemble = await startEnsemble(3, { kind: kindUnderTest, portInLine: true, settings });
    const cluster = await Cluster.start(system, ensemble);
    await survives(cluster, ensemble, system.leaderNode, async () => {
      await (await ensemble.leader()).restart('SIGKILL');
      await ensemble.whole();
      await cluster.work();
    });
  });

  test('keeps running while Corral replaces Apache, with Kerberos', async () => {
    const kdc = await Kdc.start();
    onTestFinished(() => kdc.close());
    const user = system.name.toLowerCase();
    const login = await kdc.add(`${user}/localhost`);
    const jaas = kdc.jaas({ Server: await kdc.add('zookeeper/localhost') });
    const ensemble = await startEnsemble(3, {
      kind: 'apache396',
      portInLine: true,
      settings: { ...settings, ...kerberosSettings, ...jaas },
    });
    const cluster = await Cluster.start(system, ensemble, {
      ...kdc.jaas({ Client: login }),
      keytab: login.keytab,
      'zookeeper.server.principal': 'zookeeper/localhost',
    });
    await survives(cluster, ensemble, system.leaderNode, async () => {
      const leader = await ensemble.leader();
      for (const member of [...ensemble.others(leader), leader])
        await step(`server ${member.sid} is replaced`, async () => {
          await member.stop();
          await member.become(kindUnderTest);
          await ensemble.whole();
          await cluster.work();
        });
    });
    expect((await read(ensemble, system.leaderNode)).acls).toContainEqual({ perms: 31, scheme: 'sasl', id: user });
    const anonymous = await Wire.open(ensemble.member(1).port);
    expect(await anonymous.request(op.setData, body.setData(system.leaderNode, null, -1))).toMatchObject({ err: -102 });
    await anonymous.close();
  });
});
