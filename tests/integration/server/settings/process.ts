// Settings that the server around the core acts on: ports, files, HTTP and the log, seen on servers that really run.

import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs, { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { memberParts } from '@corral/member';
import { Security } from '@corral/security';
import type { RunningServer } from '@corral/server';
import type { PeerNetworkOptions } from '../../../../packages/member/src/net/peer-network.ts';
import { freePorts } from '../../../harness/ports.ts';
import { until } from '../../../harness/wait.ts';
import { fourLetter } from '../../../harness/wire/wire.ts';
import { WireClient } from '../wire.ts';
import { inDirectory, proof } from './proof.ts';
import type { Proofs } from './proof.ts';
import { corral } from '../../../harness/places.ts';
import { answering, listensOnIpv6 } from './answering.ts';
import { alone, onFiles, running } from './running.ts';

const started = (): string => 'started';

const [portA, portB, quorumPort, electionPort] = await freePorts(4);
const itself = { 'server.1': `127.0.0.1:${quorumPort}:${electionPort}` };
const asMember = { standaloneEnabled: false, ...itself };

function makeMember(dir: string): void {
  mkdirSync(join(dir, 'data'));
  for (const [name, text] of Object.entries({ myid: '1', initialize: '' }))
    writeFileSync(join(dir, 'data', name), text);
}

const filesIn = (dir: string, kind: string): string[] => {
  const home = join(dir, 'version-2');
  return fs.existsSync(home) ? readdirSync(home).filter((name) => name.startsWith(`${kind}.`)) : [];
};

async function write(port: number, count: number): Promise<void> {
  const client = await WireClient.open(port);
  for (let at = 0; at < count; at++) await client.create(`/n${at}`, 'x');
  client.socket.destroy();
}

const writeSnapshots = (dir: string): Promise<unknown> =>
  running(
    {},
    async ({ port, server }) => {
      for (let at = 0; at < 8; at++) {
        (await WireClient.open(port)).socket.destroy();
        await server.host.storeSnapshot();
      }
    },
    dir,
  );

/** `seen` has the number of snapshots that the purge leaves. */
const purgeProof = (seen: Record<string, number | 'all'>, besides?: FlatSettings) =>
  proof(
    seen,
    (settings, value) => onFiles(writeSnapshots, (_, dir) => snapshotsLeft(dir, seen[value]))(settings),
    besides,
  );

async function snapshotsLeft(dir: string, expected: number | 'all'): Promise<number | 'all'> {
  const count = (): number => filesIn(join(dir, 'data'), 'snapshot').length;
  if (expected !== 'all') await until(() => count() <= expected);
  // Time for the purge to delete too many.
  await sleep(500);
  return count() > 5 ? 'all' : count();
}

const hourly = { 'autopurge.purgeInterval': 1, 'history.retainHours': 1 };

async function admitted({ port }: RunningServer): Promise<number> {
  const clients = await Promise.allSettled([1, 2, 3].map(() => WireClient.open(port)));
  for (const client of clients) if (client.status === 'fulfilled') client.value.socket.destroy();
  return clients.filter(({ status }) => status === 'fulfilled').length;
}

/** Recorded arguments of a function of Node, from the start of a server and a write. */
const callsOf =
  <T>(spy: () => { mock: { calls: unknown[][] }; mockRestore: () => void }, read: (calls: unknown[][]) => T) =>
  (settings: FlatSettings) =>
    inDirectory(async (dir) => {
      if (settings.standaloneEnabled === false) makeMember(dir);
      const spied = spy();
      syncBuiltinESMExports();
      try {
        return await running(
          settings,
          async ({ port, server: { facts } }) => {
            while (!facts.serving().serving) await sleep(10);
            await write(port, 1);
            return read(spied.mock.calls);
          },
          dir,
        );
      } finally {
        spied.mockRestore();
        syncBuiltinESMExports();
      }
    });

const keepsAlive = callsOf(
  () => vi.spyOn(net, 'createServer'),
  (calls) => calls.some(([options]) => (options as { keepAlive?: boolean } | undefined)?.keepAlive === true),
);

const root = {
  'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update('super:x').digest('base64')}`,
};
const admin = { 'admin.enableServer': true, 'admin.serverPort': 0, ...root };

interface Asking {
  readonly method?: string;
  readonly headers?: Record<string, string>;
}

async function status(url: string, { method = 'GET', headers = {} }: Asking = {}): Promise<number> {
  const call = request(url, { method, headers: { authorization: 'digest super:x', ...headers } });
  call.end();
  const [response] = (await once(call, 'response')) as [{ statusCode: number; resume: () => void }];
  response.resume();
  return response.statusCode;
}

const asked = (path: string, asking?: Asking) => alone(({ adminUrls }) => status(adminUrls[0] + path, asking));
const prometheus = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
const metrics = {
  'metricsProvider.className': prometheus,
  'metricsProvider.httpPort': 0,
  'metricsProvider.httpHost': '127.0.0.1',
};
const urls = alone(({ adminUrls }) => adminUrls.join());

/** Output of a start that has something to warn of, and fails. */
const printed = (flag: string, isSo: (output: string) => boolean) => (_: FlatSettings, value: string) =>
  inDirectory((dir) => {
    writeFileSync(join(dir, 'zoo.cfg'), `nonsense=1\nclientPort=0\ndataDir=${dir}/zoo.cfg\n`);
    return isSo(spawnSync(process.execPath, [corral, 'server', `${dir}/zoo.cfg`, flag, value]).stdout.toString());
  });

/** Options of the ports between members. net/peer-network.test.ts tests that the listeners obey them. */
const dialing = (look: (options: PeerNetworkOptions) => unknown) => (settings: FlatSettings) => {
  const loaded = loadSettings({ dataDir: '/d', clientPort: 1, tickTime: 100, ...asMember, ...settings }, () => '1');
  return look(memberParts(loaded, loaded.ensemble!, new Map(), new Security(loaded)).network);
};

const isRelayed = alone(async ({ port, server }) => {
  const client = await WireClient.open(port);
  const [{ link }] = server.host.engine.inspect().connections.values();
  for (let reads = 0; reads < 300; reads++) await client.call('exists', { path: '/', watch: false });
  client.socket.destroy();
  return link.isRelayed === true;
});

export const processProofs: Proofs = {
  clientPort: proof(
    { [portA]: portA, [portB]: portB },
    alone(({ port }) => port),
  ),
  clientPortAddress: proof(
    { '127.0.0.1': '127.0.0.1', '127.0.0.2': '127.0.0.2', '0.0.0.0': '127.0.0.1 127.0.0.2' },
    alone(({ port }) => answering(port)),
  ),
  isIpv4Only: proof(
    { true: false, false: true },
    onFiles(makeMember, () => listensOnIpv6(quorumPort)),
    { ...asMember, quorumListenOnAllIPs: true },
  ),
  clientPortListenBacklog: proof(
    { 7: 7, '-1': 65_535 },
    callsOf(
      () => vi.spyOn(net.Server.prototype, 'listen') as never,
      (calls) => calls.map(([options]) => (options as { backlog?: number }).backlog).find(Boolean),
    ),
  ),
  clientTcpKeepAlive: proof({ true: true, false: false }, keepsAlive),
  tcpKeepAlive: proof({ true: true, false: false }, keepsAlive, asMember),
  maxClientCnxns: proof({ 2: 2, 0: 3 }, alone(admitted)),
  maxCnxns: proof({ 2: 2, 0: 3 }, alone(admitted)),
  threads: proof({ 0: false, 1: true }, isRelayed),
  // The last value stays in force for the other tests of this process.
  nodeInternals: proof({ false: false, true: true }, isRelayed, { threads: 1 }),
  dataDir: proof(
    { 'DIR/a': 'a', 'DIR/b': 'b' },
    alone((_, dir) => readdirSync(dir).join()),
  ),
  dataLogDir: proof(
    { 'DIR/a': 'a', 'DIR/data': 'data' },
    alone(async ({ port }, dir) => {
      await write(port, 1);
      return readdirSync(dir)
        .filter((name) => filesIn(join(dir, name), 'log').length > 0)
        .join();
    }),
  ),
  dataDirAutocreate: proof({ true: 'started', false: 'refused' }, alone(started)),
  purgeIntervalHours: purgeProof({ 1: 3, 0: 'all' }),
  historyRetainHours: purgeProof({ 0: 3, 1: 'all' }, hourly),
  historyMaxSizeMb: purgeProof({ 0: 3, 8: 'all' }, hourly),
  snapRetainCount: purgeProof({ 3: 3, 5: 5 }, { 'autopurge.purgeInterval': 1 }),
  preAllocSizeKb: proof(
    { 0: false, 1024: true },
    alone(async ({ port }, dir) => {
      await write(port, 1);
      const [log] = filesIn(join(dir, 'data'), 'log');
      return statSync(join(dir, 'data', 'version-2', log)).size > 100_000;
    }),
  ),
  forceSync: proof(
    { yes: true, no: false },
    callsOf(
      () => vi.spyOn(fs, 'open'),
      (calls) =>
        calls.some(([path, flags]) => String(path).includes('log.') && (Number(flags) & fs.constants.O_DSYNC) !== 0),
    ),
  ),
  fsyncWarningThresholdMs: proof(
    { 0: true, 100000: false },
    alone(async ({ port, server }) => {
      await write(port, 3);
      return server.facts.slowFsyncs() > 0;
    }),
  ),
  snapshotCompression: proof(
    { GZ: true, checked: false, '': false },
    alone(async ({ port, server }, dir) => {
      await write(port, 20);
      while (server.facts.lastSnapshot() === undefined) await sleep(10);
      return filesIn(join(dir, 'data'), 'snapshot').some((name) => name.endsWith('.gz'));
    }),
    { snapCount: 5 },
  ),
  snapshotTrustEmpty: proof(
    { true: 'started', false: 'refused' },
    onFiles(async (dir) => {
      await running({}, ({ port }) => write(port, 5), dir);
      for (const name of filesIn(join(dir, 'data'), 'snapshot')) rmSync(join(dir, 'data', 'version-2', name));
    }, started),
  ),

  fourLetterWhitelist: proof(
    { 'ruok,stat': 'imok', '*': 'imok', stat: 'ruok is not executed because it is not in the whitelist.\n' },
    alone(({ port }) => fourLetter(port, 'ruok')),
  ),
  adminEnabled: proof(
    { true: 1, false: 0 },
    alone(({ adminUrls }) => adminUrls.length),
    { 'admin.serverPort': 0 },
  ),
  adminAddress: proof(
    { '127.0.0.1': true, '127.0.0.2': false },
    async (settings) => String(await urls(settings)).includes('127.0.0.1'),
    admin,
  ),
  adminPort: proof({ [portA]: `http://127.0.0.1:${portA}`, [portB]: `http://127.0.0.1:${portB}` }, urls, admin),
  adminAllowedHosts: proof(
    { 'zk.example': 200, other: 403 },
    asked('/commands/cons', { headers: { host: 'zk.example' } }),
    admin,
  ),
  adminCommandUrl: proof({ '/x/y': 200, '/commands': 404 }, asked('/x/y/ruok'), admin),
  adminSnapshotEnabled: proof({ true: 200, false: 503 }, asked('/commands/snapshot'), admin),
  adminRestoreEnabled: proof({ true: 400, false: 503 }, asked('/commands/restore', { method: 'POST' }), admin),
  adminRateLimitMs: proof(
    { 0: 200, 300000: 429 },
    alone(async ({ adminUrls: [url] }) => {
      await status(`${url}/commands/snapshot`);
      return status(`${url}/commands/snapshot`);
    }),
    admin,
  ),
  trustsLoopback: proof(
    { true: 200, false: 401 },
    asked('/commands/connections', { headers: { authorization: '' } }),
    admin,
  ),
  useForwardedFor: proof(
    { true: 200, false: 401 },
    asked('/commands/connections', { headers: { 'x-forwarded-for': '127.0.0.1', authorization: '' } }),
    admin,
  ),
  metricsProvider: proof({ [prometheus]: true, '': false }, async (settings) => (await urls(settings)) !== '', metrics),
  metricsAddress: proof(
    { '127.0.0.1': true, '127.0.0.2': false },
    async (settings) => String(await urls(settings)).includes('127.0.0.1'),
    metrics,
  ),
  metricsPort: proof({ [portA]: `http://127.0.0.1:${portA}`, [portB]: `http://127.0.0.1:${portB}` }, urls, metrics),
  metricsExportProcess: proof(
    { true: true, false: false },
    alone(async ({ adminUrls: [url] }) => (await (await fetch(`${url}/metrics`)).text()).includes('process_resident')),
    metrics,
  ),
  logLevel: proof(
    { warn: true, error: false },
    printed('--log-level', (text) => text.includes('nonsense')),
  ),
  logFormat: proof(
    { json: true, pretty: false },
    printed('--log-format', (text) => text.startsWith('{')),
  ),

  standaloneEnabled: proof(
    { true: 'standalone', false: 'leader' },
    onFiles(makeMember, async ({ server: { facts } }) => {
      while (!facts.serving().serving) await sleep(10);
      return facts.mode();
    }),
    itself,
  ),
  dynamicConfigFile: proof({ '/three': 3, '/five': 5 }, (settings) => {
    const lines = [1, 2, 3, 4, 5].map((sid) => `server.${sid}=h${sid}:1:2`);
    const files: Record<string, string> = {
      '/three': lines.slice(0, 3).join('\n'),
      '/five': lines.join('\n'),
      '/d/myid': '1',
    };
    return loadSettings({ dataDir: '/d', clientPort: 1, ...settings }, (path) => files[path]).ensemble?.config.members
      .size;
  }),
  electionAlg: proof({ 3: 'started', 1: 'refused' }, alone(started)),
  multiAddressEnabled: proof({ true: 'started', false: 'refused' }, onFiles(makeMember, started), {
    standaloneEnabled: false,
    'server.1': `127.0.0.1:${quorumPort}:${electionPort}|127.0.0.2:${quorumPort}:${electionPort}`,
  }),
  quorumListenOnAllIps: proof(
    { true: '127.0.0.1 127.0.0.2', false: '127.0.0.1' },
    onFiles(makeMember, () => answering(quorumPort)),
    asMember,
  ),
  quorumAllowedAddresses: proof(
    { members: false, any: true, '10.0.0.0/24': true },
    dialing(({ known }) => {
      known.setMembers(['10.0.0.1']);
      return known.admits('10.0.0.9');
    }),
  ),
  setAsideDamage: proof(
    { true: 'started', false: 'refused' },
    onFiles((dir) => {
      makeMember(dir);
      mkdirSync(join(dir, 'data', 'version-2'));
      writeFileSync(join(dir, 'data', 'version-2', 'acceptedEpoch'), 'x');
    }, started),
    { ...itself, 'server.2': 'localhost:1:2', 'server.3': 'localhost:3:4' },
  ),
  cnxTimeoutMs: proof(
    { 5: 5, 7000: 7000 },
    dialing(({ electionTimeoutMs }) => electionTimeoutMs),
  ),
  connectToLearnerMasterLimitTicks: proof(
    { 3: 300, 0: 1000 },
    dialing(({ quorumTimeoutMs }) => quorumTimeoutMs),
  ),
  electionPortBindRetry: proof(
    { 3: 3, 0: 0 },
    dialing(({ bindTries }) => bindTries),
  ),
};
