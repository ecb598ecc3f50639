import { expect, test } from 'vitest';
import { loadConfig } from '@corral/config';
import { Kerberos } from './kerberos.ts';

test('a token above 64 KiB fails before it is verified, with a reason for the log', async () => {
  const kerberos = new Kerberos(loadConfig({ argv: [], env: {}, cwd: '/', readFile: () => undefined }));
  const accept = kerberos.acceptor({ principal: 'zookeeper/localhost' }, () => 'user');
  expect(await accept(new Uint8Array(65_537))).toEqual({
    kind: 'failed',
    reason: 'Kerberos: the token exceeds 65536 bytes',
  });
});
