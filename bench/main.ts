// `npm run bench -- [SUITE] [options]`. A suite is a module that reads its options and runs when it is imported.

const suites: Readonly<Record<string, readonly [summary: string, run: () => Promise<unknown>]>> = {
  compare: [
    'Corral beside Apache, etcd or another build (default with options)',
    () => import('./suites/compare/main.ts'),
  ],
  'after-writes': ['new sessions and single writes after heavy writes', () => import('./suites/after-writes.ts')],
  aging: ['disk and memory of three servers during 20 GiB of writes', () => import('./suites/aging/main.ts')],
  api: ['how long HTTP requests block the event loop', () => import('./suites/api.ts')],
  'busy-day': ['tail latency during snapshots, reconnects and the like', () => import('./suites/busy-day/main.ts')],
  changes: ['write throughput beside change streams', () => import('./suites/changes.ts')],
  clients: ['the client beside other Node clients', () => import('./suites/clients/main.ts')],
  'client-latency': ['the same at fixed rates, for the slowest requests', () => import('./suites/clients/latency.ts')],
  console: ['the cost of open tabs, and the time to first paint', () => import('./suites/console.ts')],
  explorer: ['how fast the explorer steps and rewinds', () => import('./suites/explorer.ts')],
  failover: ['what clients go through when a member fails', () => import('./suites/failover/main.ts')],
  kerberos: ['latency and memory during 10,000 Kerberos logins', () => import('./suites/kerberos.ts')],
  history: ['reading history, beside a server start', () => import('./suites/history.ts')],
  'history-search': ['the history of a quiet node in a large log', () => import('./suites/history-search.ts')],
  'long-link': ['writes and reads in turn, far from the leader', () => import('./suites/long-link.ts')],
  memory: ['whether memory returns after data has shrunk', () => import('./suites/memory.ts')],
  backlog: ["long queues and contended locks beside kazoo's and Curator's", () => import('./suites/backlog/main.ts')],
  recipes: ["locks and test ensembles beside kazoo's and Curator's", () => import('./suites/recipes/main.ts')],
  sessions: ['listing 100,000 sessions over HTTP', () => import('./suites/sessions.ts')],
  sizing: ['memory and disk for nodes, sessions and watches', () => import('./suites/sizing.ts')],
  'start-times': ['how long a test waits for its server', () => import('./suites/start-times.ts')],
  'trace-picture': ['records and draws the trace in the guide', () => import('./suites/trace-picture.ts')],
  tracing: ['the cost of tracing', () => import('./suites/tracing.ts')],
  tree: ['memory, pauses and restart with ten million znodes', () => import('./suites/tree.ts')],
  wide: ['every bulk command, route and recipe beside its floor', () => import('./suites/wide/main.ts')],
};

const list = Object.entries(suites).map(([name, [summary]]) => `  ${name.padEnd(16)}${summary}\n`);
const usage = `npm run bench -- [SUITE] [options]\n${list.join('')}SUITE --help lists the options of a suite.
Without arguments, it renews every published table in about two hours, and continues an interrupted run.\n`;

const isBare = process.argv.length === 2;
const isNamed = !isBare && !process.argv[2].startsWith('-');
const [name] = isNamed ? process.argv.splice(2, 1) : ['compare'];
if (!Object.hasOwn(suites, name)) {
  console.error(`unknown suite: ${name}\n\n${usage}`);
  process.exit(2);
}
if (!isNamed && process.argv.includes('--help')) console.log(usage);
await(isBare ? import('./renewal/main.ts') : suites[name][1]());
// Exit handlers kill the remaining servers and remove their data, also after an error or a signal.
process.exit();
