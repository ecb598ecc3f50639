import { once } from 'node:events';
import { createServer as createHttp2Server } from 'node:http2';
import type { ServerHttp2Stream } from 'node:http2';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { etcdSuiteOf } from '../../suites/compare/cases.ts';
import { getRequest, txnRequest } from './etcd-requests.ts';
import { generate } from '../generator.ts';
import { framed } from './grpc.ts';
import { field, valueOf, valuesOf } from './protobuf.ts';
import { RunOf, jobOf } from '../testing/runs.ts';
import type { Load } from '../workloads.ts';

// /proc exists only on Linux.
vi.mock('../proc.ts', () => ({
  cpuSeconds: () => 0,
  compilerSeconds: () => 0,
  mainThreadSeconds: () => 0,
  threadSeconds: () => new Map(),
  machineTime: () => ({ busy: 0, steal: 0 }),
}));

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const header = field(1, field(3, 300));

/** A minimal etcd on Node's HTTP/2 server, which validates the generator's frames and headers. */
class FakeEtcd {
  readonly calls: string[] = [];
  /** Selects the calls that fail, which end without a message. */
  fails = (_method: string): boolean => false;
  readonly values = new Map<string, Buffer>();
  readonly #watches = new Map<string, ServerHttp2Stream[]>();

  async listen(): Promise<number> {
    const server = createHttp2Server().on('stream', (stream, { ':path': path = '' }) => {
      const method = path.slice(path.lastIndexOf('/') + 1);
      let bytes = Buffer.alloc(0);
      stream.on('error', () => undefined);
      if (this.fails(method)) return stream.respond({ 'grpc-status': '14' }, { endStream: true });
      stream.respond({}, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.on('data', (more: Buffer) => {
        bytes = Buffer.concat([bytes, more]);
        while (bytes.length >= 5 && bytes.length >= 5 + bytes.readUInt32BE(1)) {
          const request = bytes.subarray(5, 5 + bytes.readUInt32BE(1));
          bytes = bytes.subarray(5 + request.length);
          this.calls.push(method);
          if (method === 'Watch') this.#watch(text(valueOf(valueOf(request, 1), 1)), stream);
          else stream.end(framed(header, ...this.#answer(method, request)));
        }
      });
    });
    return listening(server);
  }

  #watch(key: string, stream: ServerHttp2Stream): void {
    this.#watches.set(key, [...(this.#watches.get(key) ?? []), stream]);
    stream.write(framed(header, field(3, 1)));
  }

  #answer(method: string, request: Uint8Array): Buffer[] {
    if (method === 'Put') return this.#put(request);
    if (method === 'LeaseGrant') return [field(3, 30)];
    if (method === 'LeaseRevoke') return [];
    if (method === 'Range') {
      const found = this.values.get(text(valueOf(request, 1)));
      return found === undefined ? [] : [field(2, found)];
    }
    const keys = new Set(valuesOf(request, 2).map((part) => text(valueOf(valueOf(part, 2), 1))));
    return [field(2, 1), ...[...keys].map(() => field(3, header))];
  }

  #put(request: Uint8Array): Buffer[] {
    const key = valueOf(request, 1);
    const stored = Buffer.concat([field(1, key), field(5, valueOf(request, 2))]);
    this.values.set(text(key), stored);
    for (const stream of this.#watches.get(text(key)) ?? []) {
      if (!stream.destroyed) stream.write(framed(header, field(11, field(2, stored))));
    }
    return [];
  }
}

async function listening(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const load = (port: number, of: Load, run: RunOf): ReturnType<typeof generate> =>
  generate({ ...jobOf({ ...of, connections: 2, nodes: 10 }, port), protocol: 'etcd' }, run);

const get: Load = { workload: 'get', connections: 2, depth: 4 };

describe('the generator for etcd', () => {
  test.each(etcdSuiteOf(1).cases)('runs $name', async (one) => {
    const port = await new FakeEtcd().listen();
    expect((await load(port, one.load, new RunOf(30))).ops).toBeGreaterThanOrEqual(30);
  });

  test('counts a lease once, when it is granted and revoked', async () => {
    const [etcd, run] = [new FakeEtcd(), new RunOf(20)];
    await load(await etcd.listen(), { workload: 'connectChurn', connections: 2, depth: 1 }, run);
    for (const method of ['LeaseGrant', 'LeaseRevoke']) {
      expect(etcd.calls.filter((call) => call === method)).toHaveLength(run.answered);
    }
  });

  test('keeps the methods of a connection apart in the mix', async () => {
    const [etcd, run] = [new FakeEtcd(), new RunOf(100)];
    await load(await etcd.listen(), { ...get, workload: 'mix90' }, run);
    // The last call of the set-up is its only Range.
    expect(new Set(etcd.calls.slice(etcd.calls.indexOf('Range') + 1))).toEqual(new Set(['Range', 'Put']));
  });

  test('reads replies across read boundaries', async () => {
    const port = await new FakeEtcd().listen();
    const dripping = createServer({ noDelay: true }, (client) => {
      const server = connect(port, '127.0.0.1').on('error', () => client.destroy());
      const drip = async (): Promise<void> => {
        for await (const bytes of server as AsyncIterable<Buffer>) {
          for (let at = 0; at < bytes.length; at += 7) {
            client.write(bytes.subarray(at, at + 7));
            await new Promise(setImmediate);
          }
        }
      };
      client.on('error', () => server.destroy()).pipe(server);
      drip().catch(() => client.destroy());
    });
    expect((await load(await listening(dripping), get, new RunOf(20))).ops).toBeGreaterThanOrEqual(20);
  });

  test('fails when a call fails, and does not count it', async () => {
    const [etcd, run] = [new FakeEtcd(), new RunOf(0)];
    etcd.fails = (method) => method === 'Txn';
    await expect(load(await etcd.listen(), { ...get, workload: 'multi10' }, run)).rejects.toThrow('KV/Txn failed');
    expect(run.answered).toBe(0);
  });

  test('fails when a get finds nothing', async () => {
    const etcd = new FakeEtcd();
    etcd.values.get = () => undefined;
    await expect(load(await etcd.listen(), get, new RunOf(0))).rejects.toThrow('is not the one expected');
  });
});

test("requests have the bytes that etcd's definitions give them", () => {
  expect(getRequest('k', 1, 'serializable').message.toString('hex')).toBe('00000000050a016b3801');
  expect(getRequest('k', 1, 'linearizable').message.toString('hex')).toBe('00000000030a016b');
  expect(txnRequest('k', 1, 1).message.toString('hex')).toBe('000000000a120812060a016b120178');
});

test('a truncated reply is rejected', () => {
  const reply = Buffer.concat([header, field(2, new Uint8Array(200))]);
  expect(valueOf(reply, 2)).toHaveLength(200);
  for (const length of [1, header.length + 2, reply.length - 1]) {
    expect(() => valuesOf(reply.subarray(0, length), 2)).toThrow('truncated');
  }
});
