// `write`: member 1 receives a SNAP, and keeps its older files. `read`: it streams the changes on both sides of it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { changes, connect } from '@corral/client';
import { startServer } from '@corral/server';
import { show } from './common.mjs';

const ports = [process.env.TLS_PORT, process.env.ADMIN.split(':')[1]].join(':');
const lines = Object.fromEntries([1, 2, 3].map((sid) => [`server.${sid}`, `127.0.0.1${sid}:${ports}`]));
const isWriting = process.argv[2] === 'write';

function start(sid) {
  const dataDir = `${process.env.WORK}/kept/${sid}`;
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(`${dataDir}/myid`, `${sid}\n`);
  const admin = { 'admin.enableServer': true, 'admin.serverPort': 0 };
  const files = { preAllocSize: 8, forceSnapshotSync: isWriting, 'history.retainHours': 800_000 };
  return startServer({ dataDir, clientPort: 0, ...lines, ...admin, ...files });
}

const open = ({ port }) => connect(`127.0.0.1:${port}`, { timeout: 180_000 });

async function put(member, value) {
  const zk = await open(member);
  await zk.put('/kept', value);
  await zk.close();
}

const members = await Promise.all([1, 2, 3].map(start));
if (isWriting) {
  await put(members[0], 'before');
  await members[0].stop();
  await put(members[1], 'meanwhile');
  members[0] = await start(1);
  await put(members[0], 'after');
  // The backfill runs in the background.
  await sleep(15_000);
} else {
  await (await open(members[0])).close();
  for await (const event of changes(members[0].adminUrls, '/kept', { after: 'oldest', follow: false }))
    for (const { op, data } of event.changes ?? []) show(op, `${Buffer.from(data)}`);
}
for (const member of members) await member.stop();
