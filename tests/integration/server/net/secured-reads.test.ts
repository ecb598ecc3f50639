import { once } from 'node:events';
import { connect, createServer } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { expect, test } from 'vitest';
import { localCredentials } from '@corral/authority';
import { ClientConnection } from '../../../../packages/member/src/net/client-connection.ts';
import { readSecuredInto } from '../../../../packages/member/src/net/shared-reads.ts';
import { listenOnPort } from '../../../harness/scoped.ts';

test.each(['the shared buffer', 'the fallback'])('TLS through %s keeps the order across pauses', async (way) => {
  const credentials = await localCredentials();
  const server = createServer(credentials);
  const client = connect({ ...credentials, host: '127.0.0.1', port: await listenOnPort(server) });
  const [socket] = (await once(server, 'secureConnection')) as [TLSSocket & { _handle: object }];
  if (way === 'the fallback') Object.defineProperty(socket._handle, 'useUserBuffer', { value: undefined });
  const [buffer, link] = [new Uint8Array(1000), new ClientConnection(0, socket)];
  const seen = { reads: 0, shared: false, whilePaused: false };
  readSecuredInto(buffer, socket, (bytes, count) => {
    seen.shared ||= bytes === buffer;
    seen.whilePaused ||= socket.isPaused();
    link.out.rawFrom(bytes, 0, count);
    link.flush();
    if (++seen.reads % 7 !== 0) return;
    link.pause();
    setTimeout(() => link.resume(), 1);
  });
  const sent = Array.from({ length: 100_000 }, (_, i) => i).join();
  let echoed = '';
  client.end(sent).on('data', (bytes: Buffer) => (echoed += bytes.toString()));
  await once(client, 'end');
  expect(echoed === sent).toBe(true);
  expect(seen).toMatchObject({ shared: way === 'the shared buffer', whilePaused: false });
});
