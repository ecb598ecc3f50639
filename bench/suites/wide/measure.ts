// One measurement: a fresh server of a build, an input, and a client that works on it.

import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { apacheClasspath } from '../../../tests/harness/apache.ts';
import { curatorClasspath } from '../../../tests/harness/curator.ts';
import { javaCompile, kazooPython } from '../../../tests/harness/install.ts';
import { asset, program } from '../../../tests/harness/places.ts';
import { Server, noContainerSweep } from '../../../tests/harness/server.ts';
import type { Command } from '../../../tests/harness/server.ts';
import { SlowLink } from '../../../tests/harness/slow-link.ts';
import { memoryDisk, scratchDir } from '../common/scratch.ts';
import { peakBytesOf, runCommand, runProgram } from './processes.ts';
import type { Meter } from './processes.ts';
import { callsAt, superLogin } from './row.ts';
import type { Input, Row } from './row.ts';

export type Peer = 'zkCli' | 'kazoo' | 'Curator';

export interface Trial {
  readonly size: number;
  /** 0 for no link. */
  readonly linkMs: number;
  readonly peer?: Peer;
}

export interface Cost {
  readonly size: number;
  readonly wallSeconds: number;
  /** CPU time. */
  readonly clientSeconds: number;
  readonly serverSeconds: number;
  readonly clientBytes: number;
  readonly serverBytes: number;
  readonly requests: number;
  /** Counted only on a link. */
  readonly roundTrips: number;
}

export const peersOf = ({ zkCli, peerJob }: Row): Peer[] => [
  ...(zkCli === undefined ? [] : (['zkCli'] as const)),
  ...(peerJob === undefined ? [] : (['kazoo', 'Curator'] as const)),
];

const settings = {
  ...noContainerSweep,
  'console.mode': 'write',
  preAllocSize: 16_384,
  'admin.rateLimiterIntervalInMS': 0,
  'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update(superLogin).digest('base64')}`,
};

const startServer = (checkout: string): Promise<Server> =>
  Server.start({
    dir: scratchDir(memoryDisk),
    settings,
    wrap: ([node, args]) => [node, args.with(0, cliOf(checkout))],
  });

/** By checkout, the server for the next row. It starts while this row waits for its link or prepares its input. */
const spares = new Map<string, Promise<Server>>();

export async function stopSpares(): Promise<void> {
  for (const spare of spares.values()) await (await spare).stop('SIGKILL');
}

/** Measures one row of one checkout, on a server of its own. */
export class Bench {
  readonly #checkout: string;
  readonly #server: Server;
  readonly #limitSeconds: number;
  #trials = 0;

  private constructor(checkout: string, server: Server, limitSeconds: number) {
    this.#checkout = checkout;
    this.#server = server;
    this.#limitSeconds = limitSeconds;
  }

  static async with<T>(checkout: string, limitSeconds: number, work: (bench: Bench) => Promise<T>): Promise<T> {
    const server = await (spares.get(checkout) ?? startServer(checkout));
    spares.set(checkout, startServer(checkout));
    try {
      return await work(new Bench(checkout, server, limitSeconds));
    } finally {
      await server.stop('SIGKILL');
      rmSync(server.dir, { recursive: true });
    }
  }

  async measure(name: string, row: Row, { size, linkMs, peer }: Trial): Promise<Cost> {
    const { address, port, adminPort } = this.#server;
    const direct = await this.#prepare(row, size);
    if (linkMs === 0) await Promise.all(spares.values());
    const link = new SlowLink(linkMs);
    const via = async (to: number): Promise<string> =>
      `${address}:${linkMs === 0 ? to : await link.forClients(address, to)}`;
    const [hosts, input] = [await via(port), { ...direct, admin: await via(adminPort) }];
    const limits = { dir: input.dir, limitSeconds: this.#limitSeconds };
    const meter = this.#meter(size, link);
    try {
      if (peer === 'zkCli') {
        const command = await zkCli(hosts, row.zkCli!(input));
        return await meter(() => runCommand(command, limits));
      }
      if (peer !== undefined) return await runProgram(await peerProgram(peer, row, hosts, input), limits, meter);
      if ('command' in row)
        return await meter(() =>
          runCommand(this.#corral(hosts, row.command(input)), { ...limits, mayRefuse: row.mayRefuse }),
        );
      const args = [program('bench/suites/wide/worker.ts'), this.#checkout, name, hosts, JSON.stringify(input)];
      return await runProgram([process.execPath, args], limits, meter);
    } finally {
      link.close();
    }
  }

  #corral(hosts: string, line: string): Command {
    const [verb, ...rest] = line.split(' ');
    const first = verb === 'cli' ? [verb, '-server', hosts] : ['-s', hosts, '-y', '--timeout', '60s', verb];
    return [process.execPath, [cliOf(this.#checkout), ...first, ...rest]];
  }

  async #prepare({ prepare }: Row, size: number): Promise<Input> {
    const { connectString, address, adminPort, dataDir } = this.#server;
    const root = `/input-${++this.#trials}`;
    const input = { root, size, dir: join(this.#server.dir, root), dataDir, admin: `${address}:${adminPort}` };
    mkdirSync(input.dir);
    const limits = { dir: input.dir, limitSeconds: this.#limitSeconds };
    const zk = await connect(connectString, { callTimeout: 1000 * this.#limitSeconds, maxReplyBytes: 64 << 20 });
    try {
      await prepare?.({ ...input, zk, corral: (line) => runCommand(this.#corral(connectString, line), limits) });
    } finally {
      await zk.close();
    }
    return input;
  }

  #meter(size: number, link: SlowLink): Meter<Cost> {
    const server = this.#server;
    const received = async (): Promise<number> => Number(/^Received: (\d+)/m.exec(await server.word('srvr'))![1]);
    return async (work) => {
      const requestsBefore = await received();
      // Resets the peak of the resident memory.
      writeFileSync(`/proc/${server.pid}/clear_refs`, '5');
      const before = { ns: server.cpuNs(), ms: performance.now(), roundTrips: link.roundTrips };
      const client = await work();
      return {
        size,
        wallSeconds: (performance.now() - before.ms) / 1000,
        clientSeconds: client.seconds,
        serverSeconds: (server.cpuNs() - before.ns) / 1e9,
        clientBytes: client.peakBytes,
        serverBytes: peakBytesOf(server.pid!),
        roundTrips: link.roundTrips - before.roundTrips,
        // The second `srvr` counts itself.
        requests: (await received()) - requestsBefore - 1 + client.httpRequests,
      };
    };
  }
}

const cliOf = (checkout: string): string => join(checkout, 'packages/cli/bin/corral.js');
const javaFlags = [`-Djute.maxbuffer=${64 << 20}`];

async function zkCli(hosts: string, line: string): Promise<Command> {
  const main = ['-cp', await apacheClasspath(), 'org.apache.zookeeper.ZooKeeperMain'];
  return ['java', [...javaFlags, ...main, '-server', hosts, ...line.split(' ')]];
}

async function peerProgram(
  peer: Peer,
  { peerJob, small }: Row,
  hosts: string,
  { root, size }: Input,
): Promise<Command> {
  const args = [peerJob!, hosts, root, `${size}`, `${callsAt(size, small)}`];
  if (peer === 'kazoo') return [await kazooPython(), [asset('bench/suites/wide/peer.py'), ...args]];
  const classpath = await javaCompile(asset('bench/suites/wide/Peer.java'), await curatorClasspath());
  return ['java', [...javaFlags, '-cp', classpath, 'Peer', ...args]];
}
