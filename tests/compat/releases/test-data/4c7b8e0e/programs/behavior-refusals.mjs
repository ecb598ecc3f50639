// The exit codes of commands that a stand-in for a server refuses.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { show } from './common.mjs';

const admin = createHttpServer((_, response) => response.writeHead(401).end('{"error":"Not authenticated"}'));
const waiting = createServer((socket) =>
  socket.on('error', () => {}).resume().end('This ZooKeeper instance is not currently serving requests\n'),
);
await Promise.all([admin, waiting].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));

async function exitCode(command, flag, server) {
  const line = ['../node_modules/@corral/cli/bin/corral.js', command, flag, `127.0.0.1:${server.address().port}`];
  return (await once(spawn(process.execPath, line, { stdio: 'ignore' }), 'exit'))[0];
}

show('sessions without an identity', await exitCode('sessions', '--admin', admin));
show('sessions without a quorum', await exitCode('sessions', '--server', waiting));
show('srvr without a quorum', await exitCode('srvr', '--server', waiting));
admin.close();
waiting.close();
