// One client at fixed rates, in its own process: `paced-worker.js CLIENT ADDRESS HOME`. For each line of JSON with a `Round`,
// it prints one with its `Timings`. The loop is open: a request is sent when it is due, whatever is still in flight, and its
// latency counts from then.

import { createInterface } from 'node:readline';
import { clients, operationsOf } from './clients.ts';
import type { Operation } from './clients.ts';

export interface Round {
  readonly operation: Operation;
  /** Requests per second. */
  readonly rate: number;
  readonly count: number;
}

export interface Timings {
  readonly latenciesMs: readonly number[];
  readonly cpuUs: number;
}

const [name, address, home] = process.argv.slice(2);
const operations = await operationsOf(await clients[name](address, home));

async function run({ operation, rate, count }: Round): Promise<Timings> {
  const call = operations[operation];
  const latenciesMs = new Float64Array(count);
  let [sent, answered] = [0, 0];
  let finish: () => void;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const cpu = process.cpuUsage();
  const startedAt = performance.now();
  const dueAt = (n: number): number => startedAt + (1000 * n) / rate;
  const send = async (n: number): Promise<void> => {
    await call();
    latenciesMs[n] = performance.now() - dueAt(n);
    if (++answered === count) finish();
  };
  // A failed request is an unhandled rejection, which ends the process.
  const timer = setInterval(() => {
    for (const now = performance.now(); sent < count && dueAt(sent) <= now; sent++) void send(sent);
  }, 1);
  await finished;
  clearInterval(timer);
  const { user, system } = process.cpuUsage(cpu);
  return { latenciesMs: [...latenciesMs], cpuUs: user + system };
}

for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify(await run(JSON.parse(line) as Round)));
process.exit();
