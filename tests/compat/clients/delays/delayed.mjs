// Runs each load of the arguments in its own session (see delays.full.test.ts), and prints what happens to it.

import { once } from 'node:events';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const [home, hosts, timeoutMs, runMs, ...loads] = process.argv.slice(2);
const { createClient } = createRequire(`${home}/`)('node-zookeeper-client');
const answers = new Map(loads.map((load) => [load, 0]));

/** @param {string} load */
async function run(load) {
  const [op, count, size] = load.split(',');
  const zk = createClient(hosts, { sessionTimeout: Number(timeoutMs) });
  zk.addAuthInfo('digest', Buffer.from(`node ${load}:x`));
  zk.connect();
  await once(zk, 'connected');
  zk.on('state', () => console.log(`${load} disconnected`));
  const value = Buffer.alloc(Number(size));
  for (let left = Number(count); left > 0; left--) {
    const answer = new Promise((resolve) =>
      op === 'set' ? zk.setData(`/${size}`, value, resolve) : zk.getData(`/${size}`, resolve),
    ).then((error) => (error ? console.log(`${load} failed`) : answers.set(load, (answers.get(load) ?? 0) + 1)));
    if (op === 'wait') await answer;
  }
}

for (const load of loads) void run(load);
await sleep(Number(runMs));
for (const [load, count] of answers) console.log(`${load} answered ${count}`);
process.exit(0);
