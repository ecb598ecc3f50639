// One measurement in its own process: `load.js CLIENT ADDRESS HOME OPERATION IN_FLIGHT SECONDS` prints one
// line of JSON.

import { setTimeout as sleep } from 'node:timers/promises';
import { quantile, timed } from '../common/samples.ts';
import { clients, operationsOf } from './clients.ts';
import type { Operation } from './clients.ts';

const [name, address, home, operation, inFlight, seconds] = process.argv.slice(2);
const warmUpMs = 1000;

const client = await clients[name](address, home);
const call = (await operationsOf(client))[operation as Operation];

const latencies: number[] = [];
let measuring = false;
let over = false;

async function lane() {
  while (!over) {
    const started = performance.now();
    await call();
    if (measuring) latencies.push(performance.now() - started);
  }
}

const lanes = Array.from({ length: Number(inFlight) }, lane);
await sleep(warmUpMs);
measuring = true;
const cpu = process.cpuUsage();
const elapsedMs = await timed(() => sleep(Number(seconds) * 1000));
over = true;
const { user, system } = process.cpuUsage(cpu);
const [p50Ms, p99Ms] = [0.5, 0.99].map((share) => quantile(latencies, share));
const count = latencies.length;
console.log(JSON.stringify({ rate: (1000 * count) / elapsedMs, p50Ms, p99Ms, cpuUs: (user + system) / count }));

await Promise.all(lanes);
await client.close();
// The native client keeps the process alive otherwise.
process.exit();
