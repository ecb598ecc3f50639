// npm run interleave: runs the client and the recipes under seeded events, and exits with 1 if a rule is broken.
//
//   --runs 3000       size of the campaign
//   --seed N          first seed; a fresh one by default
//   --scenario NAME   only this scenario, or a group such as `queue`; can be repeated
//   --race TITLE      only this race, without events
//   --jobs 1          threads
//   --mutant FILE     with the defect of this patch; stops at the first failure
//   --trace           plays only the first seed, and prints the run that fails, or else the last one

import { randomInt } from 'node:crypto';
import { basename, dirname, resolve } from 'node:path';
import { readOptions } from '../harness/options.ts';
import { Explorer, replayCommand } from './campaign.ts';
import type { Task } from './campaign.ts';
import { scenarios } from './scenarios/all.ts';

const all = Object.keys(scenarios);
const named = (wanted: string): string[] => all.filter((name) => name === wanted || name.startsWith(`${wanted}.`));

const hasRace = (name: string, race?: string): boolean => race === undefined || race in (scenarios[name].races ?? {});

const values = readOptions(
  import.meta.url,
  {
    runs: { type: 'string', default: '3000' },
    seed: { type: 'string', default: `${randomInt(1e9)}` },
    scenario: { type: 'string', multiple: true, default: all },
    race: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    mutant: { type: 'string' },
    trace: { type: 'boolean', default: false },
  },
  (given) => {
    const unknown = given.scenario.find((wanted) => named(wanted).length === 0);
    if (unknown !== undefined) throw new Error(`--scenario ${unknown}: expected one of ${all.join(', ')}`);
    if (!given.scenario.flatMap(named).some((name) => hasRace(name, given.race)))
      throw new Error(`--race ${given.race}: these scenarios have no such race`);
    if (Number(given.runs) < 1 || Number(given.jobs) < 1) throw new Error('--runs and --jobs must be at least 1');
  },
);

const brokenRules = new Set<string>();
const waiting = tasks();
let runs = 0;
let failures = 0;

console.log(`seeds from ${values.seed}`);
await Promise.all(Array.from({ length: Number(values.jobs) }, work));
const { user, system } = process.cpuUsage();
console.log(`${runs} runs in ${Math.round((user + system) / 1e6)} s of CPU time; ${failures} failed`);
process.exitCode = failures === 0 ? 0 : 1;

function* tasks(): Generator<Task, void> {
  for (let seed = Number(values.seed); ; seed++) {
    for (const scenario of values.scenario.flatMap(named)) {
      if (values.mutant !== undefined && failures > 0) return;
      if (hasRace(scenario, values.race)) yield { scenario, race: values.race, seed };
    }
    if (values.trace || runs >= Number(values.runs)) return;
  }
}

async function work(): Promise<void> {
  const { mutant } = values;
  await using explorer =
    mutant === undefined ? new Explorer() : new Explorer(basename(mutant, '.patch'), resolve(dirname(mutant)));
  for (const task of waiting) {
    const explored = await explorer.explore(task);
    runs += explored.runs;
    if (values.trace) console.log(explored.trace.join('\n'));
    if (explored.broken === undefined) continue;
    failures++;
    const rule = `${task.scenario} breaks "${explored.broken}"`;
    if (brokenRules.has(rule)) continue;
    brokenRules.add(rule);
    console.log(`${rule} after ${explored.events.join(', ') || 'no event'}\n  ${replayCommand(task)}`);
  }
}
