// npm run bench -- busy-day: the latency of ordinary clients while three servers with a million nodes take a snapshot,
// synchronize a follower, or serve reconnects and expensive clients. Exits with 1 if Corral misses a requirement.
//
//   --tls           TLS for clients and between members; runs only rest and reconnect by default
//   --only LIST     of rest, snapshot, reconnect, ephemerals, children, sync, and on Corral alone backup, history, search
//   --servers LIST  of corral, apache
//   --rounds N      measured rounds, after one to warm up (5)
//   --seconds N     the shortest window (4)
//   --rate N        requests a second; by default a third of what the last one in --servers sustains
//   --scale N       a factor for the numbers of nodes and sessions (1)
//
// Without options other than --tls, it replaces its results in bench/results and docs/benchmarks.md.

import { readOptions } from '../../../tests/harness/options.ts';
import { Samples, inTurn } from '../common/samples.ts';
import { checkOpenFiles, machineFacts, machineWarnings } from '../compare/machine.ts';
import { fill, load } from '../compare/measure.ts';
import { withAll } from '../compare/servers.ts';
import type { ServerKind, Servers } from '../compare/servers.ts';
import { quietCoresMax, untilWarm } from '../compare/stats.ts';
import { createChildren, events, fullSizes, settings } from './events.ts';
import type { Sizes } from './events.ts';
import { publishDay, renderDay } from './report.ts';
import { missesOf } from './results.ts';
import { mixOf, playRound } from './round.ts';
import type { Day, Result } from './round.ts';

function checkList(list: string | undefined, known: readonly string[]): void {
  const unknown = list?.split(',').find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of ${known.join(', ')}`);
}

const options = readOptions(
  import.meta.url,
  {
    tls: { type: 'boolean', default: false },
    only: { type: 'string' },
    servers: { type: 'string', default: 'corral,apache' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    rate: { type: 'string', default: '0' },
    scale: { type: 'string', default: '1' },
  },
  (given) => {
    checkList(given.only, Object.keys(events));
    checkList(given.servers, ['corral', 'apache']);
    const corralOnly = given.only?.split(',').find((name) => events[name].isCorralOnly);
    if (corralOnly && !given.servers.includes('corral'))
      throw new Error(`--only ${corralOnly} needs corral in --servers`);
    if (!/^[1-9]\d*$/.test(given.rounds)) throw new Error('--rounds must be a whole number from 1');
    if (Number(given.seconds) * Number(given.scale) === 0) throw new Error('--seconds and --scale must be above 0');
  },
);
const { tls } = options;
const seconds = Number(options.seconds);
const kinds = options.servers.split(',') as ServerKind[];
const names = options.only?.split(',') ?? (tls ? ['rest', 'reconnect'] : Object.keys(events));
const scaled = Object.entries(fullSizes).map(([name, size]) => [name, Math.ceil(size * Number(options.scale))]);
const sizes = Object.fromEntries(scaled) as Sizes;
const results = new Samples<Result>();
const warmupsMax = tls ? 3 : 8;

/** Fills and warms up the servers, and returns the requests a second that they sustain. */
async function prepare(servers: Servers): Promise<number> {
  console.error(`filling and warming up ${servers.subject.kind}`);
  await servers.start();
  await fill(servers, sizes.nodes);
  if (names.includes('children')) await createChildren(servers.ensemble.member(1).port, sizes);
  const job = { ...mixOf(sizes), warmupSeconds: 2 * seconds, seconds, count: 0 };
  const warm = await untilWarm(warmupsMax, () => load(servers, job));
  return warm.ops / warm.seconds;
}

/** Round 0 only warms up. */
async function play(round: number, chosen: readonly string[], day: Day, all: readonly Servers[]): Promise<void> {
  for (const servers of inTurn(round, all)) {
    const { kind } = servers.subject;
    const own = chosen.filter((name) => kind === 'corral' || events[name].isCorralOnly !== true);
    if (own.length === 0) continue;
    for (const [at, result] of (await playRound(own, day, servers)).entries()) {
      const { p50, p99, p999, max, ms, lostSessions, stealCores } = result;
      console.error(
        `round ${round}, ${kind}, ${own[at]}: p50 ${p50}, p99 ${p99}, p99.9 ${p999}, max ${max} ms; lasted ${ms} ms, ${lostSessions} sessions lost, steal ${stealCores} cores`,
      );
      if (round > 0) results.add(`${kind} ${own[at]}`, result);
    }
  }
}

async function measure(all: readonly Servers[]): Promise<Day> {
  let sustained = 0;
  for (const servers of all) sustained = await prepare(servers);
  const day = { sizes, seconds, perSecond: Math.ceil(Number(options.rate) || sustained / 3) };
  console.error(`${day.perSecond} requests a second`);
  // The synchronizations come last, because they leave a cold follower.
  for (const chosen of [names.filter((name) => name !== 'sync'), names.filter((name) => name === 'sync')])
    for (let round = 0; round <= Number(options.rounds); round++) await play(round, chosen, day, all);
  return day;
}

checkOpenFiles(2 * sizes.sessions);
const warnings = (await machineWarnings()).map((warning) => `**warning:** ${warning}`);
for (const warning of warnings) console.error(warning);
const facts = [...(await machineFacts(kinds)), ...warnings];
const subjects = kinds.map((kind) => ({ kind, size: 3, tls, checkout: undefined, settings }));
const { perSecond } = await withAll(subjects, measure);
const noisy = [...results.values()].flat().filter(({ stealCores }) => stealCores > quietCoresMax).length;
if (noisy > 0) facts.push(`**warning:** in ${noisy} windows, the hypervisor withheld over ${quietCoresMax} cores`);
const stored = { facts, perSecond, results: Object.fromEntries(results) };
console.log(renderDay(stored));
if (process.argv.slice(2).every((arg) => arg === '--tls')) publishDay(stored, tls);
if (missesOf(stored).length > 0) process.exitCode = 1;
