import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { startAdminServer, startMetricsServer } from '@corral/admin';
import { fakeStatus } from '../../../../packages/member/src/status/testing/fake-status.ts';
import { until } from '../../../harness/wait.ts';

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const server of opened.splice(0)) await server.close();
});

describe('a real listener', () => {
  it('is bound to loopback, refuses TRACE, and ends', async () => {
    const server = await startAdminServer(fakeStatus(['--admin-port', '0']));
    if (server === undefined) throw new Error('the admin server is on by default');
    opened.push(server);
    expect(server.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
    const response = await fetch(`${server.url}/commands/ruok`);
    expect(await response.text()).toContain('"error" : null');
    expect(await raw(server.url, 'TRACE /commands/ruok HTTP/1.1\r\nHost: localhost\r\n\r\n')).toMatch(
      /^HTTP\/1.1 403 /,
    );
    const manyHeaders = Array.from({ length: 2000 }, (_, at) => `x-${at}: aaaaaaaaaaaaaaaa\r\n`).join('');
    expect(await raw(server.url, `GET /livez HTTP/1.1\r\nHost: localhost\r\n${manyHeaders}\r\n`)).toMatch(
      /^HTTP\/1.1 431 /,
    );
  });

  it('answers a probe while all connections are held by incomplete requests, and logs why it closes them', async () => {
    const warn = vi.fn();
    const server = await startAdminServer(fakeStatus(['--admin-port', '0']), { warn });
    if (server === undefined) throw new Error('the admin server is on by default');
    opened.push(server);
    const slow = Array.from({ length: 128 }, () => {
      const socket = connect(Number(new URL(server.url).port), '127.0.0.1');
      socket.on('error', () => undefined);
      socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n');
      return socket;
    });
    await Promise.all(slow.map((socket) => once(socket, 'connect')));
    for (const path of ['/livez', '/readyz', '/metrics'])
      expect(await raw(server.url, `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`)).toMatch(/^HTTP\/1.1 200 /);
    const reasons = (): unknown[] => warn.mock.calls.map(([{ reason }]) => reason);
    await until(() => reasons().length === 2);
    expect(reasons()).toEqual(['more than 128 connections are open', expect.stringContaining('over 5000 ms')]);
    for (const socket of slow) socket.destroy();
  });

  it('is opened only if enabled', async () => {
    expect(await startAdminServer(fakeStatus(['--admin', 'false']))).toBeUndefined();
    expect(await startMetricsServer(fakeStatus())).toBeUndefined();
  });
});

/** Sends bytes that no HTTP client would, and reads until the server closes or has answered. */
function raw(url: string, request: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    let answer = '';
    socket.on('error', (error) => (answer === '' ? reject(error) : resolve(answer)));
    socket.on('data', (chunk) => {
      answer += chunk.toString('latin1');
      socket.end();
    });
    socket.on('close', () => {
      resolve(answer);
    });
    socket.write(request);
  });
}
