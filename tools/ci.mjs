// Implements `.ci/run`. A failed part does not stop the others.

import { spawn, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { commands, laneOf, parts, partsOf } from '../tests/tiers.mjs';
import { readArguments, refuse } from './test/arguments.mjs';
import { hashOfInputs, readCheckout } from './test/inputs.mjs';
import * as results from './test/results.mjs';
import { schedule } from './test/schedule.mjs';

// The jobs have process groups of their own, which the exit handlers stop.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(130));

const { command, chosen, minutes, partMinutes, resumes } = readArguments(process.argv.slice(2));
const { env: size, isGate = false, drawsSeed } = commands[command];
const dir = resolve('.interop/results', command);
const files = readCheckout();
if (resumes && files.size === 0) refuse('--resume needs a git checkout, to tell which files have changed');
const commit = spawnSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).stdout?.trim() || 'unknown';

const minutesNow = () => process.uptime() / 60;
const minutesLeft = () => (minutes ?? Infinity) - minutesNow();
/** @param {string} name */
const resultOf = (name) => results.readResult(dir, name);
/** @type {Record<string, string>} */
const seeds = {};
/** @type {Promise<string> | undefined} */
let shippedPath;

const all = await runRound(resumes);
const hasFailed = () => all.some((result) => result.failures.length > 0);
if (minutes !== undefined) {
  while (minutesLeft() > 0 && !hasFailed()) all.push(...(await runRound(false)));
  if (!all.some((result) => result.passed > 0)) all[0].failures.push(`no test file passed in ${minutes} minutes`);
}
console.log(`\n${results.slowestOf(all)}`);
console.log(`\n${command}: commit ${commit}, ${minutesNow().toFixed(1)} minutes`);
console.log(results.summaryOf(all));
process.exitCode = hasFailed() ? 1 : 0;

/** Runs each part once. @param {boolean} keepsResults */
async function runRound(keepsResults) {
  const newSeed = `${drawsSeed ? randomInt(2 ** 28) : 1}`;
  const open = chosen.filter((name) => begin(name, newSeed, keepsResults));
  console.log(`${command}, parts: ${open.join(' ')}`);
  if (open.length === 0 || (await run(['npm', 'run', 'build'], partMinutes))) await schedule(open, isGate, runJob);
  else fail(open, 'the build failed');

  console.log(`\n${results.timesHeader}  parts, as the sum of their files`);
  for (const name of chosen) {
    const { failures, hasEnded, times } = resultOf(name);
    const state = failures.length > 0 ? 'FAILED' : hasEnded ? 'ok' : 'unfinished';
    const when = open.includes(name) ? '' : ' (earlier run)';
    console.log(`${results.columnsOf(times)}  ${name}: ${state}, SEED=${seeds[name]}${when}`);
  }
  return chosen.map(resultOf);
}

/**
 * Chooses the seed of a part and discards its result, or returns false if that still holds.
 * @param {string} name @param {string} newSeed @param {boolean} keepsResult
 */
function begin(name, newSeed, keepsResult) {
  const file = join(dir, `${name}.inputs`);
  const before = keepsResult && existsSync(file) ? readFileSync(file, 'utf8') : undefined;
  // A new seed would hide the failure that is being fixed.
  seeds[name] = process.env.SEED ?? (drawsSeed ? before?.split(' ')[0] : undefined) ?? newSeed;
  const inputs = [seeds[name], hashOfInputs(name, files)].join(' ');
  if (inputs === before && results.hasPassed(resultOf(name))) return false;
  results.writeResult(dir, name, results.noResult());
  writeFileSync(file, inputs);
  return true;
}

/** @param {import('./test/schedule.mjs').Job} names */
async function runJob(names) {
  const [first] = names;
  const isCommand = parts[first].command !== undefined;
  const PATH = isGate && laneOf(first) === 'quick' ? process.env.PATH : await (shippedPath ??= pathWithShippedNode());
  const limit = Math.min(partMinutes, minutesLeft());
  if (limit <= 0) return;

  console.log(`\n${names.join(' ')}: SEED=${seeds[first]}`);
  const began = minutesNow();
  const succeeded = await run(wordsOf(names), limit, { PATH, SEED: seeds[first], TEST_RESULTS: isCommand ? '' : dir });
  const took = minutesNow() - began;
  console.log(`${names.join(' ')}: took ${took.toFixed(1)} minutes`);
  if (isCommand) {
    const times = [{ name: first, seconds: 60 * took }];
    results.writeResult(dir, first, { ...results.noResult(), passed: succeeded ? 1 : 0, hasEnded: succeeded, times });
  }

  // The soak's time is over, which is no fault of the part.
  if (took >= limit && limit < partMinutes) return;
  const unfinished = names.filter((name) => !resultOf(name).hasEnded);
  if (took >= limit) fail(unfinished, `stopped at the limit of ${partMinutes} minutes`);
  else fail(unfinished, isCommand ? 'its command failed' : 'did not run to its end');
  if (!succeeded && names.map(resultOf).every(results.hasPassed)) fail(names, 'vitest failed outside the tests');
}

/** @param {import('./test/schedule.mjs').Job} names */
function wordsOf(names) {
  // Only the quick tier goes through npm: a second build must not run beside the tests.
  if (names.join() === partsOf('quick').join()) return ['npm', 'test'];
  return parts[names[0]].command ?? ['node', 'tools/test.mjs', ...names.map((name) => `--project=${name}`)];
}

/** @param {string[]} names @param {string} why */
function fail(names, why) {
  for (const name of names) {
    const result = resultOf(name);
    result.failures.push(`${name}: ${why}`);
    results.writeResult(dir, name, result);
  }
}

async function pathWithShippedNode() {
  const { releaseOfNode, nodeVersion } = await import(
    pathToFileURL('dist/programs/tests/packaging/one-file/build.js').href
  );
  console.log(`Node ${nodeVersion}`);
  return dirname(await releaseOfNode()) + delimiter + process.env.PATH;
}

/** @param {string[]} words @param {number} minutesMax @param {NodeJS.ProcessEnv} [env] @returns {Promise<boolean>} */
function run(words, minutesMax, env) {
  // `timeout` signals the whole process group, in which vitest's workers then stop their servers.
  const child = spawn('timeout', ['--kill-after=1m', `${minutesMax}m`, ...words], {
    env: { ...process.env, ...size, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const stop = () => child.kill();
  process.once('exit', stop);
  child.on('error', console.error).on('close', () => process.off('exit', stop));
  return new Promise((done) => child.on('close', (code) => done(code === 0)));
}
