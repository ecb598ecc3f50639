// Implements `.ci/run`. A failed part does not stop the others.

import { spawn, spawnSync } from 'node:child_process';
import { createHash, randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { parts, partsOf } from '../tests/tiers.mjs';
import { failure, readResult, summaryOf, writeResult } from './test/results.mjs';

const args = process.argv.slice(2);
const tier = args.includes('full') ? 'full' : 'ci';
const named = args.filter((arg) => !['full', '--resume', '--list'].includes(arg));
const unknown = named.find((name) => !partsOf(tier).includes(name));
if (unknown !== undefined) {
  if (unknown !== '--help') console.error(`tier ${tier} has no part named ${unknown}`);
  console.error(`usage: .ci/run [full] [--resume] [--list] [PART...]
  full      every part at full size, with a new seed, on the Node that the executable ships
  --resume  skips the parts that have passed with these files
  --list    prints the parts as JSON
parts: ${partsOf('ci').join(' ')}
only in full: ${Object.keys(parts)
    .filter((name) => parts[name].tier === 'full')
    .join(' ')}
Most parts need root on Debian; see tests/README.md.`);
  process.exit(unknown === '--help' ? 0 : 2);
}
const chosen = partsOf(tier).filter((name) => named.length === 0 || named.includes(name));
if (args.includes('--list')) {
  console.log(JSON.stringify(chosen));
  process.exit(0);
}

/** @param {string} script */
const outputOf = (script) => spawnSync(script, { shell: true, encoding: 'utf8', maxBuffer: Infinity }).stdout;
const commit = outputOf('git rev-parse HEAD');
// A saved result is valid only for the same working tree.
const changes = outputOf('git diff HEAD; git ls-files -o --exclude-standard | git hash-object --stdin-paths');
const dir = resolve(
  '.interop/results',
  createHash('sha1')
    .update(tier + commit + changes)
    .digest('hex'),
);
const seed = process.env.SEED ?? (tier === 'ci' && commit ? parseInt(commit.slice(0, 7), 16) : randomInt(2 ** 28));
/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env, TIER: tier, SEED: `${seed}` };

/** @param {string} name */
const hasPassed = (name) => readResult(dir, name).failures.length === 0;
const open = chosen.filter((name) => !(args.includes('--resume') && hasPassed(name)));
for (const name of open) rmSync(join(dir, name), { force: true });
console.log(`tier ${tier}, SEED=${seed}, parts: ${open.join(' ')}`);

if (await run(['npm', 'run', 'build'])) {
  if (tier === 'full') await useShippedNode();
  await runProjects(open.filter((name) => parts[name].tier === 'quick'));
  const rest = open.filter((name) => parts[name].tier !== 'quick');
  for (const alone of [undefined, true]) {
    const group = rest.filter((name) => parts[name].alone === alone);
    await Promise.all([
      runSeparately(group),
      runProjects(group.filter((name) => parts[name].dirs && !parts[name].offline)),
    ]);
  }
}

console.log(`\ntier ${tier}, SEED=${seed}, ${Math.round(process.uptime())} s`);
for (const name of chosen)
  console.log(`  ${name}: ${hasPassed(name) ? 'ok' : 'FAILED'}${open.includes(name) ? '' : ' (earlier run)'}`);
console.log(summaryOf(chosen.map((name) => readResult(dir, name))));
process.exitCode = chosen.every(hasPassed) ? 0 : 1;

async function useShippedNode() {
  const build = new URL('../dist/programs/tests/packaging/one-file/build.js', import.meta.url);
  const { releaseOfNode } = await import(build.href);
  env.PATH = dirname(await releaseOfNode()) + delimiter + env.PATH;
  await run(['node', '--print', '"Node " + process.versions.node']);
}

/** @param {string[]} names */
async function runProjects(names) {
  if (names.length === 0) return;
  const selection = names.join() === partsOf('quick').join() ? [] : names.map((name) => `--project=${name}`);
  // Only the quick tier goes through npm: a second build must not run beside the tests.
  const command = selection.length === 0 ? ['npm', 'test'] : ['node', 'tools/test.mjs', ...selection];
  if ((await run(command, dir)) || !names.every(hasPassed)) return;
  for (const name of names) writeResult(dir, name, failure(`${name}: vitest failed outside the tests`));
}

/** The parts that cannot share a vitest process. @param {string[]} names */
async function runSeparately(names) {
  for (const name of names) {
    const { command, offline } = parts[name];
    if (offline) await runProjects([name]);
    if (command) writeResult(dir, name, (await run(command)) ? { passed: 1, skipped: 0, failures: [] } : failure(name));
  }
}

/** @param {string[]} command @returns {Promise<boolean>} */
function run([program, ...words], results = '') {
  const child = spawn(program, words, {
    env: { ...env, TEST_RESULTS: results },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  return new Promise((done) => child.on('error', console.error).on('close', (code) => done(code === 0)));
}
