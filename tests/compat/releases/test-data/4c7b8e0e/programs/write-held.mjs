// Kills an import while its ACL marker is on a node. The proxy hides the guards, as if the leader were Apache.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { open } from './common.mjs';

const zk = await open();
writeFileSync('held.json', JSON.stringify({ corral: 1, nodes: [{ path: '/ids', sequence: 7000 }] }));
const [host, port] = process.env.CORRAL_SERVER.split(':');
const proxy = createServer((client) => {
  const server = connect(Number(port), host);
  client.on('error', () => {});
  server.pipe(client);
  client.on('data', async (bytes) => {
    if (await zk.exists('/held/ids')) return void child.kill('SIGKILL');
    server.write(bytes.toString('latin1').replace(/grd1|czx1/g, 'none'), 'latin1');
  });
});
await once(proxy.listen(0, host), 'listening');
const child = spawn(process.execPath, ['../node_modules/@corral/cli/bin/corral.js', 'import', 'held.json', '/held'], {
  env: { CORRAL_SERVER: `${host}:${proxy.address().port}` },
});
const [, signal] = await once(child, 'exit');
await zk.close();
process.exit(signal === 'SIGKILL' ? 0 : 1);
