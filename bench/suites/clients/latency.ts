// npm run bench -- client-latency: Corral's client beside node-zookeeper-client at the same rates of requests, each in a process
// of its own against the same server, in turns. The latencies of all rounds are pooled. Exits with 1 if Corral's p99 is higher
// in a row. It takes about two and a half minutes.
//
//   --rates LIST        requests per second (10000,25000)
//   --operations LIST   (get,set,create)
//   --rounds N          (20)
//   --seconds N         the length of a round (0.5)
//   --write PAGE        replace the figures on that page

import { createInterface } from 'node:readline';
import { installClient } from '../../../tests/compat/clients/node/install.ts';
import type { InstalledClient } from '../../../tests/compat/clients/node/install.ts';
import { truthy } from '../../../tests/harness/checks.ts';
import { program } from '../../../tests/harness/places.ts';
import { start } from '../../../tests/harness/process.ts';
import { Server } from '../../../tests/harness/server.ts';
import { optionsOf } from '../common/options.ts';
import { Samples, inTurn, quantile } from '../common/samples.ts';
import { memoryDisk, scratchDir } from '../common/scratch.ts';
import { publish, table, whole } from '../common/table.ts';
import { operationNames, versions } from './clients.ts';
import type { Operation } from './clients.ts';
import type { Round, Timings } from './paced-worker.ts';

const peer = 'node-zookeeper-client';
const warmUpRounds = 2;

const options = optionsOf(import.meta.url, {
  rates: '10000,25000',
  operations: operationNames.join(),
  rounds: 20,
  seconds: 0.5,
  write: '',
});
const rates = options.rates.split(',').map(Number);
const operations = options.operations.split(',') as Operation[];
truthy(
  operations.every((one) => operationNames.includes(one)),
  `--operations takes some of ${operationNames.join()}`,
);
truthy(
  [...rates, options.rounds, options.seconds].every((value) => value > 0),
  '--rates, --rounds and --seconds must be positive',
);

interface Worker {
  readonly name: string;
  readonly run: (round: Round) => Promise<Timings>;
}

function startWorker(name: string, address: string, { node, home }: InstalledClient): Worker {
  const child = start(node, [program('bench/suites/clients/paced-worker.ts'), name, address, home]);
  child.stderr.pipe(process.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const run = async (round: Round): Promise<Timings> => {
    child.stdin.write(`${JSON.stringify(round)}\n`);
    const line = await lines.next();
    if (line.done === true) throw new Error(`the process of ${name} has ended during ${round.operation}`);
    return JSON.parse(line.value) as Timings;
  };
  return { name, run };
}

function summaryOf(rounds: readonly Timings[]): { count: number; cpuUs: number; ms: number[] } {
  const pooled = rounds.flatMap(({ latenciesMs }) => latenciesMs);
  const cpuUs = rounds.reduce((sum, round) => sum + round.cpuUs, 0) / pooled.length;
  return { count: pooled.length, cpuUs, ms: [0.5, 0.99, 0.999].map((share) => quantile(pooled, share)) };
}

const installed = await installClient(peer, versions[peer]);
// A snapshot would fall into the round of only one client.
const settings = { tickTime: 2000, preAllocSize: 65_536, snapCount: 100_000_000 };
const server = await Server.start({ settings, dir: scratchDir(memoryDisk) });
const workers = [
  startWorker('corral', server.connectString, { node: process.execPath, home: '' }),
  startWorker(peer, server.connectString, installed),
];

const rows: string[][] = [];
for (const operation of operations) {
  for (const rate of rates) {
    const round = { operation, rate, count: Math.ceil(rate * options.seconds) };
    const timings = new Samples<Timings>();
    for (let n = -warmUpRounds; n < options.rounds; n++) {
      for (const { name, run } of inTurn(n, workers)) {
        const result = await run(round);
        if (n >= 0) timings.add(name, result);
      }
    }
    const [ours, theirs] = workers.map(({ name }) => summaryOf(timings.get(name)!));
    const ratio = ours.ms[1] / theirs.ms[1];
    if (ratio > 1) process.exitCode = 1;
    const ms = ours.ms.map((value, at) => `${value.toFixed(2)} / ${theirs.ms[at].toFixed(2)}`);
    const cpu = `${ours.cpuUs.toFixed(1)} / ${theirs.cpuUs.toFixed(1)}`;
    rows.push([operation, whole(rate), whole(ours.count), ...ms, cpu, ratio.toFixed(2)]);
    console.error(`${operation} at ${whole(rate)}/s: p99 ${ms[1]} ms`);
  }
}
const head = [`Corral / ${peer}`, 'per second', 'requests', 'p50 ms', 'p99 ms', 'p99.9 ms'];
publish('client-latency', options, [table([...head, 'CPU µs per operation', 'ratio of the p99'], rows)]);
