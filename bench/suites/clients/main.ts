// npm run bench -- clients: Corral's client beside node-zookeeper-client and the native `zookeeper` package, each in a process
// of its own against the same server, in turns. The others are installed in .interop/, and the native one runs on Node 24.
//
//   npm run bench -- clients [--rounds 3] [--seconds 3] [--write PAGE] [--only corral,..]

import { installClient } from '../../../tests/compat/clients/node/install.ts';
import type { InstalledClient } from '../../../tests/compat/clients/node/install.ts';
import { program } from '../../../tests/harness/places.ts';
import { run } from '../../../tests/harness/process.ts';
import { Server } from '../../../tests/harness/server.ts';
import { optionsOf } from '../common/options.ts';
import { Samples, inTurn, median } from '../common/samples.ts';
import { memoryDisk, scratchDir } from '../common/scratch.ts';
import { publish, table, whole } from '../common/table.ts';
import { operationNames, versions } from './clients.ts';

const all = ['corral', ...Object.keys(versions)];
const options = optionsOf(import.meta.url, { rounds: 3, seconds: 3, only: all.join(), write: '' });
const names = options.only.split(',');
const others = new Map<string, InstalledClient>();

for (const name of names.filter((one) => one !== 'corral')) {
  if (!all.includes(name)) throw new Error(`--only ${name}: expected ${all.join(', ')}`);
  others.set(name, await installClient(name, versions[name]));
}

type Result = Record<'rate' | 'p50Ms' | 'p99Ms' | 'cpuUs', number>;

const settings = { tickTime: 2000, preAllocSize: 65_536, snapCount: 100_000 };
const server = await Server.start({ settings, dir: scratchDir(memoryDisk) });
const results = new Samples<Result>();
for (let round = 0; round < options.rounds; round++) {
  for (const operation of operationNames) {
    for (const inFlight of ['1', '64', '1000']) {
      for (const name of inTurn(round, names)) {
        const { home = '', node = process.execPath } = others.get(name) ?? {};
        const args = [name, server.connectString, home, operation, inFlight, `${options.seconds}`];
        const output = await run(node, [program('bench/suites/clients/load.ts'), ...args]);
        const result = JSON.parse(/^\{.*/m.exec(output)![0]) as Result;
        const key = `${operation} ${inFlight} ${name}`;
        results.add(key, result);
        console.error(`${round + 1}: ${key.padEnd(36)} ${whole(result.rate)}/s`);
      }
    }
  }
}

const rows = [...results].map(([key, list]) => {
  const of = (field: keyof Result): number => median(list.map((result) => result[field]));
  return [...key.split(' '), whole(of('rate')), of('p50Ms').toFixed(2), of('p99Ms').toFixed(2), of('cpuUs').toFixed(1)];
});
const head = ['operation', 'in flight', 'client', 'operations/s', 'p50 ms', 'p99 ms'];
publish('clients', options, [table([...head, 'CPU of the client, µs per operation'], rows)]);
