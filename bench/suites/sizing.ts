// Measures the resources that clients and their data need: `npm run bench -- sizing`. Starts a server of its own for each row, fills it,
// and prints the memory of the process, the JavaScript heap, and the files, as docs/guide/operate/sizing.md quotes them. Needs
// Linux and 2 GB of memory. Without options, it replaces its table in docs/reference/sizing-benchmarks.md and the Chinese twin.
//
//   --nodes N      nodes of 100 bytes (1000000)
//   --sessions N   sessions that read and write, and then idle, each with a connection of its own (10000)
//   --secure N     such sessions with TLS (2000)
//   --wait S       seconds between filling a server and the measurement (20)
//   --watches N    watches on nodes (500000)
//   --heap MB      limit of the JavaScript heap; Node's own unless given

import { readdir, stat, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { keyStoreOf, localCredentials } from '@corral/authority';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { corral } from '../../tests/harness/places.ts';
import type { Command } from '../../tests/harness/server.ts';
import { Server } from '../../tests/harness/server.ts';
import { eventually } from '../../tests/harness/wait.ts';
import { Wire, body, op } from '../../tests/harness/wire/wire.ts';
import { hasNoOptions, optionsOf } from './common/options.ts';
import { sizingPage } from './common/page.ts';
import { scratchDir } from './common/scratch.ts';
import { publishTwins, whole } from './common/table.ts';

const { nodes, sessions, secure, wait, watches, heap } = optionsOf(import.meta.url, {
  nodes: 1_000_000,
  sessions: 10_000,
  secure: 2000,
  wait: 20,
  watches: 500_000,
  heap: 0,
});
/** Sessions that send no pings must outlast a row. */
const timeout = 600_000;
const megabytes = (bytes: number) => (bytes / 1e6).toFixed(0);

type Open = () => Promise<Client>;
type Fill = (open: Open, server: Server) => Promise<void>;

/** In MB. */
interface Usage {
  readonly resident: string;
  readonly logs: string;
}

/** Runs `fill` beside a fresh server and prints what that server uses once it has been quiet. */
async function measure(name: string, count: number, fill: Fill, settings: readonly string[] = []): Promise<Usage> {
  const server = await Server.start({ dir: scratchDir(), wrap: withDefaults(settings) });
  const { adminPort, dataDir } = server;
  const clients: Client[] = [];
  const open = async () => {
    const client = await connect(server.connectString, { sessionTimeout: 40_000 });
    clients.push(client);
    return client;
  };
  await eventually(() => fetch(`http://127.0.0.1:${adminPort}/readyz`));
  await open();
  const before = await memoryOf(adminPort);
  await fill(open, server);
  await sleep(1000 * wait);
  const after = await memoryOf(adminPort);
  const each = count === 0 ? '' : `${((after.resident - before.resident) / count).toFixed(0)} bytes each, `;
  const { logs, snapshot } = await filesIn(join(dataDir, 'version-2'));
  const files = `logs ${logs} MB, largest snapshot ${snapshot} MB`;
  console.log(`${name}: ${megabytes(after.resident)} MB resident, ${each}heap ${megabytes(after.heap)} MB; ${files}`);
  await Promise.all(clients.map((client) => client.close()));
  await server.close();
  return { resident: megabytes(after.resident), logs };
}

/** Starts from flags, without the zoo.cfg of the tests. */
const withDefaults =
  (more: readonly string[]) =>
  ([node]: Command, { address, port, adminPort, dataDir }: Server): Command => {
    const ports = ['--client-port', `${port}`, '--client-address', address, '--admin-port', `${adminPort}`];
    const limit = heap === 0 ? [] : [`--max-old-space-size=${heap}`];
    const properties = ['maxClientCnxns=0', `maxSessionTimeout=${timeout}`, ...more].map(
      (line) => `-Dzookeeper.${line}`,
    );
    const settings = ['--data-dir', dataDir, ...properties, '--log-level', 'error'];
    return [node, [...limit, corral, 'server', ...ports, `-Dzookeeper.admin.serverAddress=${address}`, ...settings]];
  };

async function memoryOf(adminPort: number): Promise<{ resident: number; heap: number }> {
  const text = await (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
  const valueOf = (name: string) => Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)![1]);
  return { resident: valueOf('process_resident_memory_bytes'), heap: valueOf('nodejs_heap_size_used_bytes') };
}

/** Logs grow until they are purged; of the snapshots, the largest is that of the whole tree. */
async function filesIn(folder: string): Promise<{ logs: string; snapshot: string }> {
  const sizes: Record<string, number[] | undefined> & Record<'log' | 'snapshot', number[]> = {
    log: [0],
    snapshot: [0],
  };
  for (const name of await readdir(folder)) sizes[name.split('.')[0]]?.push((await stat(join(folder, name))).size);
  const logs = sizes.log.reduce((sum, size) => sum + size, 0);
  return { logs: megabytes(logs), snapshot: megabytes(Math.max(...sizes.snapshot)) };
}

const perParent = 10_000;
const pathOf = (at: number) => `/sizing/${Math.floor(at / perParent)}/${at % perParent}`;

async function makeNodes(client: Client, count: number): Promise<void> {
  const data = new Uint8Array(100).fill(0x61);
  await client.create('/sizing');
  for (let from = 0; from < count; from += perParent) {
    await client.create(`/sizing/${from / perParent}`);
    const parts = Array.from({ length: Math.min(perParent, count - from) }, (_, at) => pathOf(from + at));
    await Promise.all(parts.map((path) => client.create(path, data)));
  }
}

/** A fresh session has used no buffer yet, so it would show too little. */
async function work(wire: Wire): Promise<void> {
  await wire.call(op.getChildren, body.pathWatch('/sizing/0'));
  await Promise.all(Array.from({ length: 20 }, (_, at) => wire.call(op.getData, body.pathWatch(pathOf(at)))));
  await wire.call(op.setData, body.setData('/sizing', Buffer.alloc(40_000)));
  await wire.call(op.getData, body.pathWatch('/sizing'));
}

/** The connections end with their server. */
const workedSessions =
  (count: number, socketTo?: (port: number) => Socket): Fill =>
  async (open, { port }) => {
    await makeNodes(await open(), 1000);
    const one = async (): Promise<void> => work(await Wire.open(port, { timeout, socket: socketTo?.(port) }));
    for (let at = 0; at < count; at += 50) await Promise.all(Array.from({ length: Math.min(50, count - at) }, one));
  };

/** With client certificates, as the guide recommends. */
async function withTls(): Promise<{ settings: string[]; socketTo: (port: number) => Socket }> {
  const credentials = await localCredentials();
  const dir = scratchDir();
  const [own, ca] = [join(dir, 'own.pem'), join(dir, 'ca.pem')];
  await Promise.all([writeFile(own, keyStoreOf(credentials)), writeFile(ca, credentials.ca)]);
  const secureContext = createSecureContext(credentials);
  return {
    settings: ['client.portUnification=true', `ssl.keyStore.location=${own}`, `ssl.trustStore.location=${ca}`],
    socketTo: (port) => connectTls({ host: '127.0.0.1', port, secureContext }).setNoDelay(),
  };
}

async function setWatches(open: Open): Promise<void> {
  // Ten clients, to stay below the per-connection watch limit.
  const clients = await Promise.all(Array.from({ length: 10 }, open));
  const each = watches / clients.length;
  for (let from = 0; from < each; from += 1000) {
    const paths = Array.from({ length: 1000 }, (_, at) => pathOf(from + at));
    await Promise.all(clients.flatMap((client) => paths.map((path) => client.exists(path, { watch: () => {} }))));
  }
}

const empty = await measure('an empty server', 0, () => Promise.resolve());
const { logs } = await measure(`${nodes} nodes of 100 bytes`, nodes, async (open) => makeNodes(await open(), nodes));
const withSessions = await measure(`${sessions} idle sessions`, sessions, workedSessions(sessions));
const tls = await withTls();
const withSecure = await measure(
  `${secure} idle sessions with TLS`,
  secure,
  workedSessions(secure, tls.socketTo),
  tls.settings,
);
const withWatches = await measure(`${watches} watches`, watches, setWatches);
if (hasNoOptions())
  publishTwins(sizingPage, 'sizing', [
    ['', 'MB'],
    [['memory, empty', '内存，空服务器'], empty.resident],
    [[`memory, ${whole(sessions)} idle sessions`, `内存，${whole(sessions)} 个空闲会话`], withSessions.resident],
    [
      [`memory, ${whole(secure)} idle sessions with TLS`, `内存，${whole(secure)} 个使用 TLS 的空闲会话`],
      withSecure.resident,
    ],
    [[`memory, ${whole(watches)} watches`, `内存，${whole(watches)} 个 watch`], withWatches.resident],
    [[`log, ${whole(nodes)} creates of 100 bytes`, `日志，创建 ${whole(nodes)} 个 100 字节的节点`], logs],
  ]);
