// The packages that are published, and their manifests. Each one contains the workspaces that it uses (decision 28).

import { readFileSync } from 'node:fs';
import { isAbsolute, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * @typedef {object} Published
 * @property {string} name Its directory in packages/.
 * @property {string[]} entries The keys of its `exports` that users get.
 * @property {string} [browser] The entry that replaces the main one in a browser.
 * @property {boolean} [sharesClient] It uses the application's client instead of a copy, so that `ZkError` is one class.
 * @property {string} install Options of `npm install` for its README.
 *
 * @typedef {object} Release
 * @property {string} version
 * @property {string | undefined} repository The https address of the sources.
 * @property {string | undefined} [npmScope] Replaces `@corral`.
 */

/** In the order of publication: the client comes before the packages that need it. @type {readonly Published[]} */
export const published = [
  { name: 'client', entries: ['.', './core', './kerberos', './opentelemetry'], browser: './core', install: '' },
  { name: 'recipes', entries: ['.'], sharesClient: true, install: '@corral/client ' },
  { name: 'testing', entries: ['.', './portable', './vitest', './node'], sharesClient: true, install: '--save-dev ' },
  { name: 'server', entries: ['.'], install: '' },
  { name: 'cli', entries: [], install: '--global ' },
];

/** A file of a workspace. @param {string} name @param {string[]} parts */
export const inWorkspace = (name, ...parts) => join(root, 'packages', name, ...parts);

/** @param {string} name */
export const workspaceManifest = (name) => JSON.parse(readFileSync(inWorkspace(name, 'package.json'), 'utf8'));

/** The file name of an entry in the bundle, without extension. @param {string} entry */
export const fileOf = (entry) => (entry === '.' ? 'index' : entry.slice(2));

/** `@scope/name` of `@scope/name/entry`. @param {string} specifier */
export const packageOf = (specifier) => specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');

/** Small libraries that are bundled like our own code. Jest cannot require an ES module, and each file delays every start. */
export const inlinedLibraries = [
  '@exodus/bytes',
  'fast-string-truncated-width',
  'fast-string-width',
  'fastest-levenshtein',
];

/**
 * Whether an import is bundled.
 * @param {{ sharesClient?: boolean | undefined }} row
 * @param {string} specifier
 */
export const isInside = ({ sharesClient }, specifier) =>
  specifier.startsWith('.') ||
  isAbsolute(specifier) ||
  inlinedLibraries.includes(packageOf(specifier)) ||
  (specifier.startsWith('@corral/') && !(sharesClient && packageOf(specifier) === '@corral/client'));

/**
 * The libraries that a bundle of these workspaces needs, with their ranges.
 * @param {Iterable<string>} workspaces
 * @param {'dependencies' | 'optionalDependencies'} field
 */
export function librariesOf(workspaces, field = 'dependencies') {
  /** @type {Map<string, string>} */
  const libraries = new Map();
  for (const workspace of workspaces)
    for (const [name, range] of Object.entries(workspaceManifest(workspace)[field] ?? {})) {
      if (name.startsWith('@corral/') || inlinedLibraries.includes(name)) continue;
      if ((libraries.get(name) ?? range) !== range)
        throw new Error(`the workspaces ask for ${name} as ${libraries.get(name)} and as ${range}: choose one range`);
      libraries.set(name, range);
    }
  return libraries.size === 0 ? undefined : Object.fromEntries([...libraries].sort());
}

/** Whether an entry also exists as CommonJS. Vitest cannot be required. @param {string} entry */
export const hasCommonJs = (entry) => entry !== './vitest';

/**
 * Export conditions under which a loader gets the same file for `import` and `require`, and so one copy of each class.
 * @param {string} esm
 * @param {string} commonJs
 * @param {string} either Tries the ES module first, for a `require` that does not say what it can load.
 */
const conditionsOf = (esm, commonJs, either) => ({
  // Runtimes that can require an ES module, and bundlers.
  'module-sync': esm,
  module: esm,
  // Jest, and Node without require(esm). Not `node`, which Vitest sets when it resolves a file for Node to load.
  'node-addons': commonJs,
  // Yarn's Plug'n'Play, and the other bundlers.
  require: either,
  default: esm,
});

/** @param {string} name @param {string} entry @param {string} base @returns {string} */
const typesOf = (name, entry, base) =>
  workspaceManifest(name).exports[entry].types.replace('./dist/', `${base}/types/${name}/`);

/** @param {Published} row */
export function exportsOf({ name, entries, browser }, base = '.', prefix = '') {
  /** @param {string} entry */
  const filesOf = (entry) => {
    const [types, code] = [typesOf(name, entry, base), `${base}/dist/${prefix}${fileOf(entry)}`];
    const esmTypes = types.replace(/ts$/, 'mts');
    return hasCommonJs(entry)
      ? {
          types: { require: types, default: esmTypes },
          ...conditionsOf(`${code}.js`, `${code}.cjs`, `${code}-require.cjs`),
        }
      : { types: esmTypes, default: `${code}.js` };
  };
  return {
    ...Object.fromEntries(entries.map((entry) => [entry, filesOf(entry)])),
    // Tools that run browser code on Node set both conditions, and can use sockets.
    ...(browser && { '.': { node: filesOf('.'), browser: filesOf(browser), default: filesOf('.') } }),
  };
}

/** Entries of `typesVersions`, for `"module": "commonjs"`, which ignores `exports`. @param {Published} row */
export const typePathsOf = ({ name, entries }, base = '.', parent = '') =>
  entries.map((entry) => [posix.join(parent, entry), [typesOf(name, entry, base)]]).filter(([path]) => path !== '.');

/**
 * The published package.json. Fields are listed explicitly, to omit scripts and development dependencies.
 * @param {Published} row
 * @param {Release} release
 * @param {Iterable<string>} workspaces The workspaces whose code is in the bundle.
 */
export function manifestOf(row, { version, repository }, workspaces) {
  const own = workspaceManifest(row.name);
  const peers = { ...(row.sharesClient && { '@corral/client': `^${version}` }), ...own.peerDependencies };
  return {
    name: own.name,
    version,
    description: own.description,
    keywords: ['zookeeper', 'coordination', 'distributed-lock', 'leader-election'],
    license: own.license,
    ...(repository && {
      repository: { type: 'git', url: `git+${repository}.git`, directory: `packages/${row.name}` },
      homepage: `${repository}#readme`,
      bugs: `${repository}/issues`,
    }),
    type: 'module',
    engines: own.engines,
    ...(row.entries.includes('.') && { main: './dist/index.cjs', types: typesOf(row.name, '.', '.') }),
    typesVersions: row.entries.length > 1 ? { '*': Object.fromEntries(typePathsOf(row)) } : undefined,
    exports: { ...exportsOf(row), './package.json': './package.json' },
    bin: own.bin,
    // Bundlers must not tree-shake an executable.
    sideEffects: own.bin !== undefined,
    dependencies: librariesOf(workspaces),
    optionalDependencies: librariesOf(workspaces, 'optionalDependencies'),
    peerDependencies: Object.keys(peers).length === 0 ? undefined : peers,
    peerDependenciesMeta: own.peerDependenciesMeta,
    publishConfig: { access: 'public' },
  };
}
