// npm run bench -- busy-day: the latency of ordinary clients while three servers with a million nodes take a snapshot,
// synchronize a follower, or serve reconnects and expensive clients. Exits with 1 if Corral misses a requirement,
// or if a server has no spare CPU time at rest.
//
//   --tls           TLS for clients and between members; runs only rest and reconnect by default
//   --neighbors     a short day on a tenth of the nodes; runs writes and leak by default
//   --only LIST     of rest, snapshot, reconnect, ephemerals, children, sync, writes, leak, and on Corral alone backup,
//                   history, search
//   --servers LIST  of corral, apache
//   --requests N    after a round to warm up, an event is repeated until this many were due in quiet windows (100000)
//   --seconds N     the shortest window (4; with --neighbors 3)
//   --rate N        requests a second (1000)
//   --scale N       a factor for the numbers of nodes, sessions, large writes and leaked watches (1)
//
// Without options other than --rate and --neighbors, it replaces its results in bench/results and on the
// benchmark page.

import { readOptions } from '../../../tests/harness/options.ts';
import { residentBytes } from '../../generator/proc.ts';
import { pause } from '../../generator/run.ts';
import { fillPath } from '../../generator/workloads.ts';
import { Samples, inTurn } from '../common/samples.ts';
import { checkOpenFiles, machineFacts, machineWarnings } from '../compare/machine.ts';
import { fill, load } from '../compare/measure.ts';
import { withAll } from '../compare/servers.ts';
import type { ServerKind, Servers } from '../compare/servers.ts';
import { untilWarm } from '../compare/stats.ts';
import { createChildren, events, settings } from './events.ts';
import { quantilesOf } from './latency.ts';
import { leakSettings } from './neighbors.ts';
import { isDisturbed, lacksWindows, quietest, stealCoresMax } from './pool.ts';
import { publishDay, renderDay } from './report.ts';
import { missesOf, saturatedOf } from './results.ts';
import { mixOf, playRound } from './round.ts';
import type { Day, Played } from './round.ts';
import { fullSizes } from './stage.ts';
import type { Sizes } from './stage.ts';

function checkList(list: string | undefined, known: readonly string[]): void {
  const unknown = list?.split(',').find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of ${known.join(', ')}`);
}

/** Known before the other options, whose defaults it changes. */
const neighbors = process.argv.includes('--neighbors');
const options = readOptions(
  import.meta.url,
  {
    tls: { type: 'boolean', default: false },
    neighbors: { type: 'boolean', default: false },
    only: { type: 'string' },
    servers: { type: 'string', default: 'corral,apache' },
    requests: { type: 'string', default: '100000' },
    seconds: { type: 'string', default: neighbors ? '3' : '4' },
    rate: { type: 'string', default: '1000' },
    scale: { type: 'string', default: '1' },
  },
  (given) => {
    checkList(given.only, Object.keys(events));
    checkList(given.servers, ['corral', 'apache']);
    const corralOnly = given.only?.split(',').find((name) => events[name].isCorralOnly);
    if (corralOnly && !given.servers.includes('corral'))
      throw new Error(`--only ${corralOnly} needs corral in --servers`);
    if (!/^[1-9]\d*$/.test(given.requests)) throw new Error('--requests must be a whole number from 1');
    if (Number(given.seconds) * Number(given.scale) * Number(given.rate) === 0)
      throw new Error('--seconds, --scale and --rate must be above 0');
  },
);
const { tls } = options;
const seconds = Number(options.seconds);
const kinds = options.servers.split(',') as ServerKind[];
const usual = Object.keys(events).filter((name) => (events[name].isNeighbor ?? false) === neighbors);
const names = options.only?.split(',') ?? (tls && !neighbors ? ['rest', 'reconnect'] : usual);
const unscaled = neighbors ? { ...fullSizes, nodes: fullSizes.nodes / 10 } : fullSizes;
const scaled = Object.entries(unscaled).map(([name, size]) => [name, Math.ceil(size * Number(options.scale))]);
const sizes = Object.fromEntries(scaled) as Sizes;
const requests = Number(options.requests);
const windows = new Samples<Played>();
const memory: Record<string, number[]> = {};
const day: Day = { sizes, seconds, perSecond: Math.ceil(Number(options.rate)) };
const warmupsMax = tls || neighbors ? 3 : 8;
/** The machine's speed drifts within minutes, but each change from Corral to Apache costs a pause. */
const roundsPerTurn = 2;
const settleMs = Math.min(30_000, 10_000 * seconds);

async function prepare(servers: Servers): Promise<void> {
  console.error(`filling and warming up ${servers.subject.kind}`);
  await servers.start();
  await fill(servers, sizes.nodes);
  if (names.includes('children')) await createChildren(servers.ensemble.member(1).port, sizes);
  const job = { ...mixOf(sizes), warmupSeconds: 2 * seconds, seconds, count: 0 };
  await untilWarm(warmupsMax, () => load(servers, job));
  // That load batches its writes, so neither compiler has seen much of the path of a single write.
  await load(servers, { ...job, connections: servers.subject.size, warmupSeconds: 4 * seconds });
}

function lacksRequests(kind: ServerKind, name: string): boolean {
  if (kind !== 'corral' && events[name].isCorralOnly === true) return false;
  return lacksWindows(windows.get(`${kind} ${name}`) ?? [], requests);
}

let lastKind: ServerKind | undefined;

/** Round 0 only warms up. */
async function playTurn(turn: number, chosen: readonly string[], servers: Servers): Promise<void> {
  const { kind } = servers.subject;
  for (let round = turn * roundsPerTurn; round < (turn + 1) * roundsPerTurn; round++) {
    const own = chosen.filter((name) => lacksRequests(kind, name));
    if (own.length === 0) return;
    // Corral collects its garbage once it is idle, which would delay Apache's clients.
    if (lastKind === 'corral' && kind !== 'corral') await pause(settleMs);
    lastKind = kind;
    for (const [at, played] of (await playRound(own, day, servers)).entries()) {
      const { p50, p99, p999, max, ms, lostSessions, stealCores, idlePercent } = played.result;
      console.error(
        `round ${round}, ${kind}, ${own[at]}: p50 ${p50}, p99 ${p99}, p99.9 ${p999}, max ${max} ms; lasted ${ms} ms, ${lostSessions} sessions lost, steal ${stealCores} cores, ${idlePercent} % idle`,
      );
      if (round > 0) windows.add(`${kind} ${own[at]}`, played);
    }
  }
}

function recordMemory(moment: string, { subject, ensemble }: Servers): void {
  memory[`${subject.kind} ${moment}`] = ensemble.members.map(({ pid }) => residentBytes([pid!]) / 2 ** 20);
}

async function measure(all: readonly Servers[]): Promise<void> {
  const playAll = async (chosen: readonly string[]): Promise<void> => {
    const isDone = (): boolean => !kinds.some((kind) => chosen.some((name) => lacksRequests(kind, name)));
    for (let turn = 0; !isDone(); turn++)
      for (const servers of inTurn(turn, all)) await playTurn(turn, chosen, servers);
  };
  for (const servers of all) await prepare(servers);
  await playAll(names.filter((name) => name !== 'sync'));
  if (!neighbors) for (const servers of all) recordMemory('loaded', servers);
  // The synchronizations come last, because they leave a cold follower.
  await playAll(names.filter((name) => name === 'sync'));
  if (neighbors) return;
  // A JVM keeps the heap that it has grown, so a restart shows better how much the data needs.
  for (const servers of all) await servers.ensemble.stop('SIGTERM');
  for (const servers of all) {
    await servers.start(fillPath(sizes.nodes - 1));
    await pause(3000 * seconds);
    recordMemory('restarted', servers);
  }
}

checkOpenFiles(2 * sizes.sessions);
const warnings = (await machineWarnings()).map((warning) => `**warning:** ${warning}`);
for (const warning of warnings) console.error(warning);
const facts = [...(await machineFacts(kinds)), ...warnings];
const lines = names.includes('leak') ? [...settings, ...leakSettings(sizes)] : settings;
const subjects = kinds.map((kind) => ({ kind, size: 3, tls, checkout: undefined, settings: lines }));
await withAll(subjects, measure);
const pools = [...windows].map(([key, played]) => ({ key, chosen: quietest(played, requests) }));
const noisy = pools.flatMap(({ chosen }) => chosen).filter(isDisturbed).length;
if (noisy > 0)
  facts.push(`**warning:** in ${noisy} pooled windows, the hypervisor withheld over ${stealCoresMax} cores`);
const stored = {
  facts,
  perSecond: day.perSecond,
  ...(!neighbors && { memory }),
  pooled: Object.fromEntries(pools.map(({ key, chosen }) => [key, quantilesOf(chosen.flatMap(({ waits }) => waits))])),
  results: Object.fromEntries([...windows].map(([key, played]) => [key, played.map(({ result }) => result)])),
};
console.log(renderDay(stored));
for (const miss of missesOf(stored)) console.log(`Missed: ${miss}.`);
const isUsual = process.argv.slice(2).every((arg) => /^--(neighbors|rate)\b/.test(arg) || arg === options.rate);
if (isUsual) publishDay(stored, neighbors ? '-neighbors' : '');
if (missesOf(stored).length + saturatedOf(stored).length > 0) process.exitCode = 1;
