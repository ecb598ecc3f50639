import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { fourLetterWord, reasonOf } from './four-letter.ts';
import { askCommand } from './http.ts';

it('a timeout beyond the range of a timer does not fire at once', async () => {
  const server = createServer((socket) => socket.once('data', () => setTimeout(() => socket.end('imok'), 50)));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await fourLetterWord('ruok', { host: '127.0.0.1', port }, 2 ** 31)).toBe('imok');
});

it('a program that answers TLS in plaintext is described in a phrase, and told from a closed port', async () => {
  const server = createServer((socket) => socket.once('data', () => socket.end('HTTP/1.0 200 OK\r\n\r\n<html>')));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const plain = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const reason = await fourLetterWord('srvr', { ...plain, tls: {} }, 60_000).catch((error) => reasonOf(error, 0));
  const foreign = await askCommand(plain, 'ruok', 60_000);
  await once(server.close(), 'close');
  expect(reason).toBe('this port does not use TLS');
  expect([foreign.listener, (await askCommand(plain, 'ruok', 60_000)).listener]).toEqual(['foreign', 'none']);
});
