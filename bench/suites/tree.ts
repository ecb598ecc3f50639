// npm run bench -- tree: a standalone server with ten million znodes of 100 bytes. It measures the memory, the cost of a request beside
// that in a tree of a thousand, the longest event loop stalls, and a restart. Stalls and costs are CPU time. It
// fails when a figure misses its goal. Needs Linux, 4 GB of memory and 4 GB of disk.
//
//   npm run bench -- tree [--nodes 10000000] [--children 1000000] [--ephemerals 100000] [--bursts 3000]
//
// The cost of a request is the mean over --bursts bursts of 100. Without options, it replaces its table in
// docs/reference/sizing-benchmarks.md and the Chinese twin.

import { Probe, withProbe } from '../../tests/fuzz/limits/probed-server.ts';
import { fetchAsOwner } from '../../tests/harness/admin-socket.ts';
import { truthy } from '../../tests/harness/checks.ts';
import { Ensemble } from '../../tests/harness/ensemble.ts';
import { Server } from '../../tests/harness/server.ts';
import { until } from '../../tests/harness/wait.ts';
import { int } from '../../tests/harness/wire/jute.ts';
import { Wire, body, frame, op } from '../../tests/harness/wire/wire.ts';
import type { Reply } from '../../tests/harness/wire/wire.ts';
import { hasNoOptions, optionsOf } from './common/options.ts';
import { sizingPage } from './common/page.ts';
import { scratchDir } from './common/scratch.ts';
import { publishTwins, whole } from './common/table.ts';
import type { Cell } from './common/table.ts';

const { nodes, children, ephemerals, bursts } = optionsOf(import.meta.url, {
  nodes: 10_000_000,
  children: 1_000_000,
  ephemerals: 100_000,
  bursts: 3000,
});
const smallTree = 1000;
const perParent = 10_000;
const perBatch = 100;
const stallMsMax = 20;
const hourMs = 3_600_000;
const ephemeral = 1;
const endOfMulti = body.multi([]);
const data = Buffer.alloc(100, 'x');

// Snapshots are taken only on demand, so that they do not distort other figures.
const settings = { 'console.mode': 'write', snapCount: 1e9, snapSizeLimitInKb: 0, maxSessionTimeout: hourMs };
const server = await Server.start({ settings, dir: scratchDir(), wrap: withProbe });
const open = (): Promise<Wire> => Wire.open(server.port, { timeout: hourMs });

const parentOf = (node: number): string => `/tree/${String(Math.floor(node / perParent)).padStart(4, '0')}`;
const pathOf = (node: number): string => `${parentOf(node)}/${String(node).padStart(8, '0')}`;
const childOf = (child: number): string => `/wide/${String(child).padStart(8, '0')}`;

function report(what: string, figure: number, unit: string, most = Infinity): number {
  const goal = most === Infinity ? '' : `goal ${most}: ${figure <= most ? 'met' : 'MISSED'}`;
  console.log(`${what.padEnd(48)}${figure.toFixed(2).padStart(9)} ${unit.padEnd(4)}${goal}`);
  if (figure > most) process.exitCode = 1;
  return figure;
}

async function reportStall(what: string, work: () => Promise<unknown>): Promise<number> {
  return report(`longest stall: ${what}`, (await new Probe(server).watch(work)).stallMs, 'ms', stallMsMax);
}

/** Calls `request` with 0 to `count - 1`, `atOnce` calls at a time. */
async function repeat(count: number, atOnce: number, request: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await request(next++);
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
}

/** A record for each path; the paths have equal length. Encoding each separately would make the client the bottleneck. */
function copiesOf(recordOf: (path: string) => Buffer, paths: readonly string[]): Buffer {
  const first = recordOf(paths[0]);
  const pathAt = first.indexOf(paths[0]);
  const all = Buffer.alloc(first.length * paths.length, first);
  paths.forEach((path, i) => all.write(path, i * first.length + pathAt, 'latin1'));
  return all;
}

const part = (type: number, record: Buffer): Buffer => body.multi([[type, record]]).subarray(0, -endOfMulti.length);
const creating = (path: string): Buffer => part(op.create, body.create(path, data));
const creatingEphemeral = (path: string): Buffer => part(op.create, body.create(path, data, ephemeral));
const deleting = (path: string): Buffer => part(op.delete, body.pathVersion(path));

/** Runs one operation on each of `count` paths, batched in multis. */
function inMultis(wire: Wire, partOf: typeof creating, count: number, name: (index: number) => string): Promise<void> {
  return repeat(Math.ceil(count / perBatch), 4, async (multi) => {
    const first = multi * perBatch;
    const paths = Array.from({ length: Math.min(perBatch, count - first) }, (_, i) => name(first + i));
    const answer = await wire.call(op.multi, Buffer.concat([copiesOf(partOf, paths), endOfMulti]));
    truthy(answer.int() !== -1, `the multi from ${paths[0]} on succeeds`);
  });
}

const anyOf = (count: number): string => pathOf(Math.floor(Math.random() * count));
const requests = {
  get: (path: string): Buffer => frame(int(1), int(op.getData), body.pathWatch(path)),
  set: (path: string): Buffer => frame(int(1), int(op.setData), body.setData(path, data)),
};

/** Microseconds per request to the first `count` nodes. Sent in bursts, or system calls would dominate. */
async function costOf(wire: Wire, request: typeof requests.get, count: number): Promise<number> {
  const burst = async (): Promise<void> => {
    const paths = Array.from({ length: perBatch }, () => anyOf(count));
    const replies = paths.map(
      () => new Promise<Reply>((resolve, reject) => wire.pending.push({ kind: op.getData, resolve, reject })),
    );
    wire.socket.write(copiesOf(request, paths));
    for (const { err } of await Promise.all(replies)) truthy(err === 0, 'every request succeeds');
  };
  await repeat(bursts / 3, 2, burst);
  const before = server.cpuNs();
  await repeat(bursts, 2, burst);
  return (server.cpuNs() - before) / (bursts * perBatch) / 1000;
}

async function snapshotUnderLoad(wire: Wire): Promise<void> {
  let isWritten = false;
  const asked = fetchAsOwner(server.dataDir, '/commands/snapshot?streaming=false').finally(() => (isWritten = true));
  while (!isWritten) await wire.call(op.setData, body.setData(anyOf(nodes), data));
  const answer = await asked;
  truthy(answer.ok, `the snapshot is written, not refused with ${answer.status}`);
}

async function listByPages(): Promise<void> {
  let listed = 0;
  for (let cursor: string | null = ''; cursor !== null;) {
    const query = `path=/wide&limit=1000${cursor && `&cursor=${cursor}`}`;
    const answer = await fetch(`http://127.0.0.1:${server.adminPort}/api/v1/tree?${query}`);
    const page = (await answer.json()) as { children: unknown[]; next: string | null };
    listed += page.children.length;
    cursor = page.next;
  }
  truthy(listed === children, `the pages hold ${children} children, not ${listed}`);
}

/** Uses a smaller tree, because three servers hold it. */
async function transferToLearner(): Promise<number> {
  const ensemble = await Ensemble.prepare(3, {
    dir: scratchDir(),
    wrap: withProbe,
    settings: { ...settings, initLimit: 1000 },
  });
  for (const member of ensemble.members) member.isNew();
  await ensemble.start(1, 2);
  const leader = await ensemble.leader();
  const wire = await Wire.open(leader.port, { timeout: hourMs });
  await wire.call(op.create, body.create('/wide', null));
  await inMultis(wire, creating, children, childOf);
  await wire.close();
  const { stallMs } = await new Probe(leader).watch(() => ensemble.start(3));
  return report(`longest stall: sending ${children} to a learner`, stallMs, 'ms', stallMsMax);
}

let wire = await open();
for (const path of ['/tree', '/wide']) await wire.call(op.create, body.create(path, null));
await inMultis(wire, creating, Math.ceil(nodes / perParent), (i) => parentOf(i * perParent));
await inMultis(wire, creating, smallTree, pathOf);
const small = { get: await costOf(wire, requests.get, smallTree), set: await costOf(wire, requests.set, smallTree) };
console.log(`creating ${nodes} znodes ...`);
const fill = (): Promise<void> => inMultis(wire, creating, nodes - smallTree, (i) => pathOf(smallTree + i));
const growing = await reportStall('while the tree grows', fill);
const resident = report('resident memory', server.usage().rss / 1e9, 'GB', 3.2);
const costs = { get: 0, set: 0 };
for (const name of ['get', 'set'] as const) {
  report(`a ${name} among ${smallTree} znodes`, small[name], 'µs');
  costs[name] = (await costOf(wire, requests[name], nodes)) / small[name];
  report(`a ${name} among all, beside that`, costs[name], '×', 1.3);
}
const snapshot = await reportStall('a snapshot under writes', () => snapshotUnderLoad(wire));
await server.stop();
const began = performance.now();
await server.launch();
await until(async () => !server.running || (await server.mode()), { what: 'the restart', timeoutMs: hourMs });
const restart = report('restart', (performance.now() - began) / 1000, 's', 20);
report('CPU time of the restart', server.cpuNs() / 1e9, 's');
report('resident memory after the restart', server.usage().rss / 1e9, 'GB', 3.2);
wire = await open();
await wire.call(op.getData, body.pathWatch(pathOf(nodes - 1)));

const adding = await reportStall(`creating ${children} children`, () => inMultis(wire, creating, children, childOf));
const paging = await reportStall('listing them by pages', listByPages);
const listing = await reportStall(`getChildren of ${children}`, () =>
  wire.call(op.getChildren, body.pathWatch('/wide')),
);
const removing = await reportStall('deleting them', () => inMultis(wire, deleting, children, childOf));
await inMultis(wire, creatingEphemeral, ephemerals, childOf);
const closing = await reportStall(`a session ends with ${ephemerals} nodes`, () => wire.close());
await server.close();
const sending = await transferToLearner();

const pause = (english: string, chinese: string, ...stalls: number[]): Cell[] => {
  const range = new Set([Math.min(...stalls), Math.max(...stalls)].map(whole));
  return [[`longest pause: ${english}`, `最长停顿：${chinese}`], `${[...range].join('–')} ms`];
};
if (hasNoOptions())
  publishTwins(sizingPage, 'tree', [
    [
      ['measured', '测量项目'],
      ['result', '结果'],
    ],
    [['resident memory', '常驻内存'], `${resident.toFixed(1)} GB`],
    [['restart after a snapshot', '快照后重启'], `${whole(restart)} s`],
    [
      ['cost of a pipelined read, beside a small tree', '流水线读的开销，与小数据量时相比'],
      `${costs.get.toFixed(1)} ×`,
    ],
    [['the same for a write', '写的开销，同上'], `${costs.set.toFixed(1)} ×`],
    pause(
      'growth, snapshots, creating or deleting a million children',
      '扩容、快照、创建或删除 100 万个子节点',
      growing,
      snapshot,
      adding,
      removing,
    ),
    pause('sending a million nodes to a learner', '向 Learner 发送 100 万个节点', sending),
    pause('listing a million children atomically', '一次性列出 100 万个子节点', listing),
    pause('paging them over HTTP', '通过 HTTP 分页列出', paging),
    pause('closing a session with 100,000 ephemerals atomically', '原子地关闭有 10 万个临时节点的会话', closing),
  ]);
