import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { fourLetterWord } from './four-letter.ts';

it('a timeout beyond the range of a timer does not fire at once', async () => {
  const server = createServer((socket) => socket.once('data', () => setTimeout(() => socket.end('imok'), 50)));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await fourLetterWord('ruok', { host: '127.0.0.1', port }, 2 ** 31)).toBe('imok');
});
