// Pulsar's metadata store joins its reads into a multiRead, and fails them all if that gets an error code.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { javaCompile, mavenInstall } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { kindUnderTest } from '../../harness/tier.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { noAdmin } from '../suite.ts';
import { jvmFlags } from './systems.ts';

/** Opens a port that leads to `port`, and adds every request after a handshake to `requests`. */
async function tap(port: number, requests: Buffer[]): Promise<number> {
  const relay = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    let pending = Buffer.alloc(0);
    let frames = 0;
    client.on('data', (chunk: Buffer) => {
      pending = Buffer.concat([pending, chunk]);
      while (pending.length >= 4 && pending.length >= 4 + pending.readInt32BE(0)) {
        const end = 4 + pending.readInt32BE(0);
        if (frames++ > 0) requests.push(pending.subarray(0, end));
        pending = pending.subarray(end);
      }
    });
    client.pipe(server).pipe(client);
    client.on('error', () => server.destroy());
    server.on('error', () => client.destroy());
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close());
  return (relay.address() as AddressInfo).port;
}

test('Pulsar reads 1,000 nodes of 6 kB in one multiRead', async () => {
  const jars = await mavenInstall('pulsar', ['org.apache.pulsar:pulsar-metadata:3.0.7']);
  const classpath = await javaCompile(asset('tests/compat/systems/Pulsar.java'), join(jars, '*'));
  const server = await startServer({ kind: kindUnderTest, settings: noAdmin });
  const wire = await Wire.open(server.port);
  await wire.call(op.create, body.create('/ledgers', null));
  const create = (at: number) => body.create(`/ledgers/${at}`, Buffer.alloc(6000, String(at).padStart(6, '0')));
  await Promise.all(Array.from({ length: 1000 }, (_, at) => wire.call(op.create, create(at))));
  await wire.close();

  const requests: Buffer[] = [];
  const address = `127.0.0.1:${await tap(server.port, requests)}`;
  // Pulsar's start script gives its clients this limit.
  const flags = [...jvmFlags, '-Djute.maxbuffer=10485760'];
  const output = await run('java', [...flags, '-cp', classpath, 'Pulsar', address], { timeoutMs: 240_000 });
  expect(/@right (\d+)/.exec(output)?.[1]).toBe('1000');
  const ofType = (type: number): Buffer[] => requests.filter((request) => request.readInt32BE(8) === type);
  const [batch] = ofType(op.multiRead);
  expect(batch.toString('latin1').match(/\/ledgers\//g)).toHaveLength(1000);
  expect(ofType(op.getData), 'single reads after a failed batch').toEqual([]);
});
