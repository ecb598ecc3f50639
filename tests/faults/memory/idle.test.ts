// An idle connection keeps nothing from its busiest moment, because no budget would count it. Each test works connections
// hard, lets them rest, and measures how much memory their end sets free.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, createSecureContext } from 'node:tls';
import { expect, test } from 'vitest';
import { secured, threaded } from '../../fuzz/secured.ts';
import { startEnsemble, startServer } from '../../harness/fixtures.ts';
import { shippedTimeouts } from '../../harness/server.ts';
import type { Server, Settings } from '../../harness/server.ts';
import { isFull } from '../../harness/tier.ts';
import { until } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { metric } from '../memory-limit.ts';
import { usedBytes, withMemoryProbe } from './used-bytes.ts';

const clientCount = 50;
const timeout = 40_000;
const times = <T>(count: number, make: (at: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, at) => make(at)));
const read = (wire: Wire, bytes: number) => wire.call(op.getData, body.pathWatch(`/${bytes}`));
const write = (wire: Wire, bytes: number) => wire.call(op.setData, body.setData('/written', Buffer.alloc(bytes)));

async function fill({ port }: Server): Promise<void> {
  const wire = await Wire.open(port, { timeout });
  for (const bytes of [1000, 15_000, 40_000, 300_000])
    await wire.call(op.create, body.create(`/${bytes}`, Buffer.alloc(bytes)));
  for (const path of ['/written', '/list']) await wire.call(op.create, body.create(path, null));
  await times(1000, (at) => wire.call(op.create, body.create(`/list/${String(at).padStart(56, '0')}`, null)));
  await wire.close();
}

/** Each is done by all clients at once. */
const ways: Record<string, (wire: Wire) => Promise<unknown>> = {
  'a value that one system call sends': (wire) => read(wire, 15_000),
  'a value of 40 kB': (wire) => read(wire, 40_000),
  'a value of 300 kB': (wire) => read(wire, 300_000),
  'a list': (wire) => wire.call(op.getChildren, body.pathWatch('/list')),
  'pipelined reads': (wire) => times(50, () => read(wire, 1000)),
  'a reply in slices': (wire) =>
    wire.call(op.multiRead, body.multi(Array(4).fill([op.getData, body.pathWatch('/300000')]))),
  async 'replies that it reads late'(wire) {
    wire.socket.pause();
    await Promise.all([times(30, () => read(wire, 40_000)), sleep(200).then(() => wire.socket.resume())]);
  },
  'a large write': (wire) => write(wire, 70_000),
  'requests that queue behind a write': (wire) =>
    Promise.all([write(wire, 0), times(1000, () => wire.call(op.exists, body.pathWatch('/')))]),
  async 'watches that have fired'(wire) {
    const paths = Array.from({ length: 16 }, (_, at) => `/${wire.sessionId}-${at}`.padEnd(2000, 'w'));
    await wire.call(op.exists, body.pathWatch('/list', true));
    await Promise.all(paths.map((path) => wire.request(op.exists, body.pathWatch(path, true))));
    const parts = paths.flatMap((path) => [
      [op.create, body.create(path, null)] as const,
      [op.delete, body.pathVersion(path)] as const,
    ]);
    await wire.call(op.multi, body.multi(parts));
    expect(wire.events).toHaveLength(paths.length);
  },
};

function credentialsOf(settings: Settings) {
  const own = readFileSync(String(settings['ssl.keyStore.location']));
  return { key: own, cert: own, ca: readFileSync(String(settings['ssl.trustStore.location'])) };
}

const withThreads = await threaded();
const credentials = credentialsOf(withThreads);

/** The memory of `servers` once it has stopped falling. The log frees its spare buffers a little in every tick. */
async function settledBytes(...servers: Server[]): Promise<number[]> {
  const measure = () => Promise.all(servers.map(usedBytes));
  let used = await measure();
  await until(
    async () => {
      const before = used;
      await sleep(2 * shippedTimeouts.tickTime);
      used = await measure();
      return used.every((bytes, at) => before[at] - bytes < 100_000);
    },
    { timeoutMs: 120_000 },
  );
  return used;
}

type Measure = (isRepeated: boolean) => Promise<number>;

/** Shared buffers also come and go, so a measurement may be repeated. What a connection keeps shows every time. */
async function expectBetween(min: number, max: number, what: string, measure: Measure): Promise<void> {
  const isRight = (bytes: number): boolean => bytes > min && bytes < max;
  const seen: number[] = [];
  while (seen.length < 6 && !seen.some(isRight)) seen.push(Math.round(await measure(seen.length > 0)));
  expect.soft(seen.some(isRight), `${what}: ${seen.join(', ')} bytes`).toBe(true);
}

// The bounds are the sizing guide's figures.
const clients = [
  { name: 'a client', settings: {}, isSecure: false, bytesMax: 10_000 },
  { name: 'a client with TLS', settings: { ...withThreads, threads: 0 }, isSecure: true, bytesMax: 100_000 },
  { name: 'a client of a thread', settings: { ...withThreads, threads: 1 }, isSecure: false, bytesMax: 10_000 },
  {
    name: 'a client of a thread with TLS',
    settings: { ...withThreads, threads: 1 },
    isSecure: true,
    bytesMax: 100_000,
  },
];

test.for(clients.slice(0, isFull ? undefined : 2))('$name keeps no more than the sizing guide says', async (client) => {
  const server = await startServer({ settings: { ...client.settings, forceSync: 'no' }, wrap: withMemoryProbe });
  const { port, address: host } = server;
  const secureContext = createSecureContext(credentials);
  const socketOf = () => (client.isSecure ? connect({ host, port, secureContext }) : undefined);
  await fill(server);

  // Closing a session also takes memory, for its transaction and its record. That can outweigh an idle connection.
  for (const [way, work] of Object.entries(ways))
    await expectBetween(-3000, client.bytesMax, way, async (isRepeated) => {
      const wires = await times(clientCount, () => Wire.open(port, { timeout, socket: socketOf() }));
      await Promise.all(wires.map(work));
      await (await Wire.open(port)).close(); // the log frees its buffers at the next write
      // The slower the machine, the more often a tick falls between the two readings. Waiting takes seconds.
      if (isRepeated) await settledBytes(server);
      const withClients = await usedBytes(server);
      await Promise.all(wires.map((wire) => wire.close()));
      await until(async () => (await metric(server, 'num_alive_connections')) <= 1);
      return (withClients - (await usedBytes(server))) / clientCount;
    });
});

test.runIf(isFull)('an HTTPS connection and its session keep no reply', async () => {
  const { settings } = await secured();
  const server = await startServer({ settings: { ...settings, 'admin.forceHttps': true }, wrap: withMemoryProbe });
  await fill(server);
  let round = 1;

  for (const path of ['/40000', '/300000'])
    await expectBetween(-20_000, 30_000, path, async () => {
      // Each address has a session of its own.
      const callers = Array.from({ length: clientCount }, (_, at) => ({
        agent: new Agent({ ...credentialsOf(settings), keepAlive: true }),
        localAddress: `127.0.${round}.${at + 1}`,
      }));
      round++;
      async function readAll(node: string): Promise<number> {
        for (const caller of callers) {
          const url = `https://${server.address}:${server.adminPort}/api/v1/node?path=${node}`;
          const [response] = (await once(get(url, caller), 'response')) as [IncomingMessage];
          expect(response.statusCode, await text(response)).toBe(200);
        }
        return usedBytes(server);
      }
      const before = await readAll('/1000');
      const after = await readAll(path);
      for (const { agent } of callers) agent.destroy();
      return (after - before) / clientCount;
    });
});

test.runIf(isFull)('the links between members keep no burst', async () => {
  const settings = {
    ...(await secured()).settings,
    'audit.enable': false,
    'jute.maxbuffer': 4_000_000,
    forceSync: 'no',
  };
  const ensemble = await startEnsemble(3, { settings, observersFrom: 3, wrap: withMemoryProbe });
  const leader = await ensemble.whole();
  const [follower, observer] = ensemble.others(leader);
  await fill(leader);
  for (const member of [follower, observer, leader]) {
    const wire = await Wire.open(member.port, { timeout });
    if (member === leader) await observer.freeze();
    await times(30, () => write(wire, 900_000));
    observer.thaw();
    await write(wire, 3_000_000);
    await wire.close();
  }

  const linked = await settledBytes(leader, observer);
  await follower.stop('SIGKILL');
  await until(async () => (await leader.mode()) === null && (await observer.mode()) === null);
  const unlinked = await Promise.all([leader, observer].map(usedBytes));
  const freed = unlinked.map((bytes, at) => linked[at] - bytes);
  expect(Math.max(...freed)).toBeLessThan(1_000_000);
});
