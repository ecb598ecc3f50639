// TLS as users set it up: PEM certificates, both ways, against a server of Node's own.

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createServer } from 'node:tls';
import type { TlsOptions } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../../packages/client/src/api/node.ts';
import { tcpTransport } from '../../../packages/client/src/transport/tcp.ts';
import { replyOk, FakeEnsemble } from '../../../packages/client/src/testing/fake-ensemble.ts';
import { rejection } from '../../../packages/client/src/testing/setup.ts';
import { listenOnPort } from '../../harness/scoped.ts';

const pem = (name: string): Buffer =>
  readFileSync(new URL(`../../../packages/client/test-data/tls/${name}`, import.meta.url));
const ca = pem('ca.pem');
const ofServer = { cert: pem('server.pem'), key: pem('server.key') };
const ofClient = { cert: pem('client.pem'), key: pem('client.key') };

/** The ensemble in memory behind a real TLS port. */
async function listen(options: TlsOptions): Promise<number> {
  const ensemble = new FakeEnsemble();
  ensemble.handler = replyOk;
  const target = { host: 'memory', address: 'memory', port: 0 };
  const opened: Socket[] = [];
  onTestFinished(() => opened.forEach((socket) => socket.destroy()));
  const server = createServer({ ...ofServer, ...options }, (socket) => {
    opened.push(socket);
    socket.on('error', () => undefined);
    const link = ensemble.open(target, {
      opened: () => undefined,
      received: (bytes) => void socket.write(bytes),
      closed: () => void socket.end(),
    });
    socket.on('data', (bytes) => link.send(bytes));
    socket.on('close', () => link.close());
  });
  return await listenOnPort(server);
}

describe('TLS', () => {
  it('takes the certificates of both sides as PEM', async () => {
    const port = await listen({ ca, requestCert: true, rejectUnauthorized: true });
    await using client = await connect(`zk://127.0.0.1:${port}?tls=1`, { tls: { ca, ...ofClient } });
    expect(await client.getText('/x')).toBe('hi');
  });

  it('checks the name that the user wrote, not the address it led to', async () => {
    const port = await listen({});
    const tcp = tcpTransport({ tls: { ca } });
    const transport = { ...tcp, resolve: () => Promise.resolve(['127.0.0.1']) };
    await using client = await connect(`zk.test:${port}`, { transport });
    expect(client.state).toBe('connected');
    const other = rejection(connect(`other.test:${port}`, { transport, retry: () => null }));
    expect((await other).message).toContain('other.test');
  });

  it('applies the option tls to a custom transport that wraps tcpTransport', async () => {
    const port = await listen({});
    const tcp = tcpTransport();
    const open: typeof tcp.open = (target, events) => {
      const link = tcp.open(target, events);
      return { send: (bytes) => link.send(bytes), close: () => link.close() };
    };
    await using client = await connect(`127.0.0.1:${port}`, { tls: { ca }, transport: { ...tcp, open } });
    expect(await client.getText('/x')).toBe('hi');
  });

  it('rejects a certificate from an unknown CA', async () => {
    const port = await listen({});
    const error = await rejection(connect(`zks://127.0.0.1:${port}`, { retry: () => null }));
    expect(error).toMatchObject({ code: 'ConnectFailed', attempts: [{ endpoint: `127.0.0.1:${port}` }] });
    expect(error.message).toMatch(/unable to verify/);
  });
});
