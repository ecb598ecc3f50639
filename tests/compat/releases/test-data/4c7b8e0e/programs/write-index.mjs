// The index of an open log does not depend on file times, so it is still valid after unpacking.
import assert from 'node:assert';
import { readFileSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { open } from './common.mjs';

const zk = await open();
for (let count = 0; count < 60; count++) {
  await zk.put('/busy', 'x'.repeat(30_000));
  if (count % 20 === 5) await zk.put('/quiet', `value ${count}`);
}
await zk.put('/last', 'durable');
await zk.close();
while (!readdirSync('indexed/data/version-2').includes('index.1')) await sleep(100);
await sleep(3000);
assert(readFileSync('indexed/data/version-2/log.1')[8] & 0x40, 'the header of the log has no durable offset');
