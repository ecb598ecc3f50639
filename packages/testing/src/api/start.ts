// Starts servers and ensembles on Node, which adds files, TCP ports, TLS and all settings to the servers in memory.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { coreOptions } from '@corral/server/embedded';
import type { HeldPorts } from '@corral/server';
import type { PlatformWithPorts } from '../servers/platform.ts';
import { secured } from './security.ts';
import { folderOf } from './storage.ts';
import type { Folder } from './storage.ts';
import { TcpPort } from '../network/tcp-port.ts';
import { TestEnsemble, checkSize, ensembleInMemory, launchEnsemble, plansOf } from './test-ensemble.ts';
import type { EnsembleOptions } from './test-ensemble.ts';
import { TestServer, launchServer, serverInMemory, standalone, testSettings } from './test-server.ts';
import type { ServerOptions } from './test-server.ts';
import { World } from '../servers/world.ts';

const node: PlatformWithPorts = {
  coreOptions,
  portFor: (door, srvr, tls) => new TcpPort(door, srvr, tls),
  warn: (problem) => process.emitWarning(problem, { type: 'CorralTestLeak' }),
};

/**
 * Starts a server in this process. By default it uses no port and no files, and is ready within milliseconds.
 * @example
 * await using server = await startServer();
 * await using zk = await server.connect();
 * await zk.create('/greeting', 'hello');
 */
export async function startServer(options: ServerOptions = {}): Promise<TestServer> {
  const world = new World(node, options);
  const all = await secured(world, options);
  const folder = folderOf(options);
  return launchServer(folder === undefined ? serverInMemory(world, all) : await serverOnDisk(world, all, folder), all);
}

/**
 * Starts an ensemble in this process, and waits until all members serve clients.
 * @example
 * await using ensemble = await startEnsemble({ clock: 'virtual' });
 * await using zk = await ensemble.connect();
 * await ensemble.leader.kill();
 * await ensemble.waitForLeader();
 */
export async function startEnsemble(options: EnsembleOptions = {}): Promise<TestEnsemble> {
  checkSize(options);
  const folder = folderOf(options);
  const world = new World(node, options);
  const all = await secured(world, options);
  const ensemble = folder === undefined ? await ensembleInMemory(world, all) : await ensembleOnDisk(world, all, folder);
  return launchEnsemble(ensemble, all);
}

/** The real server is loaded only for a test that wants files: loading modules is most of what the first start costs. */
async function serverOnDisk(world: World, options: ServerOptions, { dir, remove }: Folder): Promise<TestServer> {
  world.cleanUps.push(remove);
  const { DiskServer } = await import('../servers/disk-server.ts');
  const settings = { ...testSettings, ...options.config };
  return new TestServer(world, new DiskServer(world, { ...standalone, dir, settings, held: new Map() }), options);
}

/** Reserves all ports before it writes the configuration, so that no other process can take them in between. */
async function ensembleOnDisk(world: World, options: EnsembleOptions, { dir, remove }: Folder): Promise<TestEnsemble> {
  const { size = 3, observers = 0 } = options;
  world.cleanUps.push(remove);
  const { DiskServer, holdPort } = await import('../servers/disk-server.ts');
  const held = Array.from({ length: size + observers }, (): HeldPorts => new Map());
  const addresses = await Promise.all(
    held.map(async (ports) => `127.0.0.1:${await holdPort(ports)}:${await holdPort(ports)}`),
  );
  const plans = plansOf(options, addresses, (address, role) => `${address}:${role}`);
  const servers = plans.map(({ sid, host, settings }, at) => {
    const own = join(dir, String(sid));
    mkdirSync(own, { recursive: true });
    writeFileSync(join(own, 'myid'), String(sid));
    return new DiskServer(world, { sid, host, dir: own, settings, held: held[at] });
  });
  return new TestEnsemble(world, servers, undefined, options);
}
