import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { digestInitiator, saslServices } from '@corral/protocol';
import { usersFileLine } from '@corral/security';
import { expect, it } from 'vitest';
import { until } from '../../../harness/wait.ts';
import { fileWith, jaas, started } from './fixtures.ts';

const kerberos = 'Server { com.sun.security.auth.module.Krb5LoginModule required; };';
const bob = { username: 'bob', password: 'secret' };
const member = { standaloneEnabled: false, 'server.1': '127.0.0.1:1:2', dataDir: dirname(fileWith('1', 'myid')) };

it.each([
  [{ 'java.security.auth.login.config': fileWith(kerberos) }, 'needs useKeyTab=true'],
  [jaas({ Server: 'user_bob="${secret}"' }), 'names a property that no -D sets'],
  [{ ...jaas({ Client: 'keyTab="${user.home}/k"' }), sessionRequireClientSASLAuth: true }, 'there are no users'],
  [{ ...jaas({}), ...member, 'quorum.auth.enableSasl': true }, 'has no section QuorumServer'],
  [{ 'sasl.usersFile': fileWith('# users\nbob:secret') }, 'file:2: expected user:zk-sasl-md5:'],
  [{ 'sasl.usersFile': fileWith(usersFileLine(bob).repeat(2)) }, 'file:2: duplicate user'],
])('an invalid user configuration fails startup (%#)', async (settings, problem) => {
  await expect(started(settings)).rejects.toThrow(problem);
});

it('a damaged users file keeps the old users, and an emptied one locks them out', async () => {
  const file = fileWith(usersFileLine(bob));
  await using running = await started({ 'sasl.usersFile': file });
  const logsInAfter = async (text: string, line: string): Promise<boolean> => {
    writeFileSync(file, text);
    await until(() => running.log().includes(line));
    const client = await running.client();
    const { response } = await client.call('sasl', { token: new Uint8Array(0) });
    const token = digestInitiator(bob, saslServices.clients.uri, 'c')(response!.token!);
    return (await client.call('sasl', { token })).err === 0;
  };
  expect([await logsInAfter('damaged', 'old ones stay'), await logsInAfter('', 'reloaded')]).toEqual([true, false]);
});
