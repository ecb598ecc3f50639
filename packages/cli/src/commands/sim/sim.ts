// corral sim: runs one seed or scenario of the deterministic simulator. A seed gives the same run on every machine, so
// any failure found by random testing can be replayed.

import { basename } from 'node:path';
import {
  Player,
  labLimits,
  recordScenario,
  reproduction,
  runScenario,
  runSeed,
  scenarioIn,
  seedLine,
  shrink,
  reportShrunk,
} from '@corral/sim';
import type { SeedOptions } from '@corral/sim';
import { parseCommented } from '@corral/text';
import { InvalidArgumentError, Option } from 'commander';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { extractDefects, patchedSimulator } from './defects.ts';
import type { Simulator } from './defects.ts';
import { diagramPage } from '../../diagram/page.ts';
import { scenarioDiagram, stepsMax } from '../../diagram/scenario.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { playLab } from './lab.ts';
import { examples } from '../../lib/verb.ts';
import { writeAtomically } from '../../lib/atomic-file.ts';

interface SimOptions {
  readonly seed?: number;
  readonly scenario?: string;
  readonly html?: string;
  readonly play?: string | true;
  readonly defect: readonly string[];
  readonly knobs: string;
  readonly only?: string;
  readonly long?: boolean;
  readonly shrink?: boolean;
  readonly verbose?: boolean;
}

const seedOptions = ['seed', 'knobs', 'only', 'long', 'shrink'];
const collect = (name: string, names: readonly string[]): string[] => [...names, name];

const simulatorWith = async (defects: readonly string[]): Promise<Simulator> =>
  defects.length === 0 ? { recordScenario, runScenario, runSeed, shrink } : await patchedSimulator(defects);

export function registerSim(program: Command, context: Context): void {
  const command = program
    .command('sim')
    .summary('simulate an ensemble under faults')
    .description('simulate an ensemble under faults, checking all invariants after every event')
    .option('--seed <number>', 'seed of the random run', parseSeed)
    .addOption(
      new Option(
        '--scenario <file>',
        'play a scenario file, or a link of the explorer, instead of a random run',
      ).conflicts([...seedOptions, 'play']),
    )
    .addOption(
      new Option('--play [boot]', 'control an ensemble step by step: --play "boot A B C D E"').conflicts([
        ...seedOptions,
        'defect',
      ]),
    )
    .option('--html <file>', 'with --scenario: also write an interactive sequence diagram')
    .option('--defect <name>', 'in a Git clone of Corral: apply the patch of a known defect (repeatable)', collect, [])
    .option('--knobs <list>', 'override parameters that the seed picks: voters=5,tickMs=100', '')
    .option('--only <steps>', 'run only these steps of the seed: write1,crash0, or nothing')
    .option('--long', 'simulate a longer run, of up to 200,000 events')
    .option('--shrink', 'reduce a failing run to the steps that it needs to fail')
    .option('--verbose', 'log what every server does')
    .action(async (options: SimOptions) => {
      if (command.optsWithGlobals().output !== 'text') throw new UsageError('sim prints text only; leave out --output');
      const { seed, scenario, html, play: boot } = options;
      if (html !== undefined && scenario === undefined)
        throw new UsageError('--html draws a scenario: add --scenario FILE');
      if (boot !== undefined) await playLab(boot === true ? 'boot A B C' : boot, context);
      else if (scenario !== undefined) await playScenario(scenario, options, context);
      else if (seed !== undefined) await simulate(seed, options, context);
      else throw new UsageError('specify --seed NUMBER, --scenario FILE or --play');
    });
  examples(
    command,
    'sim --seed 42 --verbose',
    'sim --seed 7 --knobs voters=3',
    'sim --seed 7 --shrink',
    'sim --play',
    'sim --scenario packages/sim/scenarios/hand-over.scenario --html hand-over.html',
    "sim --scenario 'scenario=boot+A+B+C;settle;kill+C;elect+B'",
    'sim --scenario packages/sim/scenarios/A13-memory-kept-across-elections.scenario',
  );
  command.addHelpText('after', '\nPrints one line about the run; exit code 1 when an invariant was violated.');
}

const readScenario = async (file: string, context: Context): Promise<string> =>
  parseCommented(file, await context.readFile(file), String, (text) => text.split(/(?:^|\s)#.*/));

/** Prints the transcript. Throws if an expectation of the scenario fails. */
async function playScenario(file: string, { html, defect }: SimOptions, context: Context): Promise<void> {
  const linked = linkedScenario(file);
  const name = linked === undefined ? file : 'the link';
  const { text, defects, violation } = extractDefects(linked ?? (await readScenario(file, context)));
  const sim = await simulatorWith([...defect, ...defects]);
  const recording = html === undefined ? undefined : sim.recordScenario(text, stepsMax);
  const { transcript, trace, failure } = recording ?? sim.runScenario(text);
  const isCaught = violation?.test(failure ?? '') ?? false;
  context.stdout.write(isCaught ? transcript.replace(/^ {4}FAILED:/m, '    caught:') : transcript);
  // Print the trace hash to stderr, so that stdout stays the same after small changes in simulated timing.
  context.stderr.write(`trace hash ${trace}\n`);
  if (recording !== undefined)
    await writeAtomically(
      html!,
      diagramPage((localize) => scenarioDiagram(basename(name), recording, localize)),
    );
  if (isCaught) return;
  if (failure !== undefined) throw new Error(`${name}: ${failure}`);
  if (violation !== undefined) throw new Error(`${name}: expected a violation, but all invariants held`);
}

/** Extracts the scenario from a URL of the simulator's web explorer. Undefined if `link` is a file name. */
function linkedScenario(link: string): string | undefined {
  const scenario = scenarioIn(link);
  if (scenario === undefined && /^(https?|file):/.test(link))
    throw new UsageError('the link has no scenario; copy it from the protocol explorer page, and put it in quotes');
  if (scenario === undefined) return undefined;
  // A scenario from a URL is untrusted, so apply the same size limits as the simulator's web explorer.
  const writes = [...scenario.matchAll(/^ *puts +(\d+)/gm)].reduce((sum, [, count]) => sum + Number(count), 0);
  if (writes > labLimits.moments)
    throw new Error(`the link has ${writes} writes, but a run has at most ${labLimits.moments} events; use a file`);
  const problem = new Player().load(scenario);
  if (problem !== undefined) throw new Error(`cannot load the scenario in the link: ${problem}`);
  return `# A link of the explorer.\n${scenario}`;
}

async function simulate(
  seed: number,
  { knobs, only, long, verbose, defect, ...options }: SimOptions,
  { stdout, stderr }: Context,
): Promise<void> {
  const sim = await simulatorWith(defect);
  const withDefects = (text: string): string =>
    text.replace(/corral sim --seed \d+/g, (command) => [command, ...defect].join(' --defect '));
  const run: SeedOptions = {
    knobs,
    ...(long === true && { tier: 'long' }),
    ...(only !== undefined && { only: only === 'nothing' ? [] : only.split(',') }),
  };
  if (options.shrink === true) {
    const shrunk = sim.shrink(seed, run);
    if (shrunk !== undefined) throw new Error(withDefects(reportShrunk(shrunk)));
    stderr.write(`seed ${seed} violates no invariant, so there is nothing to shrink\n`);
  }
  const note = verbose === true ? { note: (line: string) => stdout.write(`${line}\n`) } : {};
  const report = sim.runSeed(seed, { ...run, ...note });
  stdout.write(`${seedLine(report)}\n`);
  const missing = run.only?.filter((step) => !report.steps.some(({ id }) => id === step)) ?? [];
  if (missing.length > 0) stderr.write(`these steps of --only did not happen in this run: ${missing.join(', ')}\n`);
  if (report.verdict === 'pass') return;
  throw new Error(`${report.message}\nagain: ${withDefects(reproduction(seed, run))}`);
}

function parseSeed(text: string): number {
  if (!/^\d{1,15}$/.test(text))
    throw new InvalidArgumentError('the seed must be a non-negative integer of at most 15 digits');
  return Number(text);
}
