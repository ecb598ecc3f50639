// npm run release: from the change notes to a registry. Only --publish sends anything to another machine.

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { readNames } from './release/names.mjs';
import { nextRelease, readNotes } from './release/notes.mjs';
import { root } from './release/packages.mjs';
import { publishTarballs } from './release/publish.mjs';
import { filesAt } from './release/version.mjs';

const help = `npm run release -- MODE [OPTIONS]

  --pack        makes the tarballs of the current version, in the scope @corral
  --dry-run     makes the changelog and the tarballs of the next version, and tests them with a local registry
  --write       writes the next version and its changelog into the repository, and deletes the notes in changes/
  --artifacts   makes all files of the current version, with the names in release.json, licenses and checksums
  --check       fails unless this commit can be published
  --publish     sends the tarballs of --artifacts to a registry

  --out FOLDER       for the files (dist/npm; dist/release for --artifacts and --publish)
  --native           makes the executable and the Debian package only for this machine
  --version X.Y.Z    a higher version than the notes need
  --repository URL   the https address of the sources (from release.json)
  --registry URL     where --publish sends the packages; it has no default
  --provenance       lets npm attest where the packages were built; this works only in a CI that npm supports`;

const flag = /** @type {const} */ ({ type: 'boolean' });
const text = /** @type {const} */ ({ type: 'string' });
/** @param {string} path */
const read = (path) => readFileSync(join(root, path), 'utf8');
const workspace = JSON.parse(read('package.json'));

/** @typedef {{ out?: string, version?: string, repository?: string, registry?: string, provenance?: boolean, native?: boolean }} Options */

/** @param {Options} options */
function plan({ version: wanted }) {
  const notes = readNotes(join(root, 'changes'));
  const day = new Date().toISOString().slice(0, 10);
  const next = nextRelease({ changelog: read('CHANGELOG.md'), notes, current: workspace.version, wanted, day });
  if (next === undefined && wanted !== undefined) throw new Error('changes/ has no notes, so there is no next version');
  return next && { ...next, notes, files: filesAt(root, next.version) };
}

/** @param {Options} options */
const releaseOf = ({ repository }) => ({ version: workspace.version, ...readNames({ repository }) });

/** @param {Options} options */
const folderOf = ({ out }, name = 'npm') => (out === undefined ? join(root, 'dist', name) : resolve(out));

/** @param {string} command @param {string[]} args */
const succeeds = (command, ...args) => spawnSync(command, args, { cwd: root, stdio: 'inherit' }).status === 0;

/** @param {Options} options @param {string} version */
async function packAndTry(options, version) {
  await packOnly(options, version);
  const tests = ['tarballs.test.ts', 'registry.full.test.ts'].map((name) => `tests/packaging/npm/${name}`);
  Object.assign(process.env, { TIER: 'full', TARBALLS: folderOf(options), TARBALLS_VERSION: version });
  if (!succeeds(process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--project', 'npm', ...tests))
    throw new Error('the packages failed the install test; nothing was published');
}

/** @param {Options} options */
async function packOnly(options, version = workspace.version) {
  const { repository } = releaseOf(options);
  // On demand, because --check and --publish run without installed packages.
  const { pack } = await import('./release/pack.mjs');
  await pack({ version, repository }, folderOf(options));
}

/** @param {Options} options */
async function artifacts(options) {
  const { buildArtifacts } = await import('./release/artifacts.mjs');
  await buildArtifacts(releaseOf(options), folderOf(options, 'release'), options);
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
}

/** @param {Options} options */
async function write(options) {
  const next = plan(options);
  if (next === undefined) throw new Error('changes/ has no notes, so there is no next version');
  for (const [path, text] of next.files.set('CHANGELOG.md', next.changelog)) writeFileSync(join(root, path), text);
  for (const { path } of next.notes) rmSync(path);
  console.log(
    `Version ${next.version} is written. In CHANGELOG.md, begin it with what users gain, and update CHANGELOG.zh-CN.md.`,
  );
  console.log(`Review and commit it, then push the tag v${next.version}.`);
}

/** @param {Options} options */
async function check(options) {
  /** @param {string[]} args */
  const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n');
  const missing = Object.entries(releaseOf(options)).flatMap(([key, name]) => (name === undefined ? [key] : []));
  if (missing.length > 0) throw new Error(`release.json lacks ${missing.join(', ')}; see docs/internals/releasing.md`);
  if (plan(options) !== undefined) throw new Error('some changes have no version yet: use --write first');
  if (git('status', '--porcelain')[0] !== '') throw new Error('commit your changes first');
  if (!git('tag', '--points-at', 'HEAD').includes(`v${workspace.version}`))
    throw new Error(`this commit needs the tag v${workspace.version}, which the READMEs link to`);
}

/** @param {Options} options */
async function publish(options) {
  if (!/^(https:\/\/\S+|http:\/\/(127\.0\.0\.1|localhost)(:\d+)?(\/\S*)?)$/.test(options.registry ?? ''))
    throw new Error('--publish needs --registry with an https address, or an http address of this machine');
  await check(options);
  publishTarballs(releaseOf(options), folderOf(options, 'release'), options);
}

/** Each mode with the options that it takes. */
const modes = [
  { name: 'pack', run: packOnly, takes: ['out', 'repository'] },
  { name: 'dry-run', run: dryRun, takes: ['out', 'repository', 'version'] },
  { name: 'write', run: write, takes: ['version'] },
  { name: 'artifacts', run: artifacts, takes: ['out', 'repository', 'native'] },
  { name: 'check', run: check, takes: ['repository'] },
  { name: 'publish', run: publish, takes: ['out', 'repository', 'registry', 'provenance'] },
];

try {
  const switches = {
    help: flag,
    provenance: flag,
    native: flag,
    ...Object.fromEntries(modes.map(({ name }) => [name, flag])),
  };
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
