// With the same JAAS file, properties and krb5.conf, both shells have the same identity.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Kdc } from '../../harness/kdc.ts';
import { run } from '../../harness/process.ts';
import { Server } from '../../harness/server.ts';
import { identitiesIn, javaEnv, replaceScripts, unpackApache } from './archive.ts';

const digest = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const kerberos = (options: string): string =>
  `Client { com.sun.security.auth.module.Krb5LoginModule required doNotPrompt=true ${options}; };`;
const keytab = kerberos('useKeyTab=true keyTab="<keytab>" principal=alice');
const cache = kerberos('useTicketCache=true');
const password = (text: string): string => `Client { ${digest} username=bob password="${text}"; };`;

type Case = [name: string, jaas: string, flags: string, identity: string, script?: string];

const cases: Case[] = [
  ['a keytab', keytab, '', 'alice'],
  ['no ticket', cache, '', 'anonymous'],
  ['KRB5CCNAME from a start file', cache, '', 'carol', 'export KRB5CCNAME=FILE:<tickets>'],
  ['a named cache', kerberos('useTicketCache=true ticketCache="<tickets>"'), '', 'carol'],
  ["another user's ticket", kerberos('useTicketCache=true ticketCache="<tickets>" principal=alice'), '', 'anonymous'],
  [
    'a ticket beside a missing keytab',
    kerberos('useTicketCache=true ticketCache="<tickets>" useKeyTab=true keyTab=none principal=carol'),
    '',
    'carol',
  ],
  ['a keytab beside an empty cache', keytab.replace('useKeyTab', 'useTicketCache=true $&'), '', 'alice'],
  ['a missing keytab', keytab.replace('<keytab>', 'none'), '', 'anonymous'],
  ['the default keytab', kerberos('useKeyTab=true principal=alice'), '', 'alice'],
  [
    'a principal from a property',
    kerberos('useKeyTab=true keyTab="<keytab>"'),
    '-Dsun.security.krb5.principal=alice',
    'alice',
  ],
  ['another section', keytab.replace('Client', 'Other') + cache, '-Dzookeeper.sasl.clientconfig=Other', 'alice'],
  ['no section', keytab.replace('Client', 'Other'), '', 'anonymous'],
  ['a syntax error', 'Client {', '', 'anonymous'],
  ['SASL turned off', keytab, '-Dzookeeper.sasl.client=no', 'anonymous'],
  ['an unknown service', keytab, '-Dzookeeper.sasl.client.username=none', 'refused'],
  ['an address as the host', keytab, '-Dzookeeper.sasl.client.canonicalize.hostname=false', 'alice'],
  ['a service with a wrong realm', keytab, '-Dzookeeper.server.principal=zookeeper/localhost@NONE.TEST', 'alice'],
  ['a wrong server realm', keytab, '-Dzookeeper.server.realm=NONE.TEST', 'alice'],
  ['a password', password('secret'), '', 'bob'],
  ['a password from a property', password('${word}'), '-Dword=secret', 'bob'],
  ['a wrong password', password('wrong'), '', 'refused'],
];

let kdc: Kdc;
let servers: Server[] = [];
let files: Record<string, string>;

beforeAll(async () => {
  kdc = await Kdc.start();
  files = { keytab: (await kdc.add('alice')).keytab, tickets: await kdc.kinit(await kdc.add('carol')) };
  const config = readFileSync(kdc.configFile, 'utf8');
  writeFileSync(kdc.configFile, config.replace('\n', `\ndefault_keytab_name = FILE:${files.keytab}\n`));
  writeFileSync(join(kdc.dir, 'users'), `Server { ${digest} user_bob=secret; };`);
  const logins = [
    kdc.jaas({ Server: await kdc.add('zookeeper/localhost') }),
    { 'java.security.auth.login.config': join(kdc.dir, 'users') },
  ];
  servers = await Promise.all(logins.map((settings) => Server.start({ settings })));
  for (const kind of ['apache', 'corral']) await unpackApache(join(kdc.dir, kind));
  replaceScripts(join(kdc.dir, 'corral'));
});
afterAll(async () => {
  for (const server of servers) await server.close();
  await kdc.close();
});

it.each(cases)('%s', async (_, jaas, flags, identity, script = '') => {
  const put = (name: string, text: string): void =>
    writeFileSync(
      join(kdc.dir, name),
      text.replace(/<(\w+)>/g, (_all, key: string) => files[key]),
    );
  put('client', jaas);
  const always = `-Djava.security.auth.login.config=$ZOOCFGDIR/client -Djava.security.krb5.conf=${kdc.configFile}`;
  put('java.env', `CLIENT_JVMFLAGS="${always} -Dzookeeper.fips-mode=false ${flags}"\n${script}\n`);
  const args = ['--config', kdc.dir, '-server', servers[jaas.includes(digest) ? 1 : 0].connectString, 'whoami'];
  for (const kind of ['apache', 'corral']) {
    const output = await run(join(kdc.dir, kind, 'bin/zkCli.sh'), args, { env: javaEnv, allowFailure: true });
    const found = identitiesIn(output).replace(/^ip: [\d.]+(,sasl: )?|@.*/g, '') || 'anonymous';
    expect.soft(found, `${kind}:\n${output}`).toBe(identity);
  }
});
