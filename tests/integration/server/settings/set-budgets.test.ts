// The admin command set_budgets.

import { createHash } from 'node:crypto';
import { startServer } from '@corral/server';
import { expect, it, onTestFinished } from 'vitest';
import { tempDir } from '../../../harness/scoped.ts';

it('changes the given budget, and refuses what is no number', async () => {
  const server = await startServer({
    dataDir: tempDir(),
    clientPort: 0,
    'admin.enableServer': true,
    'admin.serverAddress': '127.0.0.1',
    'admin.serverPort': 0,
    'budget.perIdentity': 7,
    'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update('super:secret').digest('base64')}`,
  });
  onTestFinished(() => server.stop());
  const post = async (query: string): Promise<unknown> => {
    const request = { method: 'POST', headers: { authorization: 'digest super:secret' } };
    return await (await fetch(`${server.adminUrls[0]}/commands/set_budgets?${query}`, request)).json();
  };
  expect(await post('perAddress=1000')).toMatchObject({ per_address: 1000, per_identity: 7, error: null });
  expect(await post('perAddress=many')).toMatchObject({ error: expect.stringContaining('expected perAddress=N') });
  expect(await post('perIdentity=0')).toMatchObject({ per_address: 1000, per_identity: 0 });
});
