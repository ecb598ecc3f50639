// A member whose TLS port is only in the dynamic file that the release wrote.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { show } from './common.mjs';

const { WORK, TLS_PORT, ADMIN } = process.env;
const variables = [
  ['<work>', WORK],
  ['<quorum>', `127.0.0.21:${TLS_PORT}:${ADMIN.split(':')[1]}`],
  ['<tls>', `127.0.0.1:${TLS_PORT}`],
];
const expand = (text) => variables.reduce((all, [name, value]) => all.replaceAll(name, value), text);
const abstract = (text) => variables.reduce((all, [name, value]) => all.replaceAll(value, name), text);

function relocate(change) {
  for (const name of readdirSync('tls-line').filter((one) => one.startsWith('member.cfg')))
    writeFileSync(`tls-line/${name}`, change(readFileSync(`tls-line/${name}`, 'utf8')));
}

const config = `dataDir=<work>/tls-line/data
initLimit=10
syncLimit=5
preAllocSize=8
standaloneEnabled=false
reconfigEnabled=true
admin.enableServer=false
ssl.keyStore.location=<work>/certs/server.pem
ssl.trustStore.location=<work>/certs/ca.pem
ssl.clientAuth=none
server.1=<quorum>;;<tls>
`;
if (process.argv[2] === 'write') {
  mkdirSync('tls-line/data', { recursive: true });
  writeFileSync('tls-line/data/myid', '1\n');
  writeFileSync('tls-line/member.cfg', config);
}
relocate(expand);
const command = ['../node_modules/@corral/cli/bin/corral.js', 'server', `${WORK}/tls-line/member.cfg`];
const server = spawn(process.execPath, command, { stdio: 'ignore' });
const exited = once(server, 'exit');
try {
  const tls = { ca: readFileSync('certs/ca.pem') };
  const zk = await connect(expand('<tls>'), { tls, failFast: false, timeout: 180_000, callTimeout: 180_000 });
  show('members', abstract(await zk.getText('/zookeeper/config')));
  await zk.close();
} finally {
  server.kill();
  await exited;
}
relocate(abstract);
