// npm run bench -- wide: every command and HTTP route that reads or changes many nodes, and every recipe. Each runs on a small
// input, on one a hundred times larger, and on the small one over a slow link. A gap is a cost divided by its floor: the raw
// requests that the job needs, and the start of a process. Exits with 1 if a row fails, has a gap above 3, or takes 500 MB.
//
//   --only REGEX     the rows whose names match
//   --inputs LIST    (link,small,large)
//   --scale N        multiplies the sizes (1)
//   --ms N           the round trip of the link (20)
//   --limit N        the seconds after which a run counts as failed (90)
//   --peers no       without zkCli, kazoo and Curator
//   --before DIR     also measure the server, commands and libraries of another built checkout

import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { truthy } from '../../../tests/harness/checks.ts';
import { aptInstall, isInstalled } from '../../../tests/harness/install.ts';
import { root } from '../../../tests/harness/places.ts';
import { optionsOf } from '../common/options.ts';
import { processor } from '../common/page.ts';
import { median } from '../common/samples.ts';
import { number } from '../common/table.ts';
import { floorRowName, floorRows, kindsOf, requestsOf, roundTripsOf, secondsFor } from './floor.ts';
import { Bench, peersOf, stopSpares } from './measure.ts';
import type { Peer, Trial } from './measure.ts';
import {
  beforeTable,
  failuresOf,
  gapTable,
  inputNames,
  missesTarget,
  peerTable,
  secondsOf,
  worstGap,
} from './report.ts';
import type { Measured, Outcome, Outcomes, Result } from './report.ts';
import type { Row } from './row.ts';
import { rows } from './rows.ts';

const options = optionsOf(import.meta.url, {
  only: '',
  inputs: inputNames.join(),
  scale: 1,
  ms: 20,
  limit: 90,
  peers: 'yes',
  before: '',
});
const inputs = options.inputs.split(',');
const chosen = Object.entries(rows).filter(([name]) => new RegExp(options.only).test(name));
truthy(chosen.length > 0, `--only ${options.only} matches none of: ${Object.keys(rows).join('; ')}`);
truthy(
  inputs.every((input) => inputNames.some((known) => known === input)),
  `--inputs takes some of ${inputNames.join()}`,
);
truthy(
  [options.scale, options.ms, options.limit].every((value) => value > 0),
  '--scale, --ms and --limit must be positive',
);

function trialOf({ small }: Row, input: keyof Outcomes): Trial {
  const size = Math.ceil(small * options.scale * (input === 'large' ? 100 : 1));
  return { size, linkMs: input === 'link' ? options.ms : 0 };
}

const starting: Row = { small: 1, needs: () => ({}), command: () => 'stat /' };
const costs = new Map<string, number>();

/** The CPU seconds with this checkout. */
async function costOf(name: string, row: Row, size: number): Promise<number> {
  const measure = async (bench: Bench): Promise<number> => {
    const samples: number[] = [];
    while (samples.length < (row === starting ? 5 : 1))
      samples.push(secondsOf(await bench.measure(name, row, { size, linkMs: 0 })));
    return median(samples);
  };
  const key = `${name} ${size}`;
  if (!costs.has(key)) costs.set(key, await Bench.with(root, options.limit, measure));
  return costs.get(key)!;
}

async function floorOf(row: Row, size: number): Promise<Measured['floor']> {
  const needs = row.needs(size);
  let seconds = await costOf('start', starting, 1);
  for (const kind of kindsOf(needs)) {
    const name = floorRowName(kind, row.hasLargeValues);
    seconds += await secondsFor(floorRows[name], needs[kind]!, (count) => costOf(name, floorRows[name], count));
  }
  return { seconds, requests: requestsOf(needs), roundTrips: roundTripsOf(needs) };
}

async function outcomeOf(bench: Bench, name: string, row: Row, trial: Trial): Promise<Outcome> {
  const floor = await floorOf(row, trial.size);
  const untimedSeconds = 'command' in row ? 0 : await costOf('start', starting, 1);
  return await bench.measure(name, row, trial).then(
    (cost) => ({ ...cost, untimedSeconds, floor }),
    (error: unknown) => (error as Error).message,
  );
}

const outcomesOf = (checkout: string, name: string, row: Row): Promise<Outcomes> =>
  Bench.with(checkout, options.limit, async (bench) => {
    const outcomes: Outcomes = {};
    for (const input of inputNames)
      if (inputs.includes(input)) outcomes[input] = await outcomeOf(bench, name, row, trialOf(row, input));
    return outcomes;
  });

async function resultOf(name: string, row: Row): Promise<Result> {
  const now = await outcomesOf(root, name, row);
  const before = options.before === '' ? undefined : await outcomesOf(resolve(options.before), name, row);
  const peers: [Peer, Outcome][] = [];
  for (const peer of options.peers === 'no' || !inputs.includes('large') ? [] : peersOf(row)) {
    const trial = { ...trialOf(row, 'large'), peer };
    peers.push([peer, await Bench.with(root, options.limit, (bench) => outcomeOf(bench, name, row, trial))]);
  }
  return { name, now, before, peers };
}

if (!isInstalled('time')) await aptInstall(['time']);
const results: Result[] = [];
for (const [name, row] of chosen) {
  const result = await resultOf(name, row);
  results.push(result);
  const state = failuresOf(result.now).at(0) ?? `gap ${number(worstGap(result.now))}`;
  console.error(`${results.length} of ${chosen.length}, after ${Math.round(process.uptime())} s: ${name}: ${state}`);
}
await stopSpares();

const failures = results.flatMap(({ name, now }) => failuresOf(now).map((cause) => `${name} failed: ${cause}`));
const earlierFailures = results.flatMap(({ name, before = {} }) =>
  failuresOf(before).map((cause) => `${name} failed before: ${cause}`),
);
const missed = results.filter(missesTarget);
const sections = [
  `Node ${process.versions.node}, ${availableParallelism()} cores (${processor}), a link of ${options.ms} ms`,
  gapTable(results),
  ...(options.before === '' ? [] : [beforeTable(results), ...earlierFailures]),
  ...(results.some(({ peers }) => peers.length > 0) ? [peerTable(results)] : []),
  ...(failures.length === 0 ? ['every row ran'] : failures),
  `${missed.length} of ${results.length} rows miss their target`,
];
console.log(sections.join('\n\n'));
if (missed.length > 0) process.exitCode = 1;
