// Bundles the compiled modules of a package, because Node takes longer to resolve and load a module than to run it.
// Most libraries stay external, so that users get their fixes. The code is not minified, so stack traces need no source maps.

import { cpSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { rolldown } from 'rolldown';
import {
  fileOf,
  hasCommonJs,
  inWorkspace,
  inlinedLibraries,
  isInside,
  packageOf,
  root,
  workspaceManifest,
} from './packages.mjs';

const consoleFiles = inWorkspace('console', 'dist', 'ui');
const worker = inWorkspace('member', 'dist', 'threads', 'worker.js');
const kerberosHelper = inWorkspace('kerberos', 'dist', 'helper', 'main.js');

/** Files that the code opens by URL, with their path relative to dist/ of the published package. */
const addresses = new Map([
  [consoleFiles, '../console/'],
  [worker, './worker.js'],
  [kerberosHelper, './kerberos-helper.js'],
  [inWorkspace('cli', 'bin', 'corral.js'), '../bin/corral.js'],
]);

/**
 * Rewrites each `new URL('…', import.meta.url)` of a module for the package layout. Throws for an unknown file.
 * @param {string} code
 * @param {string} path The module's path.
 * @param {(file: string) => string | undefined} addressOf
 */
export function readdressed(code, path, addressOf) {
  return code.replaceAll(/new URL\(([^()]*), import\.meta\.url\)/g, (whole, argument) => {
    const file = resolve(dirname(path), argument.slice(1, -1));
    if (!addresses.has(file))
      throw new Error(
        `${relative(root, path)} has ${whole}: add that file to \`addresses\` in tools/release/bundle.mjs`,
      );
    return `new URL('${addressOf(file)}', import.meta.url)`;
  });
}

/**
 * The entry modules of a package, by their names in the bundle.
 * @param {import('./packages.mjs').Published} row
 * @returns {Record<string, string>}
 */
export function inputOf({ name, entries }, prefix = '') {
  const { exports, bin } = workspaceManifest(name);
  const files = entries.map((entry) => [prefix + fileOf(entry), inWorkspace(name, exports[entry].default)]);
  return { ...Object.fromEntries(files), ...(bin && { main: inWorkspace(name, 'dist', 'main.js') }) };
}

/** The entries of `inputOf` that also exist as CommonJS. @param {import('./packages.mjs').Published} row */
export function commonJsInputOf(row, prefix = '') {
  const entries = row.entries.filter(hasCommonJs);
  return entries.length === 0 ? {} : inputOf({ ...row, entries }, prefix);
}

/** @param {string} name */
const runtimeFile = (name) => join(root, 'tools', 'release', 'runtime', name);

/** @param {string} code */
function acrossRealms(code) {
  const changed = code.replaceAll(/(?<= instanceof )(Aggregate|Range|Syntax|Type)?Error\b/g, 'inAnyRealm($&)');
  return changed === code
    ? code
    : `${changed}\nimport { inAnyRealm } from ${JSON.stringify(runtimeFile('realms.mjs'))};`;
}

/** @param {string} code */
function inAnyFormat(code) {
  const changed = code.replaceAll('import.meta.url', 'moduleUrl');
  return changed === code
    ? code
    : `${changed}\nimport { moduleUrl } from ${JSON.stringify(runtimeFile('module-url.mjs'))};`;
}

/** @param {string} code @param {string} path */
function acrossCopies(code, path) {
  if (!['client', 'recipes'].some((name) => path.startsWith(inWorkspace(name, 'dist')))) return code;
  const names = code.match(/(?<=^export class )\w+Error(?= extends )/gm);
  if (names === null) return code;
  const calls = names.map((name) => `inAnyCopy(${name}, '${name}');`);
  return [code, `import { inAnyCopy } from ${JSON.stringify(runtimeFile('realms.mjs'))};`, ...calls].join('\n');
}

/** Jest cannot run `import()` by default. @type {import('rolldown').OutputOptions} */
const commonJsOutput = {
  format: 'cjs',
  strict: true,
  dynamicImportInCjs: false,
  entryFileNames: '[name].cjs',
  chunkFileNames: '[name]-[hash].cjs',
};

/**
 * Node 20 and 22 define these symbols only in their main context, and Jest 29 runs tests in another one. The values are
 * Node's own.
 */
const disposeSymbols = `Symbol.dispose ??= Symbol.for('nodejs.dispose');
Symbol.asyncDispose ??= Symbol.for('nodejs.asyncDispose');`;

/** An error in the code itself recurs in the second attempt. @param {string} name */
const eitherFormat = (name) => `try {
  module.exports = require('./${name}.js');
} catch {
  module.exports = require('./${name}.cjs');
}
`;

/** The license of each library among these modules, as comments. @param {string[]} moduleIds */
function licensesOf(moduleIds) {
  return inlinedLibraries
    .map((name) => ({ name, dir: join(root, 'node_modules', name, sep) }))
    .filter(({ dir }) => moduleIds.some((id) => id.startsWith(dir)))
    .map(({ name, dir }) => {
      const file = readdirSync(dir).find((one) => /^license/i.test(one)) ?? 'LICENSE';
      return `/*! ${name}\n${readFileSync(join(dir, file), 'utf8')}*/`;
    })
    .join('\n');
}

/**
 * @typedef {object} Target
 * @property {string} dir
 * @property {'esm' | 'cjs'} format
 * @property {boolean | undefined} sharesClient
 * @property {Record<string, boolean>} [bundled] Exceptions to `isInside`, by package.
 * @property {(code: string, path: string) => string} transform Applies to the modules of the workspaces.
 */

/** Writes one bundle, and returns its external imports. @param {Record<string, string>} input @param {Target} target */
async function writeChunks(input, { dir, format, sharesClient, bundled, transform }) {
  const build = await rolldown({
    input,
    // For Node, the bundler translates `import.meta.url` to CommonJS.
    platform: format === 'cjs' ? 'node' : 'neutral',
    tsconfig: false,
    resolve: { mainFields: ['module', 'main'] },
    external: (specifier) =>
      specifier !== 'node:sea' && !(bundled?.[packageOf(specifier)] ?? isInside({ sharesClient }, specifier)),
    checks: { bundlerTimings: false, ineffectiveChunkOptimization: false },
    plugins: [
      {
        name: 'corral',
        resolveId: { filter: { id: /^node:sea$/ }, handler: () => runtimeFile('sea.mjs') },
        transform: (code, path) =>
          path.startsWith(inWorkspace('')) ? acrossCopies(acrossRealms(transform(code, path)), path) : undefined,
      },
    ],
  });
  const { output } = await build.write({
    dir,
    comments: { jsdoc: false },
    banner: ({ moduleIds }) => licensesOf(moduleIds),
    intro: disposeSymbols,
    ...(format === 'cjs' && commonJsOutput),
  });
  await build.close();
  return output
    .flatMap((file) => (file.type === 'chunk' ? [...file.imports, ...file.dynamicImports] : []))
    .filter((name) => !output.some(({ fileName }) => fileName === name));
}

/** Writes a bundle that opens its other files in the workspaces. @param {import('./packages.mjs').Published} row @param {string} dir */
export async function bundleInClone(row, dir) {
  /** @param {string} file */
  const addressOf = (file) => relative(dir, file).replaceAll(sep, '/') + (file === consoleFiles ? '/' : '');
  const { main } = inputOf(row);
  await writeChunks(main ? { main } : commonJsInputOf(row), {
    dir,
    format: main ? 'esm' : 'cjs',
    // `corral sim` must run a patched core as soon as it is compiled. Zod has nearly a hundred modules.
    bundled: main ? { '@corral/sim': false, zod: true } : {},
    sharesClient: row.sharesClient,
    transform: (code, path) => readdressed(code, path, addressOf),
  });
}

/**
 * Writes the directory dist of a package, with the console and the command if it has them.
 * @param {{ input: Record<string, string>, commonJs: Record<string, string>, sharesClient?: boolean | undefined }} contents
 * @param {string} version
 * @param {string} folder
 * @returns {Promise<{ workspaces: Set<string>, imports: Set<string> }>} Bundled workspaces and external imports.
 */
export async function bundle({ input, commonJs, sharesClient }, version, folder) {
  const current = workspaceManifest('cli').version;
  const facts = { workspaces: new Set(), imports: new Set() };
  const files = new Set();

  /** @param {Record<string, string>} input @param {Target['format']} format */
  async function write(input, format = 'esm') {
    const imports = await writeChunks(input, { dir: join(folder, 'dist'), format, sharesClient, transform });
    for (const name of imports) facts.imports.add(name);
  }

  /** @param {string} code @param {string} path */
  function transform(code, path) {
    facts.workspaces.add(relative(inWorkspace(''), path).split(sep)[0]);
    // A dry run packs the next version, which the sources do not have yet.
    if (basename(path) === 'version.js') return code.replace(`'${current}'`, `'${version}'`);
    const inPackage = readdressed(code, path, (file) => {
      files.add(file);
      return addresses.get(file);
    });
    return inAnyFormat(inPackage);
  }

  // The Kerberos entry point gets its own bundle, or every client would load one more file for the code they share.
  const { kerberos, ...others } = input;
  await write(others);
  if ('kerberos' in input) await write({ kerberos });
  if (Object.keys(commonJs).length > 0) await write(commonJs, 'cjs');
  for (const name of Object.keys(commonJs))
    writeFileSync(join(folder, 'dist', `${name}-require.cjs`), eitherFormat(name));
  // A worker shares no objects with the main thread, so it gets its own, smaller bundle.
  if (files.has(worker)) await write({ worker });
  if (files.has(kerberosHelper)) await write({ 'kerberos-helper': kerberosHelper });
  if (files.has(consoleFiles))
    cpSync(consoleFiles, join(folder, 'console'), { recursive: true, filter: (path) => basename(path) !== '.vite' });
  if ('main' in input) writeCommands(join(folder, 'bin'));
  return facts;
}

/** In a package, dist itself is the bundle. @param {string} dir */
function writeCommands(dir) {
  cpSync(inWorkspace('cli', 'bin'), dir, { recursive: true });
  for (const file of readdirSync(dir).map((name) => join(dir, name)))
    writeFileSync(file, readFileSync(file, 'utf8').replace('dist/bundle/', 'dist/'));
}
