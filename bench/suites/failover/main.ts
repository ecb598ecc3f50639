// npm run bench -- failover: what clients go through when one member of an ensemble fails. It needs root or user
// namespaces. A run without options takes about half an hour. One with all servers and faults replaces the published
// figures. It exits with 1 if this build of Corral misses a target, or if a trial was not measured.
//
//   --servers LIST   of corral, apache, etcd and before (corral,apache,etcd)
//   --before DIR     adds the Corral of another built checkout; the clients are still those of this one
//   --faults LIST    names or parts of them, such as leader-dark or cut-off (all). A leader or a follower is killed, dark,
//                    frozen, cut-off or slow
//   --rounds N       for the loss of Corral's leader; all other trials have one or two (20)
//   --voters LIST    sizes after the first only lose their leader (3,5)
//   --together N     ensembles that run side by side (6)

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isInstalled } from '../../../tests/harness/install.ts';
import { store } from '../../../tests/harness/places.ts';
import { buildSlowDisk } from '../../../tests/harness/slow-disk.ts';
import { optionsOf } from '../common/options.ts';
import { benchmarkPage, storeResults, writeFigures } from '../common/page.ts';
import { scratchDir } from '../common/scratch.ts';
import { buildEtcd } from '../compare/etcd.ts';
import { machineFacts, machineWarnings } from '../compare/machine.ts';
import { apacheOptions } from '../compare/servers.ts';
import type { ServerKind } from '../compare/servers.ts';
import { faults } from './faults.ts';
import { writeHeadlines } from './headline.ts';
import { render, serverKinds } from './report.ts';
import { lanesOf, trialsOf } from './schedule.ts';
import { SideBySide } from './side-by-side.ts';
import { missedTargets } from './targets.ts';

const defaults = { servers: 'corral,apache,etcd', before: '', faults: '', rounds: 20, voters: '3,5', together: 6 };
const options = optionsOf(import.meta.url, defaults);
/** Beyond these, the ensembles or other processes have probably delayed each other. */
const [stallMsMax, busyShareMax] = [250, 0.6];

function refuse(reason: string): never {
  console.error(`${reason}\nnpm run bench -- failover --help lists the options.`);
  process.exit(2);
}

function chosenKinds(): ServerKind[] {
  const names = [...options.servers.split(','), ...(options.before === '' ? [] : ['before'])];
  for (const name of names)
    if (!serverKinds.some((kind) => kind === name)) refuse(`--servers ${name}: expected ${serverKinds.join(', ')}`);
  if (names.includes('before') && (options.before === '' || !existsSync(join(options.before, 'packages/server/dist'))))
    refuse(`--before ${options.before}: expected the directory of a built checkout`);
  return serverKinds.filter((kind) => names.includes(kind));
}

function chosenFaults(): string[] {
  const known = Object.keys(faults);
  const chosen = options.faults.split(',').flatMap((part) => {
    const matches = known.includes(part) ? [part] : known.filter((name) => name.includes(part));
    return matches.length > 0 ? matches : refuse(`--faults ${part}: expected one of ${known.join(', ')}`);
  });
  return known.filter((name) => chosen.includes(name));
}

/** Nothing can be downloaded inside the namespaces. */
async function install(kinds: readonly ServerKind[], names: readonly string[]): Promise<void> {
  const need = (tool: string, purpose: string): void => {
    if (!isInstalled(tool)) refuse(`${tool} is not installed, and is needed for ${purpose}`);
  };
  const slowsDisk = names.some((name) => faults[name].slowsDisk);
  if (kinds.includes('apache')) {
    for (const tool of ['java', 'mvn']) need(tool, 'Apache');
    await apacheOptions();
  }
  if (kinds.includes('etcd')) {
    need('go', 'etcd');
    if (slowsDisk) need('strace', "etcd's slow disk");
    console.error('building etcd; the first time takes minutes');
    await buildEtcd();
  }
  if (slowsDisk && kinds.some((kind) => kind !== 'etcd')) {
    need('cc', 'the slow disk');
    await buildSlowDisk();
  }
}

function wholeNumber(name: string, value: number, least: number): number {
  return Number.isInteger(value) && value >= least ? value : refuse(`--${name}: expected a whole number from ${least}`);
}

const [kinds, names] = [chosenKinds(), chosenFaults()];
const [rounds, together] = [wholeNumber('rounds', options.rounds, 1), wholeNumber('together', options.together, 1)];
const sizes = new Set(options.voters.split(',').map((size) => wholeNumber('voters', Number(size), 3)));
await install(kinds, names);
const warnings = await machineWarnings();
for (const warning of warnings) console.error(`warning: ${warning}`);

// A worker that is killed cannot remove its data.
const common = { tls: false, settings: [], parentDir: scratchDir(store) };
const subjects = [...sizes].flatMap((size) =>
  kinds.map((kind) => ({ ...common, kind, size, checkout: kind === 'before' ? resolve(options.before) : undefined })),
);
const trials = trialsOf(subjects, names, rounds);
console.error(`${trials.length} trials`);
const ensembles = new SideBySide();
// Every ensemble of a step waits for the longest trial.
for (const isBrief of [true, false]) {
  const alike = trials.filter((trial) => trial.isBrief === isBrief);
  // Each subject has a lane of its own, so there may be more lanes than room.
  const lanes = lanesOf(alike, together);
  while (lanes.length > 0) await ensembles.run(lanes.splice(0, together));
}
const { runs, busyShares } = ensembles;

if (runs.length < trials.length) warnings.push(`${trials.length - runs.length} trials were not measured`);
const stallMs = Math.round(Math.max(...runs.map((run) => run.stallMs)));
if (stallMs > stallMsMax) warnings.push(`the clients stood still for up to ${stallMs} ms: lower --together`);
const busyShare = Math.max(...busyShares);
if (busyShare > busyShareMax)
  warnings.push(`the machine was up to ${Math.round(100 * busyShare)} % busy during the faults: lower --together`);
const facts = [
  ...(await machineFacts(kinds)),
  `\`${['npm run bench -- failover', ...process.argv.slice(2)].join(' ')}\``,
  ...warnings.map((warning) => `**warning:** ${warning}`),
];
const figures = `${render(runs)}\n\n${facts.join('; ')}.`;
console.log(figures);
const missed = missedTargets(runs);
for (const miss of missed) console.error(`missed: ${miss}`);
if (missed.length > 0 || runs.length < trials.length) process.exitCode = 1;
if (options.servers === defaults.servers && options.faults === '' && options.before === '') {
  writeFigures(benchmarkPage, 'failover', figures);
  storeResults('failover', { facts, runs });
  await writeHeadlines(runs);
}
