// The doctor checks a file with a key that ZooKeeper ignores, while a stand-in for ZooKeeper serves.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { show } from './common.mjs';

const apache = createServer((socket) => socket.on('error', () => {}).resume().end('Zookeeper version: 3.9.5\n'));
await once(apache.listen(0, '127.0.0.1'), 'listening');
mkdirSync('login');
const config = `dataDir=${process.env.WORK}/login
clientPortAddress=127.0.0.1
clientPort=${apache.address().port}
admin.enableServer=false
sasl.usersFile=${process.env.WORK}/users
requireClientAuthScheme=sasl
`;
writeFileSync('login/zoo.cfg', config);
const doctor = ['../node_modules/@corral/cli/bin/corral.js', 'doctor', '--config', 'login/zoo.cfg'];
const [code] = await once(spawn(process.execPath, doctor, { stdio: 'ignore' }), 'exit');
show('a login that only Corral requires', code);
apache.close();
