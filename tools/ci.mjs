// Implements `.ci/run`. A failed part does not stop the others.

import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parts, partsOf } from '../tests/tiers.mjs';
import { hashOfInputs, readCheckout } from './test/inputs.mjs';
import { failure, readResult, summaryOf, writeResult } from './test/results.mjs';

const minutesMax = Number(process.env.PART_MINUTES ?? 45);

// The parts have process groups of their own, which the exit handlers stop.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(130));

const args = process.argv.slice(2);
const tier = args.includes('full') ? 'full' : 'ci';
const named = args.filter((arg) => !['full', '--resume', '--list', '--exact'].includes(arg));
const unknown = named.find((name) => !Object.hasOwn(parts, name));
if (unknown !== undefined) {
  if (unknown !== '--help') console.error(`there is no part named ${unknown}`);
  console.error(`usage: .ci/run [full] [--resume] [--list] [--exact] [PART...]
  full      every part at full size, one after the other, with a new seed
  --resume  skips the parts that have passed with their present files; the others keep their seed
  --list    prints the parts as JSON
  --exact   PART does not select the parts named PART-*
parts: ${partsOf('ci').join(' ')}
only in full: ${Object.keys(parts)
    .filter((name) => parts[name].tier === 'full')
    .join(' ')}
Most parts need root on Debian; see tests/README.md.`);
  process.exit(unknown === '--help' ? 0 : 2);
}
/** @param {string} name */
const isImplied = (name) => named.length === 0 || (!args.includes('--exact') && named.includes(name.split('-')[0]));
const chosen = Object.keys(parts).filter(
  (name) => named.includes(name) || (partsOf(tier).includes(name) && isImplied(name)),
);
if (args.includes('--list')) {
  console.log(JSON.stringify(chosen));
  process.exit(0);
}

const dir = resolve('.interop/results', tier);
const files = readCheckout();
const resumes = args.includes('--resume');
if (resumes && files.size === 0) {
  console.error('--resume needs a git checkout, to tell which files have changed');
  process.exit(2);
}
const newSeed = `${tier === 'ci' ? 1 : randomInt(2 ** 28)}`;
/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env, TIER: tier };
/** @type {Record<string, string>} */
const seeds = {};
/** @type {Record<string, number>} */
const seconds = {};

/** @param {string} name */
const hasPassed = (name) => readResult(dir, name).failures.length === 0;
const open = chosen.filter(begin);
console.log(`tier ${tier}, parts: ${open.join(' ')}`);
if (open.length > 0 && (await run(['npm', 'run', 'build']))) await (tier === 'full' ? runInTurn() : runTogether());

console.log(`\ntier ${tier}, ${Math.round(process.uptime())} s`);
for (const name of chosen) {
  const time = name in seconds ? `, ${seconds[name]} s` : open.includes(name) ? '' : ' (earlier run)';
  console.log(`  ${name}: ${hasPassed(name) ? 'ok' : 'FAILED'}, SEED=${seeds[name]}${time}`);
}
console.log(summaryOf(chosen.map((name) => readResult(dir, name))));
process.exitCode = chosen.every(hasPassed) ? 0 : 1;

/** Chooses the seed of a part and discards its result, or returns false if that still holds. @param {string} name */
function begin(name) {
  const file = join(dir, `${name}.inputs`);
  const before = resumes && existsSync(file) ? readFileSync(file, 'utf8') : undefined;
  // A new seed would hide the failure that is being fixed.
  seeds[name] = env.SEED ?? (tier === 'full' ? before?.split(' ')[0] : undefined) ?? newSeed;
  const inputs = [seeds[name], hashOfInputs(name, files)].join(' ');
  if (inputs === before && hasPassed(name)) return false;
  mkdirSync(dir, { recursive: true });
  rmSync(join(dir, name), { force: true });
  writeFileSync(file, inputs);
  return true;
}

/** Each part has a process of its own, so that a crash or a hang costs no other. */
async function runInTurn() {
  await useShippedNode();
  for (const name of open) await runParts([name]);
}

async function runTogether() {
  const quick = open.filter((name) => parts[name].tier === 'quick');
  const rest = open.filter((name) => !quick.includes(name));
  // The quick tier has started with the present PATH before the download changes it.
  await Promise.all([runParts(quick), rest.length > 0 && useShippedNode()]);
  const beside = rest.filter((name) => !parts[name].alone);
  const commands = beside.filter((name) => parts[name].command).map((name) => [name]);
  await Promise.all([...commands, beside.filter((name) => parts[name].paths)].map(runParts));
  for (const name of rest) if (parts[name].alone) await runParts([name]);
}

async function useShippedNode() {
  const build = pathToFileURL('dist/programs/tests/packaging/one-file/build.js');
  const { releaseOfNode } = await import(build.href);
  env.PATH = dirname(await releaseOfNode()) + delimiter + env.PATH;
  await run(['node', '--print', '"Node " + process.versions.node']);
}

/** Runs one command, or projects in one vitest process. @param {string[]} names */
async function runParts(names) {
  if (names.length === 0) return;
  const [{ command }, began, SEED] = [parts[names[0]], process.uptime(), seeds[names[0]]];
  console.log(`\n${names.join(' ')}: SEED=${SEED}`);
  // Only the quick tier goes through npm: a second build must not run beside the tests.
  const isQuick = names.join() === partsOf('quick').join();
  const vitest = isQuick ? ['npm', 'test'] : ['node', 'tools/test.mjs', ...names.map((name) => `--project=${name}`)];
  const succeeded = await run(command ?? vitest, { SEED, TEST_RESULTS: command ? '' : dir });
  const took = process.uptime() - began;
  if (names.length === 1) seconds[names[0]] = Math.round(took);
  /** @param {string} why */
  const fail = (why) => names.forEach((name) => writeResult(dir, name, failure(`${name}: ${why}`)));
  if (took >= 60 * minutesMax) fail(`stopped at the limit of ${minutesMax} minutes`);
  else if (command && succeeded) writeResult(dir, names[0], { passed: 1, skipped: 0, failures: [] });
  else if (command) fail('its command failed');
  else if (!succeeded && names.every(hasPassed)) fail('vitest failed outside the tests');
}

/** @param {string[]} command @param {NodeJS.ProcessEnv} [more] @returns {Promise<boolean>} */
function run(command, more) {
  // `timeout` signals the whole process group, in which vitest's workers then stop their servers.
  const child = spawn('timeout', ['--kill-after=1m', `${minutesMax}m`, ...command], {
    env: { ...env, ...more },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const stop = () => child.kill();
  process.once('exit', stop);
  child.on('error', console.error).on('close', () => process.off('exit', stop));
  return new Promise((done) => child.on('close', (code) => done(code === 0)));
}
