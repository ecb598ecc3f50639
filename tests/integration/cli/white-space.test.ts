// Characters that JavaScript takes for white space or a line end, and Java does not, pass every parser unchanged.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { loadConfig } from '@corral/config';
import { readUsersFile, usersFileLine } from '@corral/security';
import { describe, expect, test } from 'vitest';
import { splitFlags } from '../../../packages/cli/src/installation/java-options.ts';
import { parseTreeSource } from '../../../packages/cli/src/transfer/tree-source.ts';
import { imageLogins } from '../../../packages/config/src/image-logins.ts';
import { parseJaas } from '../../../packages/security/src/jaas.ts';
import { tempDir } from '../../harness/scoped.ts';
import { corralBesideServer } from './corral.ts';

const corral = corralBesideServer({ '4lw.commands.whitelist': '*' });

const blanks = ['00a0', '2003', '2028', '3000', 'feff'];

describe.each(blanks)('U+%s', (hex) => {
  const blank = String.fromCharCode(parseInt(hex, 16));
  const text = `${blank}a${blank}b${blank}`;
  // A path cannot contain U+FEFF.
  const name = hex === 'feff' ? 'a-b' : `a${blank}b${blank}`;
  const client = () => connect(`127.0.0.1:${corral.port}`);

  test.each(['cli', 'txn'])('is part of a path and a value in %s', async (command) => {
    await using zk = await client();
    const top = `/${command}-${hex}`;
    for (const path of [top, `${top}/a`, `${top}/${name}`]) await zk.create(path, '');
    const ran = await corral([command], { stdin: `delete ${top}/${name}\nset ${top}/a ${text}\n` });
    expect(ran.code, ran.err).toBe(0);
    expect((await zk.children(top)).children).toEqual(['a']);
    expect(await zk.getText(`${top}/a`)).toBe(text);
  });

  test.each(['json', 'ndjson', 'yaml'])('survives an export and an import as %s', async (format) => {
    await using zk = await client();
    const [from, to] = [`/from-${format}-${hex}`, `/to-${format}-${hex}`];
    await zk.create(from, '');
    await zk.create(`${from}/${name}`, text);
    const exported = await corral(['export', from, '--as', format]);
    const ran = await corral(['import', '-', to], { stdin: exported.out });
    expect(ran.code, exported.err + ran.err).toBe(0);
    expect(await zk.getText(`${to}/${name}`)).toBe(text);
  });

  test('is part of a chroot, and of a path behind an address', async () => {
    await using zk = await client();
    const path = `/root-${hex}${name}localhost`;
    await zk.create(path, 'inside');
    await using below = await connect(`127.0.0.1:${corral.port}${path}`);
    expect(await below.getText('/')).toBe('inside');
    expect(parseTreeSource(`zk1:2181/${text}`)).toEqual({ kind: 'tree', server: 'zk1:2181', path: `/${text}` });
  });

  test('is part of a password in zoo.cfg and in a system property, but not of a number', () => {
    const cwd = tempDir();
    writeFileSync(join(cwd, 'zoo.cfg'), `dataDir=d\nclientPort=1${blank}\nssl.keyStore.password= ${text} \n`);
    const argv = ['zoo.cfg', `-Dzookeeper.ssl.trustStore.password=${text}`];
    const { config } = loadConfig({ argv, env: {}, cwd });
    const passwords = [config['ssl.keyStorePassword'], config['ssl.trustStorePassword']];
    expect([config.clientPort, ...passwords.map((secret) => secret?.reveal())]).toEqual([1, text, text]);
    expect(splitFlags(`-Da=${text} -Db`, '').map((option) => option.text)).toEqual([`-Da=${text}`, '-Db']);
  });

  test('is part of a login in a JAAS file, a users file and the variables of the image', () => {
    const [module] = parseJaas('jaas.conf', `Server { Digest required user_a=${text}; };`).get('Server')!;
    expect([...module.options.values()]).toEqual([text]);

    const file = join(tempDir(), 'users');
    writeFileSync(file, `# users\n${usersFileLine({ username: text, password: 'x' })}`);
    expect([...readUsersFile(file).keys()]).toEqual([text]);

    const variables = new Map([
      ['ZOO_ENABLE_AUTH', 'yes'],
      ['ZOO_SERVER_USERS', 'ann'],
      ['ZOO_SERVER_PASSWORDS', text],
    ]);
    const { clients } = imageLogins(variables, false, []);
    expect(clients?.map(({ password }) => password.reveal())).toEqual([text]);
  });
});
