import { createServer } from 'node:https';
import { expect, it } from 'vitest';
import { fetchWith } from '@corral/admin-client';
import { localCredentials } from '@corral/authority';
import { listening } from '../../../harness/scoped.ts';

it('sends the body of a request by HTTPS, too', async () => {
  const { key, cert, ca } = await localCredentials();
  const server = createServer({ key, cert }, (request, response) => void request.pipe(response));
  const url = `https://${await listening(server)}/`;
  const echo = async (init: RequestInit): Promise<string> => (await fetchWith({ ca })(url, init)).text();
  expect(await echo({ method: 'POST', body: new Blob(['a snapshot']).stream() })).toBe('a snapshot');
  expect(await echo({ method: 'POST' })).toBe('');
});
