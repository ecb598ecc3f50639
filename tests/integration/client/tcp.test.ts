// The transport on a real socket.

import { createServer } from 'node:net';
import { expect, it } from 'vitest';
import { tcpTransport } from '../../../packages/client/src/transport/tcp.ts';
import { listenOnPort } from '../../harness/scoped.ts';

it('received bytes are not overwritten by later reads', async () => {
  const echo = createServer((socket) => socket.on('error', () => undefined).pipe(socket));
  const target = { host: 'localhost', address: '127.0.0.1', port: await listenOnPort(echo) };
  const chunks: Uint8Array[] = [];
  await new Promise<void>((resolve, reject) => {
    const link = tcpTransport().open(target, {
      opened: () => link.send(Uint8Array.of(1)),
      received(bytes) {
        if (chunks.push(bytes) < 3) return link.send(Uint8Array.of(chunks.length + 1));
        link.close();
        resolve();
      },
      closed: (cause) => reject(cause ?? new Error('the echo hung up')),
    });
  });
  expect(chunks.map((chunk) => [...chunk])).toEqual([[1], [2], [3]]);
});
