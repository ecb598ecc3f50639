// A server with client threads, through real sockets. The rules of their caches are tested in the core.

import { once } from 'node:events';
import { closeSync, copyFileSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { expect, it } from 'vitest';
import { streakMin } from '../../../packages/member/src/threads/read-streak.ts';
import { until } from '../../harness/wait.ts';
import * as f from './security/fixtures.ts';
import { WireClient } from './wire.ts';

// With port unification, threads get plaintext connections at once, not only after a streak of reads.
const threaded = { threads: 2, '4lw.commands.whitelist': '*', ...f.stores('ssl'), 'client.portUnification': true };
const cachedReads = ({ server }: f.Started): number => server.host.engine.inspect().stats.cachedReads;

/** Sends a word and no more, as `echo ruok | nc` does. */
const word = (port: number, letters: string): Promise<string> => text(connect(port, '127.0.0.1').end(letters));

it('every client sees a write as soon as any other has, while threads answer most reads', async () => {
  await using running = await f.started(threaded);
  const clients = await Promise.all([1, 2, 3, 4].map(() => running.client()));
  await clients[0].create('/a', '');
  for (let round = 0; cachedReads(running) < 1000; round++) {
    await clients[round % 4].set('/a', `${round}`);
    for (let i = 0; i < 6; i++)
      expect(await Promise.all(clients.map((client) => client.text('/a')))).toEqual(Array(4).fill(`${round}`));
  }
});

it('a plaintext connection moves to a thread once it only reads, and keeps the order of its requests', async () => {
  await using running = await f.started({ threads: 1 });
  const client = await running.client();
  const [{ link }] = running.server.host.engine.inspect().connections.values();
  const round = async (value: string, reads: number): Promise<void> => {
    const written = client.set('/a', value);
    for (let i = 0; i < reads; i += 8)
      expect(await Promise.all(Array.from({ length: 8 }, () => client.text('/a')))).toEqual(Array(8).fill(value));
    await written;
  };
  await client.create('/a', '');
  for (const value of ['a', 'b', 'c']) await round(value, streakMin / 2);
  expect([link.isRelayed, cachedReads(running)]).toEqual([false, 0]);
  for (const value of ['d', 'e']) await round(value, 2 * streakMin);
  expect(link.isRelayed).toBe(true);
  await until(() => cachedReads(running) > 0);
  client.socket.destroy();
  await until(() => [...running.server.facts.connections()].length === 0);
});

it('a client that has closed its side still gets its answer, however long', async () => {
  await using running = await f.started(threaded);
  const client = await running.client();
  const paths = Array.from({ length: 300 }, (_, i) => `/${i}`.padEnd(10_000, 'x'));
  await Promise.all(paths.map((path) => client.call('exists', { path, watch: true })));
  expect(await word(running.server.port, 'ruok')).toBe('imok');
  expect((await word(running.server.port, 'wchp')).match(/^\//gm)).toHaveLength(300);
});

it('large replies and requests arrive whole and in order', async () => {
  await using running = await f.started(threaded);
  const client = await running.client();
  await client.create('/a', '');
  const values = Array.from({ length: 20 }, (_, i) => `${i}`.padEnd(i * 50_000, '.'));
  const read = await Promise.all(values.map((value) => (void client.set('/a', value), client.text('/a'))));
  expect(read.map((value, i) => value === values[i])).toEqual(values.map(() => true));
});

it('the limit of connections holds for all threads together', async () => {
  await using running = await f.started({ ...threaded, maxClientCnxns: 3 });
  const clients = await Promise.allSettled([1, 2, 3, 4, 5].map(() => running.client()));
  expect(clients.filter(({ status }) => status === 'fulfilled')).toHaveLength(3);
});

it('threads check certificates, and take up a new one of the server', async () => {
  const file = f.fileWith(readFileSync(f.own.file));
  const tls = { ...f.securePort, 'ssl.keyStore.location': file, 'client.certReload': true };
  await using running = await f.started({ ...threaded, ...tls });
  expect([await running.whoIs(f.alice), await running.whoIs(f.untrusted)]).toEqual(['x509:CN=alice', 'refused']);
  await until(() => running.log().includes('no CA in the trust store has signed'));
  copyFileSync((await f.holder('renewed')).file, file);
  await until(() => running.log().includes('reloaded'));
  const clients = [await running.client(f.alice), await running.client(f.alice)];
  expect(clients.map(({ socket }) => socket instanceof TLSSocket && socket.getPeerCertificate().subject.CN)).toEqual([
    'renewed',
    'renewed',
  ]);
});

it('a handshake on a client thread is evicted like any other', async () => {
  await using running = await f.started({ ...threaded, ...f.securePort, 'netty.server.outstandingHandshake.limit': 1 });
  const idle = await f.idle(running.server.securePort!);
  const closed = once(idle, 'close');
  expect(await running.whoIs(f.alice)).toBe('x509:CN=alice');
  await closed;
});

it('connection churn never closes a file that reuses a descriptor', async () => {
  const files: number[] = [];
  {
    await using running = await f.started({ ...threaded, maxClientCnxns: 0 });
    const visitor = async (): Promise<void> => {
      for (let i = 0; i < 40; i++) {
        expect(await word(running.server.port, 'ruok')).toBe('imok');
        if (i % 4 === 0) files.push(openSync(f.caFile, 'r'));
      }
    };
    await Promise.all([1, 2, 3, 4, 5].map(visitor));
    await until(() => [...running.server.facts.connections()].length === 0);
  }
  expect(files.filter((fd) => fstatSync(fd).isFile())).toHaveLength(50);
  files.forEach((fd) => closeSync(fd));
});

it('a stop answers the writes in flight, and closes the connections', async () => {
  const running = await f.started(threaded);
  const client = await WireClient.open(running.server.port);
  const closed = once(client.socket, 'close');
  const { engine } = running.server.host;
  const before = engine.inspect().stats.packetsReceived;
  const created = client.create('/a', '');
  while (engine.inspect().stats.packetsReceived === before) await new Promise(setImmediate);
  await running.server.stop();
  expect(await created).toMatchObject({ err: 0 });
  await closed;
});
