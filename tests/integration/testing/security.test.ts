import { connect, digestMd5 } from '@corral/client';
import { expect, it } from 'vitest';
import { startEnsemble, startServer } from '../../../packages/testing/src/index.ts';

// The session of a client whose login fails stays until it expires.
const options = { leaks: 'ignore', tls: 'self-signed', users: { bob: 'secret' } } as const;
const as = (password: string) => digestMd5({ username: 'bob', password });

it.each([
  ['a server in memory', () => startServer(options)],
  ['a server on disk', () => startServer({ ...options, storage: 'tmp' })],
  ['an ensemble', () => startEnsemble(options)],
])('%s has TLS and users', async (_, start) => {
  await using servers = await start();
  const { connectString, tls } = servers;
  await using bob = await connect(connectString, { tls, sasl: as('secret') });
  await using other = await servers.connect();
  await bob.create('/bob', '', { acl: 'creatorAll' });
  await expect(other.set('/bob', '')).rejects.toMatchObject({ code: 'NoAuth' });
  await expect(connect(connectString, { tls, sasl: as('guess') })).rejects.toMatchObject({ code: 'AuthFailed' });
  await expect(connect(connectString, { tls: {} })).rejects.toThrow('not trusted');
});

it('a server in memory refuses settings that it cannot honor', async () => {
  await expect(startServer({ config: { 'audit.enable': true } })).rejects.toThrow(
    'need a server with sockets and files',
  );
});
