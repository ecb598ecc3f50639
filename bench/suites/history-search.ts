// The history of one quiet node in a large log: `npm run bench -- history-search`. The node changes ten times, among
// writes to 10,000 siblings. Each search runs on a restarted server, and counts the server's and the CLI's work.
// Exits with 1 if an indexed search reads more than 5 % of the log, or takes more than a tenth of the base's CPU time.
//
//   --mb N       size of the log (2000)
//   --value N    bytes per write (2000)
//   --base DIR   a built checkout without the index, to compare with
//   --keep DIR   keeps the data directory here, and reuses it

import { existsSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { binOf, serverOf } from '../../tests/compat/releases/checkout.ts';
import { root } from '../../tests/harness/places.ts';
import { run } from '../../tests/harness/process.ts';
import { Server } from '../../tests/harness/server.ts';
import { optionsOf } from './common/options.ts';
import { scratchDir } from './common/scratch.ts';
import { table, whole } from './common/table.ts';

const { mb, value, base, keep } = optionsOf(import.meta.url, { mb: 2000, value: 2000, base: '', keep: '' });
const goal = { bytes: 0.05, cpu: 0.1 };
const [quiet, changes, siblings, inFlight, recordOverhead] = ['/app/quiet', 10, 10_000, 500, 83];
const dir = keep || scratchDir();
const filesDir = join(dir, 'data', 'version-2');
const settings = { 'admin.enableServer': true, 'autopurge.purgeInterval': 0, forceSync: 'no', preAllocSize: undefined };
const printUsage = `data:text/javascript,import{readFileSync as r}from'node:fs';process.on('exit',()=>console.log(r('/proc/self/io')+r('/proc/self/stat')))`;

interface Cost {
  readonly bytes: number;
  readonly seconds: number;
}

/** Parses /proc/PID/io followed by /proc/PID/stat. */
function costIn(text: string): Cost {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return { bytes: Number(/rchar: (\d+)/.exec(text)![1]), seconds: (Number(fields[11]) + Number(fields[12])) / 100 };
}

const costOf = ({ pid }: Server): Cost =>
  costIn(['io', 'stat'].map((name) => readFileSync(`/proc/${pid}/${name}`, 'utf8')).join(''));
const filesNamed = (prefix: string): string[] =>
  readdirSync(filesDir).flatMap((name) => (name.startsWith(prefix) ? [join(filesDir, name)] : []));
const sizeOf = (prefix: string): number => filesNamed(prefix).reduce((sum, file) => sum + statSync(file).size, 0);

async function fill(server: Server): Promise<void> {
  const client = await connect(server.connectString, { sessionTimeout: 40_000 });
  const [count, data] = [Math.ceil((mb * 1e6) / (value + recordOverhead)), Buffer.alloc(value, 'x')];
  await client.create('/app');
  let next = 0;
  for (let change = 1; change <= changes; change++) {
    await (change === 1 ? client.create(quiet, '1') : client.set(quiet, String(change)));
    const write = async (): Promise<void> => {
      while (next < (count * change) / changes) {
        const path = `/app/node-${next % siblings}`;
        await (next++ < siblings ? client.create(path, data) : client.set(path, data));
      }
    };
    await Promise.all(Array.from({ length: inFlight }, write));
  }
  await client.close();
}

function expectAll(revisions: number): void {
  if (revisions !== changes) throw new Error(`the search found ${revisions} of ${changes} changes`);
}

/** Follows the cursor to the last page, and counts the revisions. */
async function pages({ adminPort }: Server, route: string): Promise<number> {
  for (let [count, cursor] = [0, '']; ;) {
    const response = await fetch(`http://127.0.0.1:${adminPort}/api/v1/${route}?path=${quiet}${cursor}`);
    if (!response.ok) throw new Error(await response.text());
    const { revisions = [], next } = (await response.json()) as { revisions?: unknown[]; next?: string | null };
    count += revisions.length;
    if (!next) return count;
    cursor = `&cursor=${next}`;
  }
}

async function command(checkout: string, source: string): Promise<Cost> {
  const output = await run(process.execPath, [
    '--import',
    printUsage,
    binOf(checkout),
    'history',
    quiet,
    '-o',
    'ndjson',
    source,
  ]);
  expectAll(output.split('\n').filter((line) => line.startsWith('{')).length);
  return costIn(output.slice(output.indexOf('rchar')));
}

type Search = (server: Server, checkout: string) => Promise<Cost | void>;

const searches: Record<string, Search> = {
  'GET /history': async (server) => expectAll(await pages(server, 'history')),
  'GET /history/deleted': async (server) => void (await pages(server, 'history/deleted')),
  'history --admin': ({ adminPort }, checkout) => command(checkout, `--admin=127.0.0.1:${adminPort}`),
  'history --data-dir': ({ dataDir }, checkout) => command(checkout, `--data-dir=${dataDir}`),
};

async function measure(search: Search, checkout: string): Promise<Cost> {
  const server = await Server.start({ dir, settings, ...serverOf(checkout) });
  try {
    // The first request loads the code of the HTTP API.
    await (await fetch(`http://127.0.0.1:${server.adminPort}/api/v1/node?path=/`)).text();
    const before = costOf(server);
    const { bytes = 0, seconds = 0 } = (await search(server, checkout)) ?? {};
    const after = costOf(server);
    return { bytes: bytes + after.bytes - before.bytes, seconds: seconds + after.seconds - before.seconds };
  } finally {
    await server.stop('SIGKILL');
  }
}

/** Waits until the server has stopped reading, so its background indexing is done. Indexing can pause for over 4 s. */
async function indexed(server: Server): Promise<void> {
  for (let bytes = -Infinity; costOf(server).bytes - bytes > 1e5; await sleep(10_000)) ({ bytes } = costOf(server));
}

if (!existsSync(filesDir)) await measure(fill, root);
for (const file of filesNamed('index.')) rmSync(file);
const rowOf = (name: string, { bytes, seconds }: Cost): string[] => [name, whole(bytes / 1e6), seconds.toFixed(2)];
const rows = [[...rowOf('indexing, once', await measure(indexed, root)), '', '']];
for (const [name, search] of Object.entries(searches)) {
  const [own, other] = [await measure(search, root), base ? await measure(search, base) : undefined];
  if (own.bytes > goal.bytes * sizeOf('log.') || own.seconds > goal.cpu * (other?.seconds ?? Infinity))
    process.exitCode = 1;
  rows.push([...rowOf(name, own), ...(other ? rowOf(name, other).slice(1) : ['', ''])]);
}
console.log(`${whole(sizeOf('log.') / 1e6)} MB of log, ${(sizeOf('index.') / 1e6).toFixed(1)} MB of index`);
console.log(table(['', 'MB read', 'CPU s', 'base: MB read', 'base: CPU s'], rows));
