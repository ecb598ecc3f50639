// Measures what change streams cost a standalone server: npm run bench -- changes. Clients set 100 bytes on as
// many nodes as there are streams. The readers discard their events, because they share the cores with the server.
// It fails if a case keeps less than 0.8 of the throughput without a reader.
//
//   --streams N   (20)
//   --depth N     writes in flight on each of 8 connections (100)
//   --rate N      writes per second; 0 saturates the server (0)
//   --rounds N    (5)
//   --seconds N   of each measurement (3)

import { once } from 'node:events';
import { connect } from 'node:net';
import { program } from '../../tests/harness/places.ts';
import { run } from '../../tests/harness/process.ts';
import { Server } from '../../tests/harness/server.ts';
import { until } from '../../tests/harness/wait.ts';
import type { LoadResult } from '../generator/run.ts';
import { keyPath } from '../generator/workloads.ts';
import type { Job, Load } from '../generator/workloads.ts';
import { optionsOf } from './common/options.ts';
import { Samples, inTurn, median, timed } from './common/samples.ts';
import { scratchDir } from './common/scratch.ts';
import { table, whole } from './common/table.ts';

const { streams, depth, rate, rounds, seconds } = optionsOf(import.meta.url, {
  streams: 20,
  depth: 100,
  rate: 0,
  rounds: 5,
  seconds: 3,
});
const load: Load = { workload: 'set', connections: 8, depth, nodes: streams, ...(rate > 0 && { perSecond: rate }) };
const server = await Server.start({ dir: scratchDir(), settings: { preAllocSize: 65536, tickTime: 2000 } });
const buffer = Buffer.alloc(1 << 20);

interface Case {
  readonly name: string;
  readonly paths: readonly string[];
  readonly isStalled?: boolean;
}

const everything = Array<string>(streams).fill('/');
const cases: Case[] = [
  { name: 'no reader', paths: [] },
  { name: `${streams} streams, one node each`, paths: everything.map((_, key) => keyPath(load, key)) },
  { name: `${streams} streams of all writes`, paths: everything },
  { name: `${streams} stalled readers`, paths: everything, isStalled: true },
];

async function openReader(path: string, isStalled: boolean) {
  let tail = '';
  const callback = (length: number): boolean => {
    tail = tail.slice(-1000) + buffer.toString('latin1', Math.max(0, length - 1000), length);
    return !isStalled;
  };
  const socket = connect({ host: server.address, port: server.adminPort, onread: { buffer, callback } });
  await once(socket, 'connect');
  socket.write(`GET /api/v1/changes?path=${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  await until(() => tail.includes('"progress"'), { what: 'the first event of a stream' });
  return {
    socket,
    hasReached: (zxid: number) => [...tail.matchAll(/"zxid":"(\w+)"/g)].some(([, at]) => Number(at) >= zxid),
  };
}

async function measure({ paths, isStalled = false }: Case) {
  const readers = await Promise.all(paths.map((path) => openReader(path, isStalled)));
  const job: Job = {
    ...load,
    ports: [server.port],
    warmupSeconds: 0.3,
    seconds,
    count: 0,
    serverPids: [],
    tag: 'changes',
  };
  const output = await run(process.execPath, [program('bench/generator/load.ts'), JSON.stringify(job)]);
  const result = JSON.parse(/^\{.*/m.exec(output)![0]) as LoadResult;
  const { rss } = server.usage();
  // The last writes of a stream's own node may be some way before the end of the log.
  const nearEnd = Number(/Zxid: (\S+)/.exec(await server.word('srvr'))![1]) - 20 * streams;
  const lagMs = await timed(() => until(() => isStalled || readers.every(({ hasReached }) => hasReached(nearEnd))));
  for (const { socket } of readers) socket.destroy();
  await server.word('ruok'); // by its answer, the server has freed the places of these streams
  return { perSecond: result.ops / result.seconds, p99Ms: result.p99Ms, lagMs, rss };
}

await measure(cases[1]);
const samples = new Samples<Awaited<ReturnType<typeof measure>>>();
for (let round = 0; round < rounds; round++)
  for (const one of inTurn(round, cases)) samples.add(one.name, await measure(one));
const rows = [...samples].map(([name, results]) => {
  const ratio = median(results.map(({ perSecond }, round) => perSecond / samples.get(cases[0].name)![round].perSecond));
  if (ratio < 0.8) process.exitCode = 1;
  const of = (key: keyof (typeof results)[number]): number => median(results.map((result) => result[key]));
  return [
    name,
    whole(of('perSecond')),
    ratio.toFixed(2),
    of('p99Ms').toFixed(1),
    whole(of('lagMs')),
    whole(of('rss') / 1e6),
  ];
});
console.log(table(['readers', 'writes/s', 'ratio', 'p99 ms', 'catch-up ms', 'server MB'], rows));
