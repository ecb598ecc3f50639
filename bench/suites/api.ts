// npm run bench -- api: how long HTTP API requests block the event loop, with a million children of one node and as many
// watches. It prints the longest stall in main thread CPU time, which other load hardly affects. Needs Linux.
//
//   npm run bench -- api [--nodes 1000000] [--rounds 5] [--only search]
//
// The first round includes JIT compilation, and any round may include a garbage collection.

import { connect } from '@corral/client';
import { Probe, withProbe } from '../../tests/fuzz/limits/probed-server.ts';
import { truthy } from '../../tests/harness/checks.ts';
import { Server } from '../../tests/harness/server.ts';
import { long, text, vector } from '../../tests/harness/wire/jute.ts';
import { Wire, op } from '../../tests/harness/wire/wire.ts';
import { optionsOf } from './common/options.ts';
import { scratchDir } from './common/scratch.ts';

const { nodes, rounds, only } = optionsOf(import.meta.url, { nodes: 1_000_000, rounds: 5, only: '' });
const perMulti = 5000;
const hourMs = 3_600_000;

const settings = { 'console.mode': 'write', snapCount: 100_000_000, forceSync: 'no', maxSessionTimeout: hourMs };
const server = await Server.start({ settings, dir: scratchDir(), wrap: withProbe });
const probe = new Probe(server);

async function ask(path: string, method = 'GET', body?: object): Promise<{ next?: string | null }> {
  const sent = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const answer = await fetch(`http://127.0.0.1:${server.adminPort}/api/v1${path}`, { method, ...sent });
  const json = await answer.text();
  truthy(answer.ok, `${path}: ${json}`);
  return JSON.parse(json) as { next?: string | null };
}

async function searchAll(query: string): Promise<void> {
  let { next } = await ask(`/search?${query}`);
  while (typeof next === 'string') ({ next } = await ask(`/search?${query}&cursor=${next}`));
}

const megabyte = 'a "line" of text\n'.repeat(60_000);
const requests: Record<string, (round: number) => Promise<unknown>> = {
  'a small node': () => ask('/node?path=/wide'),
  'write 1 MB': () => ask('/node?path=/big', 'PUT', { data: megabyte }),
  'read 1 MB': () => ask('/node?path=/big'),
  'a multi of 250': () => ask('/multi', 'POST', { ops: Array(250).fill({ op: 'set', path: '/wide', data: 'x' }) }),
  // Every name passes these filters, and each makes a listing of its own.
  'first page: sorts all': (round) =>
    ask(`/tree?path=/wide&filter=${'child-of-the-wide-node'.slice(0, 1 + (round % 22))}`),
  'a page of 100 in the middle': () => ask(`/tree?path=/wide&filter=c&offset=${nodes >> 1}&include=stat`),
  'a page of 1000 with data': () => ask('/tree?path=/wide&filter=c&limit=1000&include=data'),
  'a page after a change': async () => {
    await ask('/node?path=/wide/c-', 'POST', { mode: 'persistentSequential' });
    await ask('/tree?path=/wide&filter=c');
  },
  'search all data': () => searchAll('contains=nowhere'),
  'search all paths': () => searchAll('regex=a.*f{3}0{3}$'),
  'the costliest expression': () => searchAll(`path=/long&regex=${encodeURIComponent('a[ab]{290}[cd]')}`),
  'a costly expression': () => searchAll(`path=/long&regex=${encodeURIComponent('a[ab]{70}[cd]')}`),
  'an ACL of 30,000': () => ask('/acl?path=/guarded'),
  space: () => ask('/space?path=/wide'),
  overview: () => ask('/overview'),
  'nodes open to everyone': () => ask('/access/open-nodes'),
  'watches by path': () => ask('/watches'),
  'the newest transactions': () => ask('/txns?order=newest'),
  'the log with that ACL': () => ask('/txns?limit=20'),
  'history of one of the children': () => ask('/txns?path=/wide/0-child-of-the-wide-node&exact=true'),
  'history of a node': () => ask('/txns?path=/big&exact=true'),
  'verify the log': () => ask('/storage/verify?name=log.1'),
};

const client = await connect(server.connectString, { sessionTimeout: 40_000 });
for (const path of ['/wide', '/big', '/long']) await client.create(path);
// Aperiodic names force a new regex matcher state for each character.
const letter = (_: unknown, i: number): string => (Math.imul(i * i, 0x9e3779b1) >>> 29 === 0 ? 'b' : 'a');
for (const length of [30, 150, 260, 1000]) await client.create(`/long/${Array.from({ length }, letter).join('')}`);
const hosts = Array.from({ length: 30_000 }, (_, i) => ({ scheme: 'ip', id: `10.0.${i >> 8}.${i & 255}`, perms: 1 }));
await client.create('/guarded', '', { acl: [{ scheme: 'world', id: 'anyone', perms: 31 }, ...hosts] });
for (let made = 0; made < nodes; made += perMulti) {
  const multi = client.multi();
  for (let i = made; i < Math.min(nodes, made + perMulti); i++)
    multi.create(`/wide/${(Math.imul(i, 0x9e3779b1) >>> 0).toString(16)}-child-of-the-wide-node`, 'some data');
  await multi.commit();
}
await client.close();
for (let set = 0; set < nodes; set += perMulti) {
  const paths = Array.from({ length: Math.min(perMulti, nodes - set) }, (_, i) => text(`/watched-${set + i}`));
  const wire = await Wire.open(server.port, { timeout: hourMs });
  await wire.call(op.setWatches, Buffer.concat([long(0), vector([]), vector(paths), vector([])]));
}
console.log(`${nodes} children; longest event loop stall in ms, round by round; time of the last round`);
for (const [name, request] of Object.entries(requests)) {
  if (!new RegExp(only).test(name)) continue;
  const holds: string[] = [];
  let ms = 0;
  for (let round = 0; round < rounds; round++) {
    const began = performance.now();
    holds.push((await probe.watch(() => request(round))).stallMs.toFixed(1).padStart(6));
    ms = performance.now() - began;
  }
  console.log(`${name.padEnd(30)}${holds.join('')}${ms.toFixed(0).padStart(9)} ms`);
}
