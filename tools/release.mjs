// npm run release: the npm packages, from the change notes to a registry. Only --publish sends anything to another machine.

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { nextRelease, readNotes } from './release/notes.mjs';
import { pack } from './release/pack.mjs';
import { root } from './release/packages.mjs';
import { filesAt } from './release/version.mjs';

const help = `npm run release -- MODE [OPTIONS]

  --pack      makes the tarballs of the current version
  --dry-run   makes the changelog and the tarballs of the next version, and tests them with a local registry
  --write     writes the next version and its changelog into the repository, and deletes the notes in changes/
  --publish   packs the current version, tests it like --dry-run, and publishes it

  --out FOLDER       for the tarballs (dist/npm)
  --version X.Y.Z    a higher version than the notes need
  --repository URL   the https address of the sources (the field "repository" of package.json)
  --registry URL     where --publish sends the packages; it has no default
  --provenance       lets npm attest where the packages were built; this works only in a CI that npm supports`;

const flag = /** @type {const} */ ({ type: 'boolean' });
const text = /** @type {const} */ ({ type: 'string' });
/** @param {string} path */
const read = (path) => readFileSync(join(root, path), 'utf8');
const workspace = JSON.parse(read('package.json'));

/** @typedef {{ out?: string, version?: string, repository?: string, registry?: string, provenance?: boolean }} Options */

/** @param {Options} options */
function plan({ version: wanted }) {
  const notes = readNotes(join(root, 'changes'));
  const day = new Date().toISOString().slice(0, 10);
  const next = nextRelease({ changelog: read('CHANGELOG.md'), notes, current: workspace.version, wanted, day });
  if (next === undefined && wanted !== undefined) throw new Error('changes/ has no notes, so there is no next version');
  return next && { ...next, notes, files: filesAt(root, next.version) };
}

/** Rejects credentials in the URL, which would be published. @param {Options} options */
function repositoryOf({ repository = workspace.repository }) {
  if (repository !== undefined && !/^https:\/\/[\w.:-]+(\/[\w.~-]+)+\/?$/.test(repository))
    throw new Error('the repository is an address such as https://example.org/owner/corral, without a login');
  return repository?.replace(/(\.git)?\/?$/, '');
}

/** @param {Options} options */
const folderOf = ({ out }) => (out === undefined ? join(root, 'dist', 'npm') : resolve(out));

/** @param {string} command @param {string[]} args */
const succeeds = (command, ...args) => spawnSync(command, args, { cwd: root, stdio: 'inherit' }).status === 0;

/** @param {Options} options @param {string} version */
async function packAndTry(options, version) {
  const tarballs = await pack({ version, repository: repositoryOf(options) }, folderOf(options));
  const tests = ['tarballs.test.ts', 'registry.full.test.ts'].map((name) => `tests/packaging/npm/${name}`);
  Object.assign(process.env, { TIER: 'full', TARBALLS: folderOf(options), TARBALLS_VERSION: version });
  if (!succeeds(process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--project', 'npm', ...tests))
    throw new Error('the packages failed the install test; nothing was published');
  return tarballs;
}

/** @param {Options} options */
async function packOnly(options) {
  await pack({ version: workspace.version, repository: repositoryOf(options) }, folderOf(options));
}

/** @param {Options} options */
async function dryRun(options) {
  const { version = workspace.version, changelog = read('CHANGELOG.md'), notes = [] } = plan(options) ?? {};
  console.log(`Version ${version}; change notes: ${notes.length}`);
  const preview = join(folderOf(options), 'CHANGELOG.md');
  if (preview === join(root, 'CHANGELOG.md'))
    throw new Error('a dry run leaves CHANGELOG.md alone: choose another --out');
  await packAndTry(options, version);
  writeFileSync(preview, changelog);
  console.log(`The changelog would be ${preview}. Nothing was published, and the sources are unchanged.`);
  if (repositoryOf(options) === undefined)
    console.log('The packages name no repository; --publish needs --repository.');
}

/** @param {Options} options */
async function write(options) {
  const next = plan(options);
  if (next === undefined) throw new Error('changes/ has no notes, so there is no next version');
  for (const [path, text] of next.files.set('CHANGELOG.md', next.changelog)) writeFileSync(join(root, path), text);
  for (const { path } of next.notes) rmSync(path);
  console.log(`Version ${next.version} is written. Review and commit it, tag it v${next.version}, then use --publish.`);
}

/** @param {Options} options */
async function publish(options) {
  const { registry = '', provenance } = options;
  /** @param {string[]} args */
  const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n');
  if (!/^(https:\/\/\S+|http:\/\/(127\.0\.0\.1|localhost)(:\d+)?(\/\S*)?)$/.test(registry))
    throw new Error('--publish needs --registry with an https address, or an http address of this machine');
  if (repositoryOf(options) === undefined) throw new Error('--publish needs --repository, for links and provenance');
  if (plan(options) !== undefined) throw new Error('some changes have no version yet: use --write first');
  if (git('status', '--porcelain')[0] !== '') throw new Error('commit your changes first');
  if (!git('tag', '--points-at', 'HEAD').includes(`v${workspace.version}`))
    throw new Error(`this commit needs the tag v${workspace.version}, which the READMEs link to`);
  const tarballs = await packAndTry(options, workspace.version);
  // A scoped registry in .npmrc would override --registry.
  const args = [`--registry=${registry}`, `--@corral:registry=${registry}`, ...(provenance ? ['--provenance'] : [])];
  for (const [at, tarball] of tarballs.entries())
    if (!succeeds('npm', 'publish', tarball, ...args))
      throw new Error(
        `these are not published; send each with npm publish ${args.join(' ')}:\n${tarballs.slice(at).join('\n')}`,
      );
}

/** Each mode with the options that it takes. */
const modes = [
  { name: 'pack', run: packOnly, takes: ['out', 'repository'] },
  { name: 'dry-run', run: dryRun, takes: ['out', 'repository', 'version'] },
  { name: 'write', run: write, takes: ['version'] },
  { name: 'publish', run: publish, takes: ['out', 'repository', 'registry', 'provenance'] },
];

try {
  const switches = { help: flag, provenance: flag, ...Object.fromEntries(modes.map(({ name }) => [name, flag])) };
  const { values } = parseArgs({
    options: { ...switches, out: text, version: text, repository: text, registry: text },
  });
  // Without the two dashes npm keeps this option for itself, and `--publish` must not go ahead then.
  if (process.env['npm_config_dry_run'] === 'true')
    throw new Error('write npm run release -- --dry-run, with both dashes');
  const mode = modes.find(({ name }) => Object.hasOwn(values, name));
  const stray = Object.keys(values).find((name) => name !== mode?.name && !mode?.takes.includes(name));
  if (values.help) console.log(help);
  else if (mode === undefined) throw new Error(`choose a mode\n\n${help}`);
  else if (stray !== undefined) throw new Error(`--${stray} cannot be combined with --${mode.name}`);
  else await mode.run(values);
} catch (error) {
  console.error(`release: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
