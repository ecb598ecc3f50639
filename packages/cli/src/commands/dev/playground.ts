// Starts the in-process servers of `corral dev`, with their files in a temporary directory.

import { randomInt } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import { UsageError } from '../../lib/exit-codes.ts';
import { InProcessMember, consoleUrlOf } from './member.ts';
import type { Member } from './member.ts';

export const portMax = 65_535;
const electionMsMax = 120_000;

export interface Playground {
  readonly connectString: string;
  /** The AdminServer URL of each server. */
  readonly adminUrls: readonly string[];
  /** The web console URL of each server, with a one-time login token that allows writes. */
  readonly consoleUrls: readonly string[];
  /** The CA certificate that clients must trust. Set only with TLS. */
  readonly caFile?: string;
  /** The servers of the ensemble, ordered by id. Empty for a standalone server. */
  readonly members: readonly Member[];
  readonly stop: () => Promise<void>;
}

export interface PlaygroundOptions {
  readonly nodes: number;
  readonly tls: boolean;
  readonly port: number;
  /** The data directory of a standalone server. Persistent ensembles are in persistent.ts. */
  readonly persist: string | undefined;
}

export async function startPlayground(options: PlaygroundOptions): Promise<Playground> {
  const scratch = await mkdtemp(join(tmpdir(), 'corral-dev-'));
  const tidy = (): Promise<void> => rm(scratch, { recursive: true, force: true });
  try {
    const servers = await (options.nodes === 1 ? standalone : ensemble)(options, scratch);
    const secure = options.tls && { connectString: `zks://${servers.connectString}`, caFile: caFileIn(scratch) };
    return { ...servers, ...secure, stop: () => servers.stop().finally(tidy) };
  } catch (error) {
    await tidy();
    throw error;
  }
}

const caFileIn = (scratch: string): string => join(scratch, 'ca.pem');

const playSettings = {
  'admin.enableServer': true,
  'admin.serverAddress': '127.0.0.1',
  'admin.serverPort': 0,
  '4lw.commands.whitelist': '*',
  extendedTypesEnabled: true,
} as const;

async function standalone({ port, persist, tls }: PlaygroundOptions, scratch: string): Promise<Playground> {
  const clientPort = await freePortFrom(port);
  const ports = tls ? { secureClientPort: clientPort, ...(await keyStoreIn(scratch)) } : { clientPort };
  const server = await startServer({ ...playSettings, ...ports, dataDir: persist ?? scratch });
  return {
    connectString: `127.0.0.1:${server.port}`,
    adminUrls: server.adminUrls,
    consoleUrls: [consoleUrlOf(server)],
    members: [],
    stop: () => server.stop(),
  };
}

async function keyStoreIn(scratch: string): Promise<FlatSettings> {
  const { keyStoreOf, localCredentials } = await import('@corral/authority');
  const credentials = await localCredentials();
  const keyStore = join(scratch, 'server.pem');
  await writeFile(keyStore, keyStoreOf(credentials), { mode: 0o600 });
  await writeFile(caFileIn(scratch), credentials.ca);
  return { 'ssl.keyStore.location': keyStore, 'ssl.clientAuth': 'none' };
}

async function ensemble({ nodes, tls }: PlaygroundOptions, scratch: string): Promise<Playground> {
  const places = await allocatePorts(nodes);
  const adminUrls = places.map(({ admin }) => `http://127.0.0.1:${admin}`);
  const lines = places.map(
    ({ id, quorum, election, client }) =>
      [`server.${id}`, `127.0.0.1:${quorum}:${election};127.0.0.1:${client}`] as const,
  );
  const shared = {
    ...playSettings,
    ...ensembleSettings,
    ...Object.fromEntries(lines),
    ...(tls && (await keyStoreIn(scratch))),
    'console.members': adminUrls.map((url, at) => `${at + 1}=${url}`).join(),
  };
  const members: InProcessMember[] = [];
  const stop = async (): Promise<void> => void (await Promise.all(members.map((member) => member.kill())));
  try {
    const consoleUrls: string[] = [];
    for (const { id, client, admin } of places) {
      const dataDir = await newDataDir(scratch, id);
      const secure = tls && { secureClientPort: client };
      members.push(new InProcessMember({ ...shared, ...secure, dataDir, 'admin.serverPort': admin }));
      consoleUrls.push(await members.at(-1)!.restart());
    }
    await untilServing(members);
    const connectString = places.map(({ client }) => `127.0.0.1:${client}`).join();
    return { connectString, adminUrls, consoleUrls, members, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** The data is temporary, so fsync is off and log preallocation is small. */
const ensembleSettings = {
  tickTime: 500,
  initLimit: 20,
  syncLimit: 10,
  maxSessionTimeout: 120_000,
  maxClientCnxns: 0,
  forceSync: 'no',
  preAllocSize: 1024,
} as const;

/** Picks ports below the ephemeral range, so that no outgoing connection takes the port of a killed server. */
async function allocatePorts(nodes: number) {
  let last = randomInt(11_000, 32_000);
  const next = async (): Promise<number> => (last = await freePortFrom(last + 1));
  const places = [];
  for (let id = 1; id <= nodes; id++)
    places.push({ id, client: await next(), admin: await next(), quorum: await next(), election: await next() });
  return places;
}

async function newDataDir(scratch: string, id: number): Promise<string> {
  const dir = join(scratch, String(id));
  await mkdir(dir);
  await writeFile(join(dir, 'myid'), `${id}\n`);
  await writeFile(join(dir, 'initialize'), '');
  return dir;
}

async function untilServing(members: readonly InProcessMember[]): Promise<void> {
  const deadline = performance.now() + electionMsMax;
  while (!members.every(({ isServing }) => isServing)) {
    if (performance.now() > deadline) throw new Error(`the servers found no leader within ${electionMsMax / 1000} s`);
    await sleep(10);
  }
}

/** The first free port at or above `wanted`. */
export async function freePortFrom(wanted: number): Promise<number> {
  if (wanted === 0) return 0;
  if (wanted > portMax) throw new UsageError(`${wanted} is not a port: the maximum is ${portMax}`);
  for (let port = wanted; port < Math.min(wanted + 100, portMax + 1); port++) if (await isFree(port)) return port;
  throw new UsageError(`no free port at or above ${wanted}`);
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });
}
