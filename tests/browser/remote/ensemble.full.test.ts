// An operator's tasks in `corral console`, on three Apache servers with TLS and a login that allow only `srvr`.

import { join } from 'node:path';
import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { makeCertificates } from '../../compat/security/openssl.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { prepareEnsemble } from '../../harness/fixtures.ts';
import { asset, corral } from '../../harness/places.ts';
import { freePorts } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import type { Tab } from '../tab.ts';
import { startConsole } from './console.ts';

async function operate(tab: Tab, ensemble: Ensemble): Promise<void> {
  await using zk = await connect(ensemble.member(1).connectString, { sessionTimeout: 120_000, callTimeout: 120_000 });
  tab.expect(/status of (404|503)/);
  const [path, value] = ['/kafka/config/topics/orders', `{"version":1,"config":{"retention.ms":"${Date.now()}"}}`];
  await zk.create(path, '{}', { parents: 'persistent' });
  await tab.visit(`tree?path=${path}`);
  await tab.button('Edit').click();
  await tab.edit(value);
  await tab.save();
  await tab.page.getByRole('dialog').waitFor({ state: 'detached' });

  await zk.deleteTree('/kafka/config/topics');
  await tab.visit('tree?path=/kafka/config&view=history');
  await tab.button('Restore /kafka/config/topics').click();
  await tab.sees('create: 2', 'dialog');
  await tab.screenshot('remote-restore');
  await tab.button('Restore').click();
  await tab.page.getByRole('dialog').waitFor({ state: 'detached' });
  await zk.sync();
  expect(JSON.parse(await zk.getText(path))).toEqual(JSON.parse(value));

  await tab.visit('overview');
  await tab.sees('3 of 3 voters');
  await ensemble.stop('SIGKILL', 3);
  for (const text of ['2 of 3 voters', 'Degraded', /server 3 .* is unreachable/]) await tab.sees(text);
  await tab.screenshot('remote-down');
}

test('an operator edits a value, restores a subtree and sees a member go down', async () => {
  const ensemble = await prepareEnsemble(3, { kind: 'apache', portInLine: true });
  const [{ dir, members }, securePorts] = [ensemble, await freePorts(3)];
  await makeCertificates(dir);
  for (const [at, member] of members.entries())
    member.settings = {
      ...member.settings,
      tickTime: 6000,
      maxSessionTimeout: 120_000,
      secureClientPort: securePorts[at],
      secureClientPortAddress: '127.0.0.1',
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'admin.enableServer': false,
      '4lw.commands.whitelist': 'srvr',
      'fips-mode': false,
      'ssl.keyStore.location': join(dir, 'server.pem'),
      'ssl.trustStore.location': join(dir, 'ca.pem'),
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'java.security.auth.login.config': asset('tests/compat/clients/corral/jaas.conf'),
    };
  await ensemble.start();
  // The first transaction creates the log that --data-dir needs.
  await (await connect(members[0].connectString, { sessionTimeout: 120_000, timeout: 120_000 })).close();
  const env = { CORRAL_CONFIG: join(dir, 'contexts.json'), PASSWORD: 'secret' };
  const login = [
    '--user',
    'bob',
    '--sasl',
    '--password-env',
    'PASSWORD',
    '--ca',
    join(dir, 'ca.pem'),
    '--cert',
    join(dir, 'alice.pem'),
  ];
  await run(
    process.execPath,
    [corral, 'context', 'add', 'secure', securePorts.map((port) => `127.0.0.1:${port}`).join(), ...login],
    { env },
  );
  const { open } = await startConsole(['--context', 'secure', '--write', '--data-dir', members[0].dataDir], env);
  const tab = await open('tree');
  await operate(tab, ensemble);
  await tab.sees('need mntr');
  await tab.page.emulateMedia({ colorScheme: 'dark' });
  await tab.button('中文').click();
  await tab.page.setViewportSize({ width: 390, height: 800 });
  await tab.screenshot('remote-dark-narrow-chinese');
});
