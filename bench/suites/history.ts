// The cost of reading history, beside a server start on the same data: `npm run bench -- history`. Apache writes two data
// directories, one a tenth of the other. A tenth of the transactions create nodes, and the rest set them to 100 bytes.
// Exits with 1 if a command on the larger one takes more than 1.5 times the faster server's start.
//
//   --txns N     transactions in the larger directory (1000000)
//   --rounds N   runs of each command (5)
//   --keep DIR   keeps the data directories here, and reuses them

import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { corral } from '../../tests/harness/places.ts';
import { run } from '../../tests/harness/process.ts';
import { Server } from '../../tests/harness/server.ts';
import { until } from '../../tests/harness/wait.ts';
import { optionsOf } from './common/options.ts';
import { Samples, median, timed } from './common/samples.ts';
import { scratchDir } from './common/scratch.ts';
import { table, whole } from './common/table.ts';

const { txns, rounds, keep } = optionsOf(import.meta.url, { txns: 1_000_000, rounds: 5, keep: '' });
const goal = 1.5;
const inFlight = 500;
const printPeak = `data:text/javascript,process.on('exit',()=>console.log(' peak',process.resourceUsage().maxRSS))`;

interface Cost {
  readonly ms: number;
  readonly bytes: number;
}

async function dataDirWith(count: number): Promise<string> {
  const dir = join(keep || scratchDir(), String(count));
  if (existsSync(dir)) return join(dir, 'data');
  const server = await Server.start({ kind: 'apache', dir, settings: { forceSync: 'no', preAllocSize: undefined } });
  const client = await connect(server.connectString, { sessionTimeout: 40_000 });
  const nodes = Math.ceil(count / 10);
  await client.create('/app');
  let next = 0;
  const write = async (): Promise<void> => {
    for (let at = next++; at < count; at = next++) {
      const [path, data] = [`/app/node-${at % nodes}`, JSON.stringify({ at }).padEnd(100)];
      await (at < nodes ? client.create(path, data) : client.set(path, data));
    }
  };
  await Promise.all(Array.from({ length: inFlight }, write));
  await client.close();
  await server.close({ keep: true });
  return server.dataDir;
}

async function start(kind: string, dataDir: string): Promise<Cost> {
  const server = await Server.prepare({ kind, dir: scratchDir() });
  cpSync(dataDir, server.dataDir, { recursive: true });
  await server.launch();
  const ms = await timed(() => until(() => server.mode(), { intervalMs: 10 }));
  const bytes = server.usage().rss;
  await server.close();
  return { ms, bytes };
}

async function command(dataDir: string, ...args: string[]): Promise<Cost> {
  const began = performance.now();
  const output = await run(process.execPath, ['--import', printPeak, corral, ...args, '--data-dir', dataDir]);
  if (!output.includes('{"at":')) throw new Error(`corral ${args[0]} did not print the node's data: ${output}`);
  return { ms: performance.now() - began, bytes: 1024 * Number(/ peak (\d+)/.exec(output)![1]) };
}

const rows: string[][] = [];
for (const count of [Math.ceil(txns / 10), txns]) {
  const dataDir = await dataDirWith(count);
  const costs = new Samples<Cost>();
  for (let round = 0; round < rounds; round++) {
    costs.add('start Corral', await start('corral', dataDir));
    costs.add('start Apache', await start('apache', dataDir));
    costs.add('history', await command(dataDir, 'history', '/app/node-0'));
    costs.add('get --at ZXID', await command(dataDir, 'get', '/app/node-0', '--at', `0x${(count >> 1).toString(16)}`));
    costs.add('get --at TIME', await command(dataDir, 'get', '/app/node-0', '--at', 'now'));
  }
  const of = (name: string, field: keyof Cost): number => median(costs.get(name)!.map((cost) => cost[field]));
  for (const name of costs.keys()) {
    const ratio = of(name, 'ms') / Math.min(of('start Corral', 'ms'), of('start Apache', 'ms'));
    if (count === txns && !name.startsWith('start') && ratio > goal) process.exitCode = 1;
    rows.push([name, whole(count), whole(of(name, 'ms')), ratio.toFixed(2), whole(of(name, 'bytes') / 1e6)]);
  }
}
console.log(table(['', 'transactions', 'ms', 'times the faster start', 'MB'], rows));
