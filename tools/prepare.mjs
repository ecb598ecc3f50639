// npm's `prepare` script. For a git URL, npm runs it twice in a temporary clone: after `npm install` there, and when it packs
// that clone. Only packing builds, so `npm ci` and `npm install` in a clone stay quick.

import { execFileSync } from 'node:child_process';
import { isAbsolute } from 'node:path';

const { env } = process;
/** npm sets this only for the `npm install` in its temporary clone. */
const isTemporaryClone = env['_PACOTE_NO_PREPARE_'] !== undefined;
const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global';
const isPacking = isAbsolute(env['npm_package_resolved'] ?? '');

/** Prints to stderr, because stdout of `npm pack` is the name of the tarball. @param {string[]} args */
const node = (...args) => execFileSync(process.execPath, args, { stdio: ['ignore', 2, 2] });

if (isTemporaryClone && isGlobal) {
  // That install inherits --global, and replaces the package with a link to the clone, which npm then deletes.
  console.error(`npm cannot build a package from a git URL during a global install. Pack it first, with the same URL:

  npm install --global "./$(npm pack --silent URL)"
`);
  process.exitCode = 1;
} else if (isPacking) {
  node('tools/setup.mjs', '--server');
  // The bundler may not be installed before this point.
  const { buildRootPackage } = await import('./release/root-package.mjs');
  await buildRootPackage();
}
