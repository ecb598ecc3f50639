// `npm start`: a standalone server on port 2181 with its admin server on 8080 and its data in ./data. Arguments are
// passed to `corral server`: npm start -- --client-port 2182. The server is a child process; this one formats its
// log and forwards signals.

import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { createServer } from 'node:net';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { apartFromTerminal, hasLostParent, requestStop } from '../packages/platform/dist/index.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const corral = fileURLToPath(new URL('../packages/cli/bin/corral.js', import.meta.url));
const { LOG_FORMAT: wantedFormat, ...env } = process.env;

const args = process.argv.slice(2);
const defaultAdminPort = 8080;
const adminPort = await freePortFrom(defaultAdminPort);
// A flag would override the user's own choice, wherever it was made.
const choices = [...args, ...Object.entries(env).flatMap((entry) => (/^ZOO|JVMFLAGS$/.test(entry[0]) ? entry : []))];
const hasConfigFile = args.some((arg) => statSync(resolve(root, arg), { throwIfNoEntry: false })?.isFile());
if (
  adminPort !== defaultAdminPort &&
  !hasConfigFile &&
  !/(^|[-._\s]|-D)admin|--config|CONF_DIR/i.test(choices.join(' '))
) {
  console.error(`Port ${defaultAdminPort} is in use, so the console and the AdminServer use port ${adminPort}.`);
  args.push('--admin-port', String(adminPort));
}

// Ctrl-C reaches this process only, and is passed on once. npm may send the same signal again.
const server = spawn(process.execPath, [corral, 'server', ...args], {
  cwd: root,
  ...apartFromTerminal(),
  env: { ...env, LOG_FORMAT: 'json' },
  stdio: ['ignore', 'pipe', 'pipe'],
});

let lastSignalAt = -Infinity;
/** @param {NodeJS.Signals} signal */
const forward = (signal) => () => {
  if (performance.now() - lastSignalAt < 800) return;
  lastSignalAt = performance.now();
  if (server.pid !== undefined && (server.exitCode ?? server.signalCode) === null) void requestStop(server.pid, signal);
};
process.on('SIGINT', forward('SIGINT'));
process.on('SIGTERM', forward('SIGTERM'));
process.on('SIGHUP', forward('SIGTERM'));

// npm and its shell can exit without a signal to this process.
const parent = process.ppid;
const watch = setInterval(() => {
  if (!hasLostParent(parent)) return;
  clearInterval(watch);
  forward('SIGTERM')();
}, 500);

const facts = {
  address: '',
  reach: '',
  dataDir: '',
  console: '',
  adminUrls: /** @type {string[]} */ ([]),
  welcomed: false,
};

createInterface({ input: server.stdout }).on('line', (text) => {
  const line = parsed(text);
  if (line === undefined || wantedFormat === 'json') console.log(text);
  if (line === undefined) return;
  if (text.includes('choose another admin.serverPort'))
    void freePortFrom(defaultAdminPort + 1).then((port) =>
      console.error(`The console, history and undo need a free port: npm start -- --admin-port ${port}`),
    );
  if (line.clients !== undefined && line.dataDir !== undefined) {
    facts.address = line.clients;
    facts.dataDir = line.dataDir;
    if (line.reach !== undefined)
      facts.reach = '  (this machine only; to serve others: npm start -- --client-address 0.0.0.0)';
    // The admin server logs its start or failure shortly before or after this line.
    if (facts.adminUrls.length > 0) welcome();
    else setTimeout(welcome, 3000).unref();
  } else if (line.urls !== undefined) {
    facts.adminUrls = line.urls;
    const hint = line.consoleMode === 'read' ? '  (read-only; to edit: npm start -- --console write)' : '';
    if (line.console !== undefined) facts.console = line.console.replace('//0.0.0.0:', '//127.0.0.1:') + hint;
    if (facts.address !== '') welcome();
  } else if (wantedFormat !== 'json') printLine(line);
});

let complaint = '';
server.stderr.on('data', (chunk) => {
  complaint += chunk;
  process.stderr.write(chunk);
});

server.on('close', (code, signal) => {
  clearInterval(watch);
  process.exitCode = signal === null ? (code ?? 1) : 1;
  if (/port \d+ is in use|is in use by another server/.test(complaint)) void adviseSecondServer();
});

/** A running Corral holds both its port and its data directory, but the server reports only the first obstacle. */
async function adviseSecondServer() {
  const port = await freePortFrom(2182);
  const { values } = parseArgs({ args, options: { 'client-address': { type: 'string' } }, strict: false });
  const address = values['client-address'];
  const flags = `--client-port ${port} --data-dir data/${port}${address ? ` --client-address ${address}` : ''}`;
  console.error('Is a ZooKeeper or another Corral running? To start a server beside it, with its own data:');
  console.error(`  npm start -- ${flags}`);
}

/**
 * A line of the server's log.
 * @typedef {{ time: string, level: string, msg: string, clients?: string, dataDir?: string, urls?: string[],
 *   console?: string, consoleMode?: string, reach?: string }} Line
 */

/** @param {string} text @returns {Line | undefined} */
function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** @param {number} port @returns {Promise<number>} */
function freePortFrom(port) {
  return new Promise((done) => {
    const probe = createServer().listen(port, '127.0.0.1', () => probe.close(() => done(port)));
    probe.on('error', (error) => done('code' in error && error.code === 'EADDRINUSE' ? freePortFrom(port + 1) : port));
  });
}

function welcome() {
  if (facts.welcomed) return;
  facts.welcomed = true;
  const port = facts.address.slice(facts.address.lastIndexOf(':') + 1);
  const at = port === '2181' ? '' : ` -s 127.0.0.1:${port}`;
  const command = join('node_modules', '.bin', 'corral');
  const shownDir = relative(process.cwd(), facts.dataDir);
  const lines = ['', 'Corral is running.', '', `  clients   ${facts.address}${facts.reach}`];
  if (facts.console !== '') lines.push(`  console   ${facts.console}`);
  for (const url of facts.adminUrls) lines.push(`  admin     ${url}/commands  (metrics: ${url}/metrics)`);
  lines.push(
    `  data      ${shownDir.startsWith('..') || isAbsolute(shownDir) ? facts.dataDir : `.${sep}${shownDir}`}`,
    '  stop      Ctrl-C; the data stays',
    '',
    'Try it in another terminal:',
    '',
    `  ${command}${at} create /hello world`,
    `  ${command}${at} get /hello`,
    '',
  );
  console.log(lines.join('\n'));
}

/** @param {Line} line */
function printLine({ time, level, msg, ...fields }) {
  const details = Object.entries(fields).map(([key, value]) => `${key}=${asText(value)}`);
  console.log([time.slice(11, 19), level.padEnd(5), msg, ...details].join(' '));
  if (level === 'error' && facts.address !== '') welcome();
}

/** @param {unknown} value */
function asText(value) {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
