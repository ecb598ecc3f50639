import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { localCredentials } from '@corral/server/authority';
import { expect, it, onTestFinished } from 'vitest';
import { fetchWith } from '@corral/server/cluster';

it('sends the body of a request by HTTPS, too', async () => {
  const { key, cert, ca } = await localCredentials();
  const server = createServer({ key, cert }, (request, response) => void request.pipe(response));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const echo = async (init: RequestInit): Promise<string> => (await fetchWith({ ca })(url, init)).text();
  expect(await echo({ method: 'POST', body: new Blob(['a snapshot']).stream() })).toBe('a snapshot');
  expect(await echo({ method: 'POST' })).toBe('');
});
