// Measures a server's event loop stalls, through loop-probe.ts, and its memory growth.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { program } from '../../harness/places.ts';
import type { Command, Server } from '../../harness/server.ts';

/** Duration of the probe's reference work on the machine where the bounds were determined, in milliseconds. */
const referenceMs = 25;

export interface Seen {
  /** Longest event loop stall. */
  readonly stallMs: number;
  /** Peak growth of resident memory. */
  readonly grownMb: number;
}

const socketOf = (server: Server) => join(server.dir, 'probe');

/** The `wrap` option that loads the probe into a server. */
export function withProbe([node, args]: Command, server: Server): Command {
  rmSync(socketOf(server), { force: true }); // left by the process before a restart
  const probe = pathToFileURL(program('tests/fuzz/limits/loop-probe.ts'));
  probe.searchParams.set('socket', socketOf(server));
  return [node, ['--import', probe.href, ...args]];
}

/** The result returns the peak growth of resident memory since this call, in megabytes. */
export function watchMemory({ pid }: Server): () => number {
  const peak = () => Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024;
  writeFileSync(`/proc/${pid}/clear_refs`, '5'); // resets the peak to the current size
  const before = peak();
  return () => Math.round(peak() - before);
}

export class Probe {
  readonly server: Server;
  /** Slowdown of this machine relative to the reference machine; at least 1. */
  slowness = 1;

  constructor(server: Server) {
    this.server = server;
  }

  async calibrate(): Promise<void> {
    const { referenceMs: here } = (await this.#ask('calibrate')) as { referenceMs: number };
    this.slowness = Math.max(1, here / referenceMs);
    await this.#ask('report');
  }

  /** Starts a measurement, and returns the function that ends it. */
  async begin(): Promise<() => Promise<Seen>> {
    await this.#ask('report');
    const grownMb = watchMemory(this.server);
    return async () => {
      const { longestMs } = (await this.#ask('report')) as { longestMs: number };
      return { stallMs: longestMs / this.slowness, grownMb: grownMb() };
    };
  }

  async watch(work: () => Promise<unknown>): Promise<Seen> {
    const end = await this.begin();
    await work();
    return end();
  }

  #ask(command: 'calibrate' | 'report'): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const socket = connect(socketOf(this.server));
      let answer = '';
      socket.setTimeout(120_000, () => socket.destroy(new Error('the probe does not answer')));
      socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
      socket.once('error', reject);
      socket.once('end', () => resolve(JSON.parse(answer)));
      socket.write(command);
    });
  }
}
