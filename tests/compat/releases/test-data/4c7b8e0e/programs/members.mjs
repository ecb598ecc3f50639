// Embedded members, each on its own loopback address.
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { startServer } from '@corral/server';

const ports = [process.env.TLS_PORT, process.env.ADMIN.split(':')[1]].join(':');

export function start(ensemble, sid, voters = [1, 2, 3]) {
  const dataDir = `${process.env.WORK}/${ensemble}/${sid}`;
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(`${dataDir}/myid`, `${sid}\n`);
  const lines = Object.fromEntries(voters.map((one) => [`server.${one}`, `127.0.0.1${one}:${ports}`]));
  return startServer({ dataDir, clientPort: 0, preAllocSize: 8, standaloneEnabled: false, ...lines });
}

export async function using({ port }, action) {
  const zk = await connect(`127.0.0.1:${port}`, { timeout: 180_000, callTimeout: 180_000, failFast: false });
  const result = await action(zk);
  await zk.close();
  return result;
}
