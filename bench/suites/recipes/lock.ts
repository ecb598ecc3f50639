// Acquires and releases Corral's lock in a loop: `lock.js HOSTS SECONDS CONTENDERS...` prints one line of JSON for each
// number of contenders. Each contender has its own session in this process.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { lock } from '@corral/recipes';

const [hosts, seconds, ...sizes] = process.argv.slice(2);
const measureMs = Number(seconds) * 1000;
const warmUpMs = measureMs / 2;

for (const size of sizes) {
  const clients = await Promise.all(Array.from({ length: Number(size) }, () => connect(hosts)));
  const path = `/bench/${process.pid}-${size}`;
  let done = 0;
  let over = false;
  const contend = async (zk: Client) => {
    const mutex = lock(zk, path);
    while (!over) {
      const held = await mutex.acquire();
      done++;
      await held.release();
    }
  };
  const all = Promise.all(clients.map(contend));
  await sleep(warmUpMs);
  const begin = { at: performance.now(), cpu: process.cpuUsage(), done };
  await sleep(measureMs);
  const count = done - begin.done;
  const { user, system } = process.cpuUsage(begin.cpu);
  const rate = count / ((performance.now() - begin.at) / 1000);
  console.log(JSON.stringify({ contenders: Number(size), rate, cpuUs: (user + system) / count }));
  over = true;
  await all;
  await Promise.all(clients.map((zk) => zk.close()));
}
