// Runs the examples of the Kerberos page, with the names of a test site.

import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { prepareServer } from '../../harness/fixtures.ts';
import { asset, corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { startKdc } from './fixtures.ts';

const blocksOf = (page: string): string[] =>
  readFileSync(asset('docs/guide/operate', page), 'utf8').match(/(?<=^```\w+\n)[^`]+/gm) ?? [];

test('the guide sets up a server and its clients', async () => {
  expect(blocksOf('kerberos.zh-CN.md')).toEqual(blocksOf('kerberos.md'));
  const [kdc, server] = [await startKdc(['EXAMPLE.COM']), await prepareServer()];
  const { dir: cwd, port } = server;
  const [jaas, settings, doctor, , commands, program] = blocksOf('kerberos.md').map((block) =>
    block.replaceAll('/etc/corral', cwd).replaceAll('zk1.example.com', 'localhost').replaceAll(':2181', `:${port}`),
  );
  const app = await kdc.add('app');
  copyFileSync(app.keytab, join(cwd, 'app.keytab'));
  copyFileSync((await kdc.add('zookeeper/localhost')).keytab, join(cwd, 'zookeeper.keytab'));
  writeFileSync(join(cwd, 'jaas.conf'), jaas);
  writeFileSync(join(cwd, 'app.mjs'), program);
  symlinkSync(asset('node_modules'), join(cwd, 'node_modules'));
  server.lines = [settings];
  server.properties = [`java.security.auth.login.config=${cwd}/jaas.conf`, `java.security.krb5.conf=${kdc.configFile}`];
  await server.start();
  const env = { ...kdc.env, KRB5CCNAME: await kdc.kinit(app), CORRAL_CONFIG: join(cwd, 'contexts.json') };
  const script = [
    `corral() { node "${corral}" "$@"; }`,
    doctor,
    commands,
    'node app.mjs',
    'corral acl get /app --context prod',
  ];
  expect(await run('sh', ['-ec', script.join('\n')], { cwd, env })).toMatch(/can log in[^]*sasl\W+app(?!@)/);
});
