import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { opcodes } from '@corral/protocol';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { serveCanned } from './canned-replies.ts';
import { etcdSuiteOf, largeSuiteOf, suiteOf } from '../suites/compare/cases.ts';
import { generate } from './generator.ts';
import { pause } from './run.ts';
import { RunOf, jobOf } from './testing/runs.ts';
import { pipelinedWorkloads } from './workloads.ts';
import type { Load } from './workloads.ts';

// /proc exists only on Linux.
vi.mock('./proc.ts', () => ({
  cpuSeconds: () => 0,
  compilerSeconds: () => 0,
  mainThreadSeconds: () => 0,
  threadSeconds: () => new Map(),
  machineTime: () => ({ busy: 0, steal: 0 }),
}));

/** A canned server; `meddle` gets each connection of the load itself, but not that of the set-up. */
async function serve(meddle: (socket: Socket) => void = () => undefined): Promise<number> {
  let connections = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    if (connections++ > 0) meddle(socket);
    serveCanned(socket);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

describe('the canned server has the right replies', () => {
  const cases = [...suiteOf(1).cases.filter(({ load }) => load.connections === 64), ...largeSuiteOf(1).cases];
  test.each(cases)('for $name', async ({ load }) => {
    const job = jobOf({ ...load, connections: 3 }, await serve());
    expect((await generate(job, new RunOf(20))).ops).toBeGreaterThanOrEqual(20);
  });
});

describe('the mix', () => {
  const setsOf = (link: number): boolean[] => {
    const next = pipelinedWorkloads.mix90.requests(jobOf({ workload: 'mix90', connections: 2, depth: 1 }), link);
    return Array.from({ length: 20_000 }, () => next().frame.readInt32BE(8) === opcodes.setData);
  };
  const share = (flags: readonly boolean[]): number => flags.filter(Boolean).length / flags.length;

  test('has one set in ten, whatever came before it', () => {
    const sets = setsOf(0);
    expect(share(sets)).toBeCloseTo(0.1, 1.7);
    for (const lag of [1, 10]) expect(share(sets.filter((_, at) => sets[at - lag]))).toBeCloseTo(0.1, 1.3);
  });

  test('differs between connections, and is the same in every run', () => {
    const [first, second] = [setsOf(0), setsOf(1)];
    expect(share(second.filter((_, at) => first[at]))).toBeCloseTo(0.1, 1.3);
    expect(setsOf(0)).toEqual(first);
  });
});

describe('a server that answers nothing until the window has ended', () => {
  async function stalled(load: Load) {
    const run = new RunOf(0);
    const sockets: Socket[] = [];
    const port = await serve((socket) => socket.once('data', () => sockets.push(socket.pause())));
    run.timed = async () => {
      await pause(100);
      run.stop();
      for (const socket of sockets) socket.resume();
    };
    return { result: await generate(jobOf(load, port), run), answered: run.answered };
  }

  test('is charged in an open loop for every request that was due, from the time it was due', async () => {
    const { result, answered } = await stalled({ workload: 'get', connections: 2, depth: 1, perSecond: 1000 });
    expect(result.ops).toBe(0);
    // A busy machine can only raise these.
    expect(answered).toBeGreaterThan(90);
    expect(result.p50Ms).toBeGreaterThan(40);
    expect(answered).toBeLessThanOrEqual(result.seconds * 1000 + 1);
  });

  test('is charged in a closed loop for the requests in flight', async () => {
    const { result, answered } = await stalled({ workload: 'get', connections: 2, depth: 3 });
    expect([result.ops, answered]).toEqual([0, 6]);
    expect(result.p50Ms).toBeGreaterThan(90);
  });
});

test('a fill sends exactly its count, also with more connections than that', async () => {
  for (const count of [2, 1001]) {
    const job = { ...jobOf({ workload: 'fill', connections: 3, depth: 7 }, await serve()), count };
    expect((await generate(job)).ops).toBe(count);
  }
});

test('every watcher gets every set, through several turns over the nodes', async () => {
  const run = new RunOf(300);
  await generate(jobOf({ workload: 'watchFanout', connections: 7, depth: 4, nodes: 12 }, await serve()), run);
  expect(run.answered % 7).toBe(0);
});

test('a server that disconnects before the session is closed fails the run', async () => {
  const port = await serve((socket) => socket.once('data', () => setImmediate(() => socket.end())));
  const job = jobOf({ workload: 'get', connections: 1, depth: 1 }, port);
  await expect(generate(job)).rejects.toThrow(/closed the connection|ECONNRESET|EPIPE/);
});

test('a sync and its get are one operation', async () => {
  const [syncGet] = etcdSuiteOf(1).cases.filter(({ load }) => load.workload === 'syncGet');
  const sent: Buffer[] = [];
  const port = await serve((socket) => socket.on('data', (bytes: Buffer) => sent.push(bytes)));
  const run = new RunOf(20);
  await generate(jobOf({ ...syncGet.load, connections: 1, depth: 3 }, port), run);
  const bytes = Buffer.concat(sent);
  const seen: number[] = [];
  for (let at = 0; at < bytes.length; at += 4 + bytes.readInt32BE(at)) seen.push(bytes.readInt32BE(at + 8));
  const pairs = Array.from({ length: run.answered }, () => [opcodes.sync, opcodes.getData]);
  expect(seen.slice(1, -1)).toEqual(pairs.flat());
});
