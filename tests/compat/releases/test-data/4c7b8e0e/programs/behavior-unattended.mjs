// The shipped alert rules, and a backup that one server refuses.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, realpathSync } from 'node:fs';
import { createServer } from 'node:net';
import { show } from './common.mjs';

const cli = realpathSync('../node_modules/@corral/cli');
const rules = readFileSync(`${cli}/../../deploy/monitoring/prometheus.rules.yml`, 'utf8');
show('an alert for a total outage', rules.includes('alert: CorralAllServersDown'));
show('an alert for a stale backup', rules.includes('alert: CorralBackupStale'));

// The first server begins to listen when a request to the second shows that it has refused the first attempt.
const [late, dropping] = [createServer(), createServer()];
await Promise.all([late, dropping].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
const ports = [late, dropping].map((server) => server.address().port);
late.close();
const admin = ports.map((port) => `127.0.0.1:${port}`).join();
const backup = spawn(process.execPath, [`${cli}/bin/corral.js`, 'backup', 'run', 'refused', '--admin', admin, '--timeout', '3m']);
dropping.on('connection', (socket) =>
  socket.on('error', () => undefined).once('data', () => {
    if (!late.listening) late.listen(ports[0], '127.0.0.1');
    socket.destroy();
  }),
);
const hasTriedAgain = await Promise.race([once(late, 'connection').then(() => true), once(backup, 'exit').then(() => false)]);
backup.kill('SIGKILL');
show('a refused backup tries again', hasTriedAgain);
process.exit();
