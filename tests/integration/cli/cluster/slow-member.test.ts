// `cluster status` against a server that answers later than its default timeout.

import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, it } from 'vitest';
import { listening } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();

async function listen(accept: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => accept(socket.on('error', () => undefined)));
  return await listening(server);
}

/** A proxy that delays its first connection. */
function slowAddress(): Promise<string> {
  let delayMs = 3500;
  return listen((socket) => {
    setTimeout(() => pipeline(socket, connect(corral.port, '127.0.0.1'), socket, () => undefined), delayMs);
    delayMs = 0;
  });
}

it('a slow server counts as up within an explicit --timeout, and the default stays short', async () => {
  const [status, byDefault] = await Promise.all([
    corral(['cluster', 'status', '-s', await slowAddress(), '--timeout', '2m']),
    corral(['cluster', 'status', '-s', await listen((socket) => socket.resume())]),
  ]);
  expect(status.code, status.out + status.err).toBe(0);
  expect(byDefault.out + byDefault.err).toContain('within 3 s');
});
