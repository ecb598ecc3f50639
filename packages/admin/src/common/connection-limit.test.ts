import { IncomingMessage, Server, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { limitConnections } from './connection-limit.ts';

const times = (count: number, caller: string): string[] => Array<string>(count).fill(caller);
const singles = (count: number, state: string): string[] => Array.from({ length: count }, (_, at) => `${at} ${state}`);

/** Opens a connection for each `ADDRESS STATE`, and returns those that a limit of 32 has closed. */
function displacedAmong(callers: readonly string[], favorsCertificates = false): string[] {
  const server = new Server().removeAllListeners('connection');
  limitConnections(server, 32, undefined, favorsCertificates);
  const sockets = callers.map((caller) => {
    const [value, state] = caller.split(' ');
    const socket = Object.defineProperty(new Socket(), 'remoteAddress', { value });
    server.emit('connection', socket);
    const request = new IncomingMessage(socket);
    const type = state === 'stream' ? 'text/event-stream' : 'application/json';
    const response = new ServerResponse(request).setHeader('content-type', type);
    if (state !== 'idle') server.emit('request', request, response);
    if (state === 'answered') response.emit('close');
    return socket;
  });
  return callers.filter((_, at) => sockets[at].destroyed);
}

test.each([false, true])('with favorsCertificates=%s, the busiest address loses a connection', (favorsCertificates) => {
  for (const noisy of ['noisy idle', 'noisy busy'])
    expect(displacedAmong(['quiet idle', ...times(33, noisy)], favorsCertificates)).toEqual([noisy, noisy]);
});

test('streams neither count against their address, nor are they displaced', () => {
  expect(displacedAmong([...times(24, 'proxy stream'), 'proxy idle', ...times(8, 'noisy busy')])).toEqual([
    'noisy busy',
  ]);
  expect(displacedAmong(['proxy stream', ...singles(32, 'busy')])).toEqual(['0 busy']);
});

test('where certificates are favored, the streams of a proxy outlast the requests of a stranger', () => {
  expect(displacedAmong([...times(20, 'proxy stream'), ...times(13, 'noisy busy')], true)).toEqual(['noisy busy']);
});

test('streams beyond their three quarters keep no one out', () => {
  expect(displacedAmong([...times(32, 'noisy stream'), 'quiet idle'])).toEqual(['noisy stream']);
});

test('a connection that is only kept alive goes before a request of the busiest address', () => {
  expect(displacedAmong([...times(9, 'backup busy'), ...singles(24, 'answered')])).toEqual(['0 answered']);
});

test('if no address has many connections, an idle one goes before any that works', () => {
  expect(displacedAmong([...times(2, 'backup busy'), ...singles(31, 'idle')])).toEqual(['0 idle']);
});
