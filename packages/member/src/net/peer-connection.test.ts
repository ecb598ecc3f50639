import { Socket } from 'node:net';
import { expect, test, vi } from 'vitest';
import { PeerConnection } from './peer-connection.ts';

test.each([
  [16 << 10, 200_000],
  [1 << 20, 0],
])("with a high-water mark of %i, a backlog is reported only if 'drain' will follow", (highWaterMark, backlog) => {
  const connection = new PeerConnection(1, Object.assign(new Socket({ highWaterMark }), { _writev: vi.fn() }));
  connection.send(new Uint8Array(200_000));
  expect(connection.backlog).toBe(backlog);
});

test('a socket that has already closed has an unknown address', () => {
  expect(new PeerConnection(1, new Socket().destroy()).address).toBe('unknown');
});
