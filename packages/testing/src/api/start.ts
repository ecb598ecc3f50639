// Starts test servers and ensembles on Node, with support for real files, TCP ports, TLS and all server settings.

import { mkdirSync, writeFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { FlatSettings } from '@corral/config';
import { coreOptions } from '@corral/server/core-options';
import type { HeldPorts } from '@corral/member';
import { TcpPort } from '../network/tcp-port.ts';
import type { PlatformWithPorts } from '../servers/platform.ts';
import { World } from '../servers/world.ts';
import type { VirtualClock } from '../time/time.ts';
import { TestEnsemble, checkSize, ensembleInMemory, launchEnsemble, plansOf } from './test-ensemble.ts';
import type { EnsembleOptions } from './test-ensemble.ts';
import { TestServer, launchServer, serverInMemory, standalone, testSettings } from './test-server.ts';
import type { ServerOptions } from './test-server.ts';

const node: PlatformWithPorts = {
  coreOptions,
  portFor: (acceptor, srvr, tls) => new TcpPort(acceptor, srvr, tls),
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
  const directory = dataDirectoryOf(options);
  return launchServer(
    directory === undefined ? serverInMemory(world, all) : await serverOnDisk(world, all, directory),
    all,
  );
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
  const directory = dataDirectoryOf(options);
  const world = new World(node, options);
  const all = await secured(world, options);
  const ensemble =
    directory === undefined ? await ensembleInMemory(world, all) : await ensembleOnDisk(world, all, directory);
  return launchEnsemble(ensemble, all);
}

/** Creates a server with real files. Imports its code lazily, because loading modules dominates startup time. */
async function serverOnDisk(world: World, options: ServerOptions, { dir, remove }: DataDirectory): Promise<TestServer> {
  world.cleanUps.push(remove);
  const { DiskServer } = await import('../servers/disk-server.ts');
  const settings = { ...testSettings, ...options.config };
  return new TestServer(world, new DiskServer(world, { ...standalone, dir, settings, held: new Map() }), options);
}

/** Creates an ensemble with real files. Binds all ports up front, so that no other process can take them. */
async function ensembleOnDisk(
  world: World,
  options: EnsembleOptions,
  { dir, remove }: DataDirectory,
): Promise<TestEnsemble> {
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

// The options `tls` and `users` of a test server.

interface SecurityOptions {
  readonly tls?: string;
  readonly users?: Readonly<Record<string, string>>;
  readonly tcp?: boolean;
  readonly config?: FlatSettings;
}

/** Creates the certificate for `tls` and the password file for `users`, and returns options that enable them. */
async function secured<Options extends SecurityOptions>(world: World, options: Options): Promise<Options> {
  const { tls, users, tcp = tls !== undefined, config } = options;
  if (tls === 'self-signed') world.tls = await (await import('@corral/authority')).localCredentials();
  else if (tls !== undefined) throw new TypeError("tls must be 'self-signed' or undefined");
  if (users === undefined) return { ...options, tcp };
  const { usersFileLine } = await import('@corral/security');
  const { dir, remove } = dataDirectoryOf({ storage: 'tmp' })!;
  const file = join(dir, 'users');
  world.cleanUps.push(remove);
  writeFileSync(
    file,
    Object.entries(users)
      .map(([username, password]) => usersFileLine({ username, password }))
      .join(''),
    { mode: 0o600 },
  );
  return { ...options, tcp, config: { ...config, 'sasl.usersFile': file } };
}

// Data directories for the `storage` option.

interface StorageOptions {
  readonly storage?: string;
  readonly clock?: 'real' | 'virtual' | VirtualClock;
}

/** A data directory and its cleanup. */
interface DataDirectory {
  readonly dir: string;
  readonly remove: () => void;
}

/** The directory for real files; undefined for memory. Throws when the options contradict each other. */
function dataDirectoryOf({ storage = 'memory', clock }: StorageOptions): DataDirectory | undefined {
  if (storage === 'memory') return undefined;
  if (clock !== undefined && clock !== 'real') throw new Error("virtual time needs storage: 'memory'");
  if (storage !== 'tmp') {
    const dir = resolve(storage);
    mkdirSync(dir, { recursive: true });
    return { dir, remove: () => undefined };
  }
  const dir = mkdtempSync(join(tmpdir(), 'corral-test-'));
  return { dir, remove: () => rmSync(dir, { recursive: true, force: true }) };
}
