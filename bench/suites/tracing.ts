// npm run bench -- tracing: what tracing costs a standalone server, in requests per second of its CPU time. The servers
// run side by side and get the same load in short turns, so that a machine whose speed changes affects all alike. The disk is
// not synced, because that would hide the cost. Needs Linux and a quiet machine.
//
//   npm run bench -- tracing [--before OTHER/packages/cli/bin/corral.js] [--rounds 120] [--scale 1] [--only reads]
//
// With --before, tracing off is compared with that build as well. It fails if off takes 15 % more CPU time than that build,
// or 1 % sampling than off, and again in one repeat.
// The last column lifts otel.tracesPerSecond, so that 1 % of all requests really are traced.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { Server } from '../../tests/harness/server.ts';
import type { Command } from '../../tests/harness/server.ts';
import { int } from '../../tests/harness/wire/jute.ts';
import { Wire, body, frame, op } from '../../tests/harness/wire/wire.ts';
import { optionsOf } from './common/options.ts';
import { regressionsIn } from './common/regression.ts';
import type { CpuRatios } from './common/regression.ts';
import { scratchDir } from './common/scratch.ts';

const options = optionsOf(import.meta.url, { before: '', rounds: 120, scale: 1, only: '' });

const data = Buffer.alloc(100);
const statBytes = 68;
const read = {
  request: frame(int(1), int(op.getData), body.pathWatch('/n')),
  replyBytes: 24 + data.length + statBytes,
};
const write = { request: frame(int(1), int(op.setData), body.setData('/n', data)), replyBytes: 20 + statBytes };
const connections = 8;
/** Each connection sends `depth` requests at once and waits for their replies, `bursts` times in a round. */
const workloads = {
  'reads, one at a time': { ...read, depth: 1, bursts: 240 },
  'reads, 32 at a time': { ...read, depth: 32, bursts: 96 },
  'writes, one at a time': { ...write, depth: 1, bursts: 96 },
  'writes, 32 at a time': { ...write, depth: 32, bursts: 20 },
};
type Workload = (typeof workloads)[keyof typeof workloads];

const earlier = ([node, args]: Command): Command => [node, args.with(0, resolve(options.before))];

/** Counts bytes instead of reading replies, so that the load is cheap to make. */
function drive({ socket }: Wire, { request, replyBytes, depth }: Workload, bursts: number): Promise<void> {
  const burst = Buffer.concat(Array<Buffer>(depth).fill(request));
  let [left, awaited] = [bursts, replyBytes * depth];
  return new Promise((done, fail) => {
    socket.removeAllListeners('close').on('close', () => fail(new Error('the server closed a connection')));
    socket.removeAllListeners('data').on('data', (chunk: Buffer) => {
      if ((awaited -= chunk.length) > 0) return;
      if (--left === 0) return done();
      awaited = replyBytes * depth;
      socket.write(burst);
    });
    socket.write(burst);
  });
}

/** CPU time of each server over all rounds, including deferred work such as exporting spans. */
async function measure(servers: readonly Server[], workload: Workload): Promise<number[]> {
  const open = ({ port }: Server): Promise<Wire[]> =>
    Promise.all(Array.from({ length: connections }, () => Wire.open(port, { timeout: 600_000 })));
  const wires = await Promise.all(servers.map(open));
  const bursts = Math.ceil(workload.bursts * options.scale);
  const run = async (rounds: number): Promise<void> => {
    for (let turn = 0; turn < rounds * servers.length; turn++) {
      const at = (turn + Math.floor(turn / servers.length)) % servers.length;
      await Promise.all(wires[at].map((wire) => drive(wire, workload, bursts)));
    }
  };
  await run(Math.ceil(options.rounds / 3));
  const before = servers.map((server) => server.cpuNs());
  await run(options.rounds);
  const used = servers.map((server, at) => server.cpuNs() - before[at]);
  for (const { socket } of wires.flat()) socket.removeAllListeners('close').destroy();
  return used.map((ns) => ns / (options.rounds * bursts * connections * workload.depth));
}

const collector = createServer((request, response) => request.resume().on('end', () => response.end()));
await once(collector.listen(0, '127.0.0.1').unref(), 'listening');
const common = { forceSync: 'no', snapCount: 1e9, 'admin.enableServer': false, maxSessionTimeout: 600_000 };
const traced = { ...common, 'otel.endpoint': `http://127.0.0.1:${(collector.address() as AddressInfo).port}` };
// A server is busy only in its turns, so it gets that share of the 100 traces per second that it has by default.
const limited = { ...traced, 'otel.tracesPerSecond': Math.ceil(100 / (options.before === '' ? 3 : 4)) };
const servers: Server[] = [];
for (const settings of [common, limited, { ...traced, 'otel.tracesPerSecond': 1e6 }])
  servers.push(await Server.start({ settings, dir: scratchDir() }));
if (options.before !== '') servers.push(await Server.start({ settings: common, dir: scratchDir(), wrap: earlier }));
for (const { port } of servers) {
  const wire = await Wire.open(port);
  await wire.call(op.create, body.create('/n', data));
  await wire.close();
}
const table: Record<string, object> = {};
const ratio = (a: number, b: number): number => Number((a / b).toFixed(3));

async function addRow(name: string, workload: Workload): Promise<CpuRatios> {
  const [off, sampled, unlimited, before] = await measure(servers, workload);
  table[name] = {
    'µs per request, off': ratio(off, 1000),
    ...(before !== undefined && { 'off / before': ratio(before, off) }),
    '1 % / off': ratio(off, sampled),
    '1 % without limit / off': ratio(off, unlimited),
  };
  return { '1 % sampling': sampled / off, ...(before !== undefined && { 'tracing off': off / before }) };
}

for (const [name, workload] of Object.entries(workloads)) {
  if (!name.includes(options.only)) continue;
  const regressions = await regressionsIn(await addRow(name, workload), () => addRow(`${name}, repeated`, workload));
  if (regressions.length > 0) process.exitCode = 1;
}
console.table(table);
